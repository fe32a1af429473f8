package raftkv.s3;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkException;

/**
 * Turns a failure of the SDK into one line, in the words of the server or the SDK. A server may
 * repeat parts of a request, so secrets are masked. Thread-safe.
 */
final class Reasons {
  private static final String MASK = "***";
  private static final String ADVICE =
      ": check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, the profile, or the role";
  private static final int MAX_CAUSES = 10;

  /** Those of the last few credentials, since a request may outlive their renewal. */
  private static final int MAX_SECRETS = 8;

  /** The SDK's list of why each source of credentials has failed. */
  private static final Pattern CHAIN =
      Pattern.compile("(?s)Unable to load credentials from any .*?\\) : \\[(.*)]");

  private static final Pattern PROVIDER =
      Pattern.compile("(?s)(, )?\\w+CredentialsProvider\\(.*?\\): ");

  /** The reasons of sources that nobody has set up. They would bury the one that matters. */
  private static final Pattern NOT_CONFIGURED =
      Pattern.compile(
          String.join(
              "|",
              "Unable to load credentials from system settings. Access key",
              "Either the environment variable AWS_WEB_IDENTITY_TOKEN_FILE",
              "Profile file contained no credentials for profile 'default'",
              "Cannot fetch credentials from container - neither",
              "IMDS credentials have been disabled"));

  private final List<String> configured;
  private final List<String> resolved = new ArrayList<>();

  Reasons(Variables variables) {
    configured =
        Stream.of("AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_CONTAINER_AUTHORIZATION_TOKEN")
            .map(variables::first)
            .filter(secret -> !secret.isEmpty())
            .toList();
  }

  /** Masks the secrets of these credentials from now on, and returns the credentials. */
  synchronized AwsCredentials hide(AwsCredentials credentials) {
    remember(credentials.secretAccessKey());
    if (credentials instanceof AwsSessionCredentials session) {
      remember(session.sessionToken());
    }
    return credentials;
  }

  private void remember(String secret) {
    if (!secret.isEmpty() && !resolved.contains(secret)) {
      resolved.add(secret);
      resolved.subList(0, Math.max(0, resolved.size() - MAX_SECRETS)).clear();
    }
  }

  /** Without a full stop, because the caller may continue the sentence. */
  String of(Throwable failure) {
    String text = failure instanceof AwsServiceException refused ? of(refused) : ofClient(failure);
    return masked(text).replaceAll("[\\p{Cntrl}\\s]+", " ").strip().replaceFirst("\\.$", "");
  }

  private static String of(AwsServiceException refused) {
    AwsErrorDetails details = refused.awsErrorDetails();
    String status = "HTTP status " + refused.statusCode();
    if (details == null) {
      return status;
    }
    String code = Objects.requireNonNullElse(details.errorCode(), status);
    String reason = details.errorMessage() == null ? code : code + ": " + details.errorMessage();
    return switch (code) {
      case "InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidToken", "ExpiredToken" ->
          "the credentials are wrong or have expired (" + reason + ")";
      case "InvalidObjectState" -> "retrieve it from its archival storage class (" + reason + ")";
      default -> reason;
    };
  }

  private static String ofClient(Throwable failure) {
    String raw = failure instanceof SdkException sdk ? sdk.rawMessage() : failure.getMessage();
    String message = Objects.requireNonNullElse(raw, failure.toString());
    Matcher chain = CHAIN.matcher(message);
    if (!chain.matches()) {
      return message;
    }
    List<String> reasons =
        PROVIDER
            .splitAsStream(chain.group(1))
            .filter(reason -> !reason.isEmpty() && !NOT_CONFIGURED.matcher(reason).lookingAt())
            .toList();
    return reasons.isEmpty()
        ? "found no credentials" + ADVICE
        : "cannot get credentials (" + String.join("; ", reasons) + ")" + ADVICE;
  }

  private synchronized String masked(String text) {
    String masked =
        text.replaceAll("eyJ[\\w-]+\\.[\\w-]+\\.[\\w-]*", MASK) // A web identity token.
            .replaceAll("://[^/\\s]*@", "://" + MASK + "@");
    for (String secret : Stream.concat(configured.stream(), resolved.stream()).toList()) {
      masked =
          masked
              .replace(secret, MASK)
              .replace(URLEncoder.encode(secret, StandardCharsets.UTF_8), MASK);
    }
    return masked;
  }

  static boolean isCausedBy(Throwable failure, Class<? extends Throwable> type) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CAUSES)
        .anyMatch(type::isInstance);
  }
}
