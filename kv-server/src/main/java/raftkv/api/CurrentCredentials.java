package raftkv.api;

import io.grpc.Context;
import raftkv.service.auth.Credentials;

/** The credentials of the call whose handler is running. {@link AccessGuard} sets them. */
public final class CurrentCredentials {
  static final Context.Key<Credentials> KEY =
      Context.keyWithDefault("raftkv.credentials", Credentials.NONE);

  private CurrentCredentials() {}

  /** Must be called inside the handler; elsewhere the caller is anonymous. */
  public static Credentials get() {
    return KEY.get();
  }
}
