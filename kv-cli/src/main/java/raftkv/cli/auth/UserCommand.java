package raftkv.cli.auth;

import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.client.AuthCalls;

/** Manages users. */
@Command(
    name = "user",
    description = "Manage users, their passwords and their roles.",
    customSynopsis = {
      "kv-cli user add NAME [--new-password-file FILE | --no-password]",
      "       kv-cli user passwd NAME [--new-password-file FILE]",
      "       kv-cli user grant-role|revoke-role NAME ROLE",
      "       kv-cli user get|delete NAME",
      "       kv-cli user list",
    },
    footer = {
      "",
      "A new password comes from --new-password-file, KV_NEW_PASSWORD or a prompt, never from an"
          + " argument. The role root has full access, and need not be created.",
      Invocation.EXIT_CODES,
      Invocation.TIMEOUT_HELP,
    })
public final class UserCommand implements Subcommand {
  private static final String ACTIONS = "add, passwd, grant-role, revoke-role, get, delete or list";

  @ParentCommand private @Nullable RootCommand root;

  @Parameters(index = "0", paramLabel = "ACTION", description = ACTIONS + ".")
  private String action = "";

  @Parameters(index = "1..*", paramLabel = "NAME", description = "The user, then the role.")
  private List<String> arguments = List.of();

  @Option(
      names = "--new-password-file",
      paramLabel = "FILE",
      description = "add, passwd: read the new password from the first line of FILE.")
  private @Nullable Path newPasswordFile;

  @Option(
      names = "--no-password",
      description = "add: a user who is identified by a client certificate only.")
  private boolean noPassword;

  @Override
  public boolean changesCluster() {
    return !action.equals("get") && !action.equals("list");
  }

  @Override
  public Integer call() {
    checkOptions();
    Invocation call = new Invocation(Objects.requireNonNull(root), "user", action, arguments);
    return switch (action) {
      case "add" -> add(call);
      case "passwd" -> changePassword(call);
      case "grant-role", "revoke-role" -> changeRole(call);
      case "get" -> get(call);
      case "delete" -> delete(call);
      case "list" -> list(call);
      default -> throw call.unknownAction(ACTIONS);
    };
  }

  private void checkOptions() {
    boolean adds = action.equals("add");
    if (noPassword && (!adds || newPasswordFile != null)) {
      throw new UsageError("--no-password applies only to 'user add' without a password file");
    }
    if (newPasswordFile != null && !adds && !action.equals("passwd")) {
      throw new UsageError("--new-password-file applies only to 'user add' and 'user passwd'");
    }
  }

  private int add(Invocation call) {
    call.expect("NAME");
    String user = call.argument(0);
    if (user.contains(":") && !noPassword) {
      throw new UsageError(
          "NAME:PASSWORD is not supported: use --new-password-file, KV_NEW_PASSWORD or the prompt");
    }
    AuthCalls calls = call.calls();
    CompletableFuture<Void> added =
        noPassword
            ? calls.addUserWithoutPassword(user)
            : calls.addUser(user, call.context().newPassword(user, newPasswordFile));
    return call.confirm(added, "added user " + user, json(user));
  }

  private int changePassword(Invocation call) {
    call.expect("NAME");
    String user = call.argument(0);
    return call.confirm(
        call.calls().changePassword(user, call.context().newPassword(user, newPasswordFile)),
        "changed the password of user " + user,
        json(user));
  }

  private int changeRole(Invocation call) {
    call.expect("NAME", "ROLE");
    String user = call.argument(0);
    String role = call.argument(1);
    Json json = json(user).with("role", role);
    return action.equals("grant-role")
        ? call.confirm(
            call.calls().grantRole(user, role), "granted role " + role + " to user " + user, json)
        : call.confirm(
            call.calls().revokeRole(user, role),
            "revoked role " + role + " from user " + user,
            json);
  }

  private static int get(Invocation call) {
    call.expect("NAME");
    String user = call.argument(0);
    return call.printNames(json(user), "roles", call.calls().rolesOf(user));
  }

  private static int delete(Invocation call) {
    call.expect("NAME");
    String user = call.argument(0);
    return call.confirm(call.calls().deleteUser(user), "deleted user " + user, json(user));
  }

  private static int list(Invocation call) {
    call.expect();
    return call.printNames(new Json(), "users", call.calls().users());
  }

  private static Json json(String user) {
    return new Json().with("user", user);
  }
}
