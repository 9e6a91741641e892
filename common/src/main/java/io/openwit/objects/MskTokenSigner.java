package io.openwit.objects;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Base64;
import java.util.Optional;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;

/// Makes the tokens for IAM access control of Amazon MSK. A token is a presigned URL, which no client ever calls.
/// Thread-safe.
///
/// Design note: this class stands in this package because the AWS SDK does. AWS's library `aws-msk-iam-auth` is not
/// used, because it serves only Apache's client, and brings further parts of the SDK.
///
/// Source: AWS's library `aws-msk-iam-auth`.
public final class MskTokenSigner {
    private static final Duration LIFETIME = Duration.ofMinutes(15);

    private final AwsCredentialsProvider keys;
    private final String region;

    /// @param expires no later than the keys
    public record Signed(String token, Instant expires) {}

    /// Takes the keys from the SDK's usual sources.
    public MskTokenSigner(String region) {
        AwsSdkConnections.install();
        this(new AwsKeyProvider(Optional.empty()), region);
    }

    MskTokenSigner(AwsCredentialsProvider keys, String region) {
        this.keys = keys;
        this.region = region;
    }

    /// May wait for a service that hands out keys.
    ///
    /// @throws IOException no source gives keys
    public Signed sign(Instant now) throws IOException {
        AwsCredentials current;
        try {
            current = keys.resolveCredentials();
        } catch (RuntimeException e) {
            throw new IOException(S3ErrorTranslator.whyNoKeys(e), e);
        }
        SdkHttpRequest connect = SdkHttpRequest.builder().method(SdkHttpMethod.GET).protocol("https")
                .host("kafka." + region + ".amazonaws.com").encodedPath("/")
                .putRawQueryParameter("Action", "kafka-cluster:Connect").build();
        SdkHttpRequest signed = AwsV4HttpSigner.create().sign(request -> request.identity(current).request(connect)
                .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, "kafka-cluster")
                .putProperty(AwsV4HttpSigner.REGION_NAME, region)
                .putProperty(AwsV4HttpSigner.AUTH_LOCATION, AwsV4HttpSigner.AuthLocation.QUERY_STRING)
                .putProperty(AwsV4HttpSigner.EXPIRATION_DURATION, LIFETIME)
                .putProperty(AwsV4HttpSigner.SIGNING_CLOCK, Clock.fixed(now, ZoneOffset.UTC))).request();
        String url = signed.toBuilder().putRawQueryParameter("User-Agent", "openwit").build().getUri().toString();
        Instant end = now.plus(LIFETIME);
        return new Signed(Base64.getUrlEncoder().withoutPadding().encodeToString(url.getBytes(UTF_8)),
                current.expirationTime().filter(end::isAfter).orElse(end));
    }
}
