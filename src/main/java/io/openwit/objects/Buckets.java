package io.openwit.objects;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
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
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.retry.RetryMode;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.urlconnection.ProxyConfiguration;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileFileSupplier;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/// Objects in S3, or in a store with its API.
final class Buckets implements ObjectStore {
    private static final Logger LOG = Logger.getLogger(Buckets.class.getName());
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(20);

    /// For all attempts of a request together.
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);

    /// An upload gets one second more for this many bytes.
    private static final long SLOWEST_BYTES_PER_SECOND = 1 << 20;

    /// A stream that is closed with more unread bytes gives up its connection, instead of reading them.
    private static final long MAX_DRAINED_BYTES = 64 << 10;

    private final BucketConfig config;

    /// Null until its first use, because the SDK takes a second to load.
    private @Nullable S3Client client;

    Buckets(BucketConfig config) {
        this.config = config;
    }

    @Override
    public void put(ObjectUrl url, ObjectContent content) throws IOException {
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
    private static final class Download extends InputStream {
        private final ObjectUrl url;
        private final ResponseInputStream<GetObjectResponse> body;
        private long left;

        Download(ObjectUrl url, ResponseInputStream<GetObjectResponse> body) {
            this.url = url;
            this.body = body;
            left = Objects.requireNonNullElse(body.response().contentLength(), 0L);
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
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
            return OptionalLong.of(call("read", url, s3 -> s3.headObject(
                    head -> head.bucket(url.bucket()).key(url.key()))).contentLength());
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
            next = Boolean.TRUE.equals(page.isTruncated()) ? page.nextContinuationToken() : null;
        } while (next != null);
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
            throw BucketErrors.ofAnswer(failure, url, e);
        } catch (SdkException | UncheckedIOException | IllegalArgumentException | IllegalStateException e) {
            throw BucketErrors.withoutAnswer(failure, config, e);
        }
    }

    private synchronized S3Client client() {
        if (client == null) {
            S3ClientBuilder builder = S3Client.builder()
                    .httpClient(httpClient())
                    .overrideConfiguration(all -> all.apiCallTimeout(CALL_TIMEOUT).retryStrategy(RetryMode.STANDARD))
                    // Several stores with the API of S3 do not understand chunks with signatures.
                    .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
                    .forcePathStyle(config.pathStyle())
                    .credentialsProvider(credentials());
            config.endpoint().ifPresent(builder::endpointOverride);
            config.region().map(Region::of)
                    .or(() -> config.endpoint().map(_ -> Region.US_EAST_1))
                    .ifPresent(builder::region);
            client = builder.build();
        }
        return client;
    }

    /// Only the SDK's own connections follow a proxy of the environment, so they are used if there is one. The result
    /// holds nothing that would have to be closed.
    private static SdkHttpClient httpClient() {
        if (ProxyConfiguration.builder().build().host() != null) {
            return UrlConnectionHttpClient.builder()
                    .connectionTimeout(CONNECT_TIMEOUT)
                    .socketTimeout(SILENCE_TIMEOUT)
                    .build();
        }
        return UrlConnectionHttpClient.create(uri -> {
            try {
                HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection();
                connection.setConnectTimeout((int) CONNECT_TIMEOUT.toMillis());
                connection.setReadTimeout((int) SILENCE_TIMEOUT.toMillis());
                return new BufferedConnection(connection);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private AwsCredentialsProvider credentials() {
        return config.credentialsFile()
                .<AwsCredentialsProvider>map(file -> ProfileCredentialsProvider.builder()
                        .profileFile(ProfileFileSupplier.reloadWhenModified(file, ProfileFile.Type.CREDENTIALS))
                        .profileName("default")
                        .build())
                .orElseGet(() -> DefaultCredentialsProvider.builder().build());
    }

    @Override
    public synchronized void close() {
        if (client != null) {
            client.close();
        }
    }
}
