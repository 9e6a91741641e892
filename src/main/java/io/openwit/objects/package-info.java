/// Put, read, list and delete in a bucket or a directory. No other package uses the SDK of S3.
/// Read [io.openwit.objects.ObjectStore] first.
package io.openwit.objects;
