package raftkv.api;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import raftkv.identity.CallerIdentity;
import raftkv.proto.etcd.LeaseGrpc;
import raftkv.proto.etcd.WatchGrpc;
import raftkv.service.auth.Authenticator;
import raftkv.service.auth.Authenticator.Expiry;

/** Collects what a call presents: its token, certificate and address. */
final class CredentialsReader {
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  private static final String BEARER = "Bearer ";
  private static final String KEEP_ALIVE = LeaseGrpc.getLeaseKeepAliveMethod().getFullMethodName();
  private static final String WATCH = WatchGrpc.getWatchMethod().getFullMethodName();

  private CredentialsReader() {}

  static Authenticator.Call read(GuardedCall<?, ?> call, Metadata headers, CallerIdentity caller) {
    String method = call.getMethodDescriptor().getFullMethodName();
    return new Authenticator.Call(
        method, token(headers), caller, call.client(), expiry(method, call));
  }

  /** etcd's clients send the bare token. Generic HTTP tools put a scheme before it. */
  private static String token(Metadata headers) {
    String value = headers.get(headers.containsKey(TOKEN) ? TOKEN : AUTHORIZATION);
    if (value == null) {
      return "";
    }
    boolean hasScheme = value.regionMatches(true, 0, BEARER, 0, BEARER.length());
    return hasScheme ? value.substring(BEARER.length()) : value;
  }

  /**
   * Patroni never logs in again when a keep-alive is refused, and may send nothing else for days.
   * So its keep-alives survive the expiry, and the end of its watch makes it log in (ADR 69).
   */
  private static Expiry expiry(String method, ServerCall<?, ?> call) {
    if (method.equals(KEEP_ALIVE)) {
      return Expiry.IGNORED;
    }
    return method.equals(WATCH) && call.getAttributes().get(GuardedMethods.HTTP1) != null
        ? Expiry.ENDS_STREAM
        : Expiry.CHECKED;
  }
}
