package raftkv.cli.auth;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.advice.KeyHints;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.Table;
import raftkv.client.KeyRange;
import raftkv.client.Permission;
import raftkv.client.ReadMode;

/** Manages roles and their permissions. */
@Command(
    name = "role",
    description = "Manage roles and their permissions on keys.",
    customSynopsis = {
      "kv-cli role add|get|delete ROLE",
      "       kv-cli role grant ROLE read|write|readwrite KEY [--prefix | --to END]",
      "       kv-cli role revoke ROLE KEY [--prefix | --to END]",
      "       kv-cli role list",
    },
    footer = {
      "",
      "Granting the same keys again replaces the access. To revoke, name exactly the keys that were"
          + " granted. Conditions and locks need readwrite.",
      Invocation.EXIT_CODES,
      Invocation.TIMEOUT_HELP,
    })
public final class RoleCommand implements Subcommand {
  private static final String ACTIONS = "add, grant, revoke, get, delete or list";

  @ParentCommand private @Nullable RootCommand root;

  @Parameters(index = "0", paramLabel = "ACTION", description = ACTIONS + ".")
  private String action = "";

  @Parameters(
      index = "1..*",
      paramLabel = "ARGUMENT",
      description = "The role, the access and the key, as shown above.")
  private List<String> arguments = List.of();

  @Option(names = "--prefix", description = "All keys that start with KEY; '' for every key.")
  private boolean prefix;

  @Option(
      names = "--to",
      paramLabel = "END",
      description = "The keys from KEY up to but excluding END; '' for no upper bound.")
  private @Nullable String to;

  @Override
  public boolean changesCluster() {
    return !action.equals("get") && !action.equals("list");
  }

  @Override
  public Integer call() {
    if ((prefix || to != null) && !action.equals("grant") && !action.equals("revoke")) {
      throw new UsageError("--prefix and --to apply only to 'role grant' and 'role revoke'");
    }
    Invocation call = new Invocation(Objects.requireNonNull(root), "role", action, arguments);
    return switch (action) {
      case "add" -> add(call);
      case "grant" -> grant(call);
      case "revoke" -> revoke(call);
      case "get" -> get(call);
      case "delete" -> delete(call);
      case "list" -> list(call);
      default -> throw call.unknownAction(ACTIONS);
    };
  }

  private static int add(Invocation call) {
    call.expect("ROLE");
    String role = call.argument(0);
    return call.confirm(call.calls().addRole(role), "added role " + role, json(role));
  }

  private int grant(Invocation call) {
    call.expect("ROLE", "read|write|readwrite", "KEY");
    String role = call.argument(0);
    KeyRange keys = keys(call, 2);
    Permission permission = Permission.of(PermissionText.parseAccess(call.argument(1)), keys);
    String key = call.argument(2);
    if (prefix) {
      KeyHints.refusePattern(call.context(), key, ReadMode.LINEARIZABLE);
    } else if (to == null
        && (key.endsWith("*") || key.endsWith("/"))
        && !call.context().escapesKeys()) {
      throw new UsageError(
          "this names one key; for all keys below it, write PREFIX --prefix, without *. If you mean that key, add --escape-keys");
    }
    return call.confirm(
        call.calls().grantPermission(role, permission),
        "granted %s on %s to role %s"
            .formatted(PermissionText.access(permission), PermissionText.keys(permission), role),
        json(role).with("permission", PermissionText.json(permission)));
  }

  private int revoke(Invocation call) {
    call.expect("ROLE", "KEY");
    String role = call.argument(0);
    Permission anyAccess = Permission.of(Permission.Access.READ, keys(call, 1));
    return call.confirm(
        call.calls().revokePermission(role, anyAccess),
        "revoked the permission on " + PermissionText.keys(anyAccess) + " from role " + role,
        json(role).with("permission", PermissionText.keysAsJson(anyAccess)));
  }

  private KeyRange keys(Invocation call, int position) {
    String key = call.context().key(call.argument(position));
    String end = to;
    if (end != null && prefix) {
      throw new UsageError("--prefix and --to cannot be combined");
    }
    if (end != null) {
      return KeyRange.between(key, call.context().key(end));
    }
    if (key.isEmpty() && !prefix) {
      throw new UsageError("the key is empty: add --prefix to name every key");
    }
    return prefix ? KeyRange.prefix(key) : KeyRange.key(key);
  }

  private static int get(Invocation call) {
    call.expect("ROLE");
    String role = call.argument(0);
    List<Permission> permissions = Futures.on(call.calls().permissionsOf(role));
    Table table = new Table("ACCESS", "KEYS");
    permissions.forEach(each -> table.row(PermissionText.access(each), PermissionText.keys(each)));
    List<Json> objects = permissions.stream().map(PermissionText::json).toList();
    return call.print(table.toString().lines().toList(), json(role).with("permissions", objects));
  }

  private static int delete(Invocation call) {
    call.expect("ROLE");
    String role = call.argument(0);
    return call.confirm(call.calls().deleteRole(role), "deleted role " + role, json(role));
  }

  private static int list(Invocation call) {
    call.expect();
    return call.printNames(new Json(), "roles", call.calls().roles());
  }

  private static Json json(String role) {
    return new Json().with("role", role);
  }
}
