package io.openwit.objects;

import com.google.common.base.Strings;
import io.openwit.disk.BulkReadInputStream;
import io.openwit.net.UrlHostParser;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.core.retry.RetryMode;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/// Objects in S3, or in a store with its API.
///
/// The store must support version 2 of listings. A truncated listing without a token for the rest is an error, so no
/// recovery or cleanup takes a part of the objects for all of them. A host name with an underscore works neither with
/// TLS nor with MinIO.
final class S3ObjectStore implements ObjectStore {
    private static final Logger LOG = Logger.getLogger(S3ObjectStore.class.getName());

    /// For all attempts of a request together.
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);

    /// An upload gets one second more for this many bytes.
    private static final long SLOWEST_BYTES_PER_SECOND = 1 << 20;

    /// A stream that is closed with more unread bytes gives up its connection, instead of reading them.
    private static final long MAX_DRAINED_BYTES = 64 << 10;

    private final BucketConfig config;
    private final Optional<AwsKeyFile> keyFile;

    /// Null until its first use, because the SDK takes a second to load.
    private @Nullable S3Client client;

    /// Null until the client is made.
    private volatile @Nullable AwsKeyProvider credentials;

    S3ObjectStore(BucketConfig config) {
        this.config = config;
        keyFile = config.credentialsFile().map(AwsKeyFile::new);
    }

    Optional<AwsKeyFile> keyFile() {
        return keyFile;
    }

    @Override
    public void put(ObjectUrl url, ObjectUploadBody content) throws IOException {
        Duration timeout = CALL_TIMEOUT.plusSeconds(content.bytes() / SLOWEST_BYTES_PER_SECOND);
        List<InputStream> opened = new ArrayList<>();
        RequestBody body = RequestBody.fromContentProvider(() -> {
            try {
                opened.add(content.source().open());
                return opened.getLast();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }, content.bytes(), "application/octet-stream");
        try {
            var _ = call("written", url, s3 -> s3.putObject(
                    put -> put.bucket(url.bucket()).key(url.key())
                            .overrideConfiguration(limits -> limits.apiCallTimeout(timeout)),
                    body));
        } finally {
            for (InputStream each : opened) {
                each.close();
            }
        }
    }

    @Override
    public InputStream read(ObjectUrl url, long offset) throws IOException {
        return new Download(url, call("read", url, s3 -> s3.getObject(
                get -> get.bucket(url.bucket()).key(url.key()).range(offset == 0 ? null : "bytes=" + offset + "-"))));
    }

    /// The JDK's HTTP client reports a body that was cut off as one that has ended, so this counts the bytes.
    private static final class Download extends BulkReadInputStream {
        private final ObjectUrl url;
        private final ResponseInputStream<GetObjectResponse> body;
        private long left;

        Download(ObjectUrl url, ResponseInputStream<GetObjectResponse> body) {
            this.url = url;
            this.body = body;
            left = Objects.requireNonNullElse(body.response().contentLength(), 0L);
        }

        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
            try {
                int count = body.read(into, offset, length);
                if (count < 0 && left > 0) {
                    throw new IOException(url + " cannot be read: the answer ends " + left + " bytes early");
                }
                left -= Math.max(0, count);
                return count;
            } catch (SdkException e) {
                throw new IOException(url + " cannot be read: " + e.getMessage(), e);
            }
        }

        @Override
        public void close() throws IOException {
            if (left > MAX_DRAINED_BYTES) {
                body.abort();
            } else {
                body.close();
            }
        }
    }

    @Override
    public OptionalLong size(ObjectUrl url) throws IOException {
        try {
            return OptionalLong.of(call("read", url, s3 -> {
                try {
                    return s3.headObject(head -> head.bucket(url.bucket()).key(url.key())).contentLength();
                } catch (NoSuchKeyException _) {
                    // An answer to HEAD has no body that says whether its 404 comes from the store.
                    var found = s3.getObject(get -> get.bucket(url.bucket()).key(url.key()));
                    found.abort();
                    return found.response().contentLength();
                }
            }));
        } catch (NoSuchFileException _) {
            return OptionalLong.empty();
        }
    }

    @Override
    public void list(ObjectUrl directory, Visitor visitor) throws IOException {
        String next = null;
        do {
            String token = next;
            ListObjectsV2Response page = call("listed", directory, s3 -> s3.listObjectsV2(
                    list -> list.bucket(directory.bucket()).prefix(directory.prefix()).continuationToken(token)));
            for (S3Object object : page.contents()) {
                Optional<ObjectUrl> url = urlOf(directory.bucket(), object.key());
                if (url.isPresent()) {
                    visitor.visit(new Listed(url.get(), object.size(), object.lastModified()));
                }
            }
            next = nextToken(directory, page, token);
        } while (next != null);
    }

    /// A store that has only the first version of listings ignores tokens, and gives none.
    ///
    /// @param used the token of this page
    /// @return null after the last page
    private static @Nullable String nextToken(ObjectUrl directory, ListObjectsV2Response page, @Nullable String used)
            throws ObjectStoreRejectedException {
        String next = Strings.emptyToNull(page.nextContinuationToken());
        if (!Objects.requireNonNullElse(page.isTruncated(), next != null)) {
            return null;
        }
        if (next == null || next.equals(used)) {
            throw new ObjectStoreRejectedException(directory + " cannot be listed: the store truncates its answer, and"
                    + " gives no token for the rest; use a store that supports ListObjectsV2", null);
        }
        return next;
    }

    /// Empty for the keys that other programs give to directories.
    private static Optional<ObjectUrl> urlOf(String bucket, String key) {
        try {
            return Optional.of(new ObjectUrl(bucket, key));
        } catch (IllegalArgumentException e) {
            LOG.log(Level.FINE, "not an object of OpenWit: {0}", e.getMessage());
            return Optional.empty();
        }
    }

    @Override
    public void delete(ObjectUrl url) throws IOException {
        try {
            var _ = call("deleted", url, s3 -> s3.deleteObject(delete -> delete.bucket(url.bucket()).key(url.key())));
        } catch (NoSuchFileException _) {
            LOG.log(Level.FINEST, "object was gone already: {0}", url);
        }
    }

    /// @param done what the call does to the object, as a participle
    private <T> T call(String done, ObjectUrl url, Function<S3Client, T> call) throws IOException {
        String failure = url + " cannot be " + done + ": ";
        try {
            return call.apply(client());
        } catch (S3Exception e) {
            if (e instanceof NoSuchKeyException && (done.equals("read") || done.equals("deleted"))) {
                throw new NoSuchFileException(url.toString());
            }
            throw S3ErrorTranslator.ofAnswer(failure, config, e, Objects.requireNonNull(credentials));
        } catch (SdkException | UncheckedIOException | IllegalArgumentException | IllegalStateException e) {
            throw S3ErrorTranslator.withoutAnswer(failure, config, e);
        }
    }

    private synchronized S3Client client() {
        if (client == null) {
            AwsSdkConnections.install();
            credentials = new AwsKeyProvider(keyFile);
            S3ClientBuilder builder = S3Client.builder()
                    .overrideConfiguration(all -> all.apiCallTimeout(CALL_TIMEOUT).retryStrategy(RetryMode.STANDARD)
                            .addExecutionInterceptor(new S3ErrorTranslator.ForeignText()))
                    // Several stores with the API of S3 do not understand chunks with signatures.
                    .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
                    .forcePathStyle(config.pathStyle())
                    .credentialsProvider(credentials);
            config.endpoint().ifPresent(endpoint -> pointTo(endpoint, builder));
            config.region().map(Region::of)
                    .or(() -> config.endpoint().map(_ -> Region.US_EAST_1))
                    .ifPresent(builder::region);
            client = builder.build();
        }
        return client;
    }

    private static void pointTo(URI endpoint, S3ClientBuilder builder) {
        // Several stores refuse the optional checksums. A bucket with Object Lock needs them, so the operator turns
        // them on with `AWS_REQUEST_CHECKSUM_CALCULATION=when_supported`.
        if (SdkSystemSetting.AWS_REQUEST_CHECKSUM_CALCULATION.getStringValue().isEmpty()) {
            builder.requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED);
        }
        builder.responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED);
        if (endpoint.getHost() != null) {
            builder.endpointOverride(endpoint);
        } else {
            // The SDK puts no bucket before a host that an interceptor has set, so the path must name the bucket.
            builder.endpointOverride(UrlHostParser.replaced(endpoint, "stand-in.invalid"))
                    .forcePathStyle(true)
                    .overrideConfiguration(builder.overrideConfiguration().toBuilder()
                            .addExecutionInterceptor(new TrueHost(String.valueOf(UrlHostParser.of(endpoint))))
                            .build());
        }
    }

    /// Gives a request a host that the SDK refuses in an endpoint, before the request is signed.
    private record TrueHost(String host) implements ExecutionInterceptor {
        @Override
        public SdkHttpRequest modifyHttpRequest(Context.ModifyHttpRequest context, ExecutionAttributes attributes) {
            return context.httpRequest().toBuilder().host(host).build();
        }
    }

    @Override
    public synchronized void close() {
        if (client != null) {
            client.close();
        }
    }
}
