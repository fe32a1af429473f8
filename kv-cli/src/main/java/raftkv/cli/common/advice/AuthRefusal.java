package raftkv.cli.common.advice;

import org.jspecify.annotations.Nullable;
import raftkv.cli.common.ExitCode;
import raftkv.client.KvException;

/** The errors of managing users and roles. They are identified by etcd's fixed messages. */
public enum AuthRefusal {
  USER_EXISTS(
      "user name already exists", ExitCode.NOT_MET, "'kv-cli user passwd' changes the password"),
  USER_NOT_FOUND(
      "user name not found", ExitCode.NOT_MET, "see 'kv-cli user list', or run 'kv-cli user add'"),
  ROLE_EXISTS(
      "role name already exists", ExitCode.NOT_MET, "'kv-cli role get' shows its permissions"),
  ROLE_NOT_FOUND(
      "role name not found", ExitCode.NOT_MET, "see 'kv-cli role list', or run 'kv-cli role add'"),
  ROLE_NOT_GRANTED(
      "role is not granted to the user",
      ExitCode.NOT_MET,
      "'kv-cli user get' shows the user's roles"),
  PERMISSION_NOT_GRANTED(
      "permission is not granted to the role",
      ExitCode.NOT_MET,
      "name exactly the keys that 'kv-cli role get' shows, with --prefix or --to"),
  NO_ROOT_USER(
      "root user does not exist",
      ExitCode.REFUSED,
      "run 'kv-cli user add root' and 'kv-cli user grant-role root root'"),
  NO_ROOT_ROLE(
      "root user does not have root role",
      ExitCode.REFUSED,
      "run 'kv-cli user grant-role root root'"),
  INVALID(
      "invalid auth management",
      ExitCode.REFUSED,
      "a range must end after its start, and the user root and its role root cannot be removed"
          + " while authentication is enabled");

  private final String message;
  private final int exitCode;
  private final String advice;

  AuthRefusal(String message, int exitCode, String advice) {
    this.message = "etcdserver: " + message;
    this.exitCode = exitCode;
    this.advice = advice;
  }

  /** Returns null for any other failure. */
  public static @Nullable AuthRefusal of(KvException failure) {
    for (AuthRefusal refusal : values()) {
      if (refusal.message.equals(failure.getMessage())) {
        return refusal;
      }
    }
    return null;
  }

  public int exitCode() {
    return exitCode;
  }

  /** The user's next step. */
  public String advice() {
    return advice;
  }
}
