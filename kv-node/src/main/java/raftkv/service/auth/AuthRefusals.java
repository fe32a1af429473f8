package raftkv.service.auth;

import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Reason;
import raftkv.state.model.Rejection;

/** The refusals of logins and user management that do not come from the state machine. */
public final class AuthRefusals {
  /** The cause of a login with an unknown name or a wrong password. */
  public static final String LOGIN_FAILED = "LOGIN_FAILED";

  /** The cause of a login while authentication is off. */
  public static final String NOT_ENABLED = "NOT_ENABLED";

  private AuthRefusals() {}

  /** Whether a refusal is about who the caller is, or what it may do. */
  public static boolean isDenial(Refusal refusal) {
    return refusal.reason() == Reason.UNAUTHENTICATED
        || refusal.reason() == Reason.PERMISSION_DENIED;
  }

  public static boolean lacksCredentials(Refusal refusal) {
    return causeOf(refusal).equals(Rejection.Reason.NO_CREDENTIALS.name());
  }

  /** The precise cause of a refusal about users or rights. */
  public static String causeOf(Refusal refusal) {
    return refusal.details().getOrDefault(Rejection.CAUSE, refusal.reason().name());
  }

  /** Some members would accept peer calls from anybody. The sentence names them. */
  public static Refusal membersOpen(String sentence) {
    return of(Reason.AUTH_CHANGE_REFUSED, "MEMBERS_OPEN", sentence);
  }

  static Refusal loginFailed() {
    return of(Reason.UNAUTHENTICATED, LOGIN_FAILED, "invalid user name or password");
  }

  static Refusal notEnabled() {
    return of(Reason.AUTH_CHANGE_REFUSED, NOT_ENABLED, "authentication is not enabled");
  }

  static Refusal passwordTooLong() {
    return Refusal.invalid(
        "the password is too long; the limit is " + Bcrypt.MAX_PASSWORD_BYTES + " bytes");
  }

  private static Refusal of(Reason reason, String cause, String sentence) {
    return new Refusal(reason, Refusal.Fate.NOT_APPLIED, sentence).with(Rejection.CAUSE, cause);
  }
}
