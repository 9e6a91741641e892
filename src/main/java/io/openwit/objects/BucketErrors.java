package io.openwit.objects;

import java.io.IOException;
import java.net.URI;
import java.nio.file.NoSuchFileException;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import software.amazon.awssdk.services.s3.model.S3Exception;

/// Turns the failures of the SDK into one line, and tells mistakes in the configuration from outages.
///
/// Source: Amazon S3 API Reference, "Error responses".
final class BucketErrors {
    private BucketErrors() {}

    /// @param failure the beginning of the message
    static IOException ofAnswer(String failure, ObjectUrl url, S3Exception e) {
        String code = e.awsErrorDetails() == null
                ? ""
                : Objects.requireNonNullElse(e.awsErrorDetails().errorCode(), "");
        String answer = failure + "the store answers " + e.statusCode() + (code.isEmpty() ? "" : " " + code);
        Optional<String> advice = switch (code) {
            case "NoSuchBucket", "InvalidBucketName" -> Optional.of("create the bucket, or correct its name");
            case "InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken", "InvalidToken" ->
                Optional.of("correct the keys in object_store.credentials_file, or in the SDK's usual sources");
            case "RequestTimeTooSkewed" -> Optional.of("set the clock of this machine");
            case "AuthorizationHeaderMalformed", "PermanentRedirect", "IllegalLocationConstraintException" ->
                Optional.of(adviceOnRegion(e));
            default -> switch (e.statusCode()) {
                case 301 -> Optional.of(adviceOnRegion(e));
                case 401, 403 -> Optional.of("check the keys, and that they may put, get, list and delete there");
                default -> Optional.empty();
            };
        };
        if (advice.isPresent()) {
            return new ObjectsRefusedException(answer + "; " + advice.get(), e);
        }
        return e.statusCode() == 404 ? new NoSuchFileException(url.toString()) : new IOException(answer, e);
    }

    private static String adviceOnRegion(S3Exception e) {
        return "set object_store.region to " + e.awsErrorDetails().sdkHttpResponse()
                .firstMatchingHeader("x-amz-bucket-region")
                .orElse("that of the bucket");
    }

    /// The request was not sent, or was not answered.
    static IOException withoutAnswer(String failure, BucketConfig config, RuntimeException e) {
        Throwable cause = e;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        String message = String.valueOf(e.getMessage());
        if (message.startsWith("Unable to load region")) {
            return new ObjectsRefusedException(failure + "its region is unknown; set object_store.region", e);
        }
        // The SDK's own messages about a file of credentials may quote its lines.
        boolean isOfFile = Stream.of(cause.getStackTrace())
                .anyMatch(frame -> frame.getClassName().contains("Profile"));
        if (isOfFile && config.credentialsFile().isPresent()) {
            return new ObjectsRefusedException(failure + config.credentialsFile().get() + " must be readable, and have"
                    + " the lines `[default]`, `aws_access_key_id = …` and `aws_secret_access_key = …`", e);
        }
        if (message.startsWith("Unable to load credentials")) {
            return new ObjectsRefusedException(failure + "there are no keys; set object_store.credentials_file", e);
        }
        String at = config.endpoint().map(URI::toString).orElse("S3");
        return new IOException(failure + at + ": " + cause.getClass().getSimpleName() + ": "
                + String.valueOf(cause.getMessage()).replaceAll("\\s+", " "), e);
    }
}
