package raftkv.cli.common.advice;

import org.jspecify.annotations.Nullable;
import raftkv.client.KvException;
import raftkv.client.TlsProblem;

/** The user's next step after a failure of TLS, a login, or a change of users and roles. */
public final class AccessAdvice {
  private AccessAdvice() {}

  /** Returns null for other failures. */
  public static @Nullable String of(KvException failure) {
    TlsProblem problem = failure.tlsProblem();
    if (problem != null) {
      return of(problem);
    }
    AuthRefusal refusal = AuthRefusal.of(failure);
    if (refusal != null) {
      return refusal.advice();
    }
    return switch (failure.reason()) {
      case KvException.UNAUTHENTICATED -> "authentication is enabled: log in with --user NAME";
      case KvException.AUTH_FAILED ->
          "check --user and the password; root can reset it with 'kv-cli user passwd'";
      case KvException.PERMISSION_DENIED ->
          "use another --user, or ask for a role; 'kv-cli user get NAME' and 'kv-cli role get"
              + " ROLE' show your permissions";
      default -> null;
    };
  }

  private static String of(TlsProblem problem) {
    return switch (problem) {
      case SERVER_USES_PLAINTEXT -> "omit the --tls options, and unset KV_TLS_CA";
      case SERVER_REQUIRES_TLS -> "pass the nodes' CA certificate with --tls-ca or KV_TLS_CA";
      case UNKNOWN_CA -> "pass the certificate of that CA with --tls-ca";
      case WRONG_HOST_NAME ->
          "use a listed name in --endpoints or --tls-server-name, or reissue the node's certificate";
      case SERVER_CERTIFICATE_EXPIRED ->
          "renew the node's certificate or its CA, or check the clocks";
      case CLIENT_CERTIFICATE_MISSING -> "pass a certificate with --tls-cert and --tls-key";
      case CLIENT_CERTIFICATE_EXPIRED -> "renew the certificate in --tls-cert, or check the clocks";
      case CLIENT_CERTIFICATE_REJECTED ->
          "use a client certificate from a CA that the nodes trust; the node's log has the reason";
      case OTHER -> "check the node's log";
    };
  }
}
