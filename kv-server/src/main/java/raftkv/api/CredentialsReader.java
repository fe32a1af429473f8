package raftkv.api;

import io.grpc.Metadata;
import raftkv.identity.CallerIdentity;
import raftkv.service.auth.Authenticator;

/** Collects what a call presents: its token, certificate and address. */
public final class CredentialsReader {
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  private static final String BEARER = "Bearer ";

  private CredentialsReader() {}

  static Authenticator.Call read(GuardedCall<?, ?> call, Metadata headers, CallerIdentity caller) {
    String method = call.getMethodDescriptor().getFullMethodName();
    return new Authenticator.Call(method, token(headers), caller, call.client());
  }

  /** Empty if there is none. etcd's clients send the bare token, and HTTP tools add a scheme. */
  public static String token(Metadata headers) {
    String value = headers.get(headers.containsKey(TOKEN) ? TOKEN : AUTHORIZATION);
    if (value == null) {
      return "";
    }
    boolean hasScheme = value.regionMatches(true, 0, BEARER, 0, BEARER.length());
    return hasScheme ? value.substring(BEARER.length()) : value;
  }
}
