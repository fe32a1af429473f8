package raftkv.cli.auth;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.client.KvException;

/** Turns authentication on and off. */
@Command(
    name = "auth",
    description = "Enable or disable authentication, or show its status.",
    customSynopsis = "kv-cli auth enable|disable|status",
    footer = {
      "",
      "To enable it, the members need a cluster secret or raftkv certificates, and the user root"
          + " must exist:",
      "  kv-cli user add root",
      "  kv-cli user grant-role root root",
      "  kv-cli auth enable",
      "Exit codes: 0 success; 2 usage error; 3 unavailable, nothing changed; 4 outcome unknown;"
          + " 5 rejected.",
      Invocation.TIMEOUT_HELP,
    })
public final class AuthCommand implements Subcommand {
  private static final String ACTIONS = "enable, disable or status";

  @ParentCommand private @Nullable RootCommand root;

  @Parameters(paramLabel = "ACTION", description = ACTIONS + ".")
  private String action = "";

  @Override
  public boolean changesCluster() {
    return !action.equals("status");
  }

  @Override
  public Integer call() {
    Invocation call = new Invocation(Objects.requireNonNull(root), "auth", action, List.of());
    return switch (action) {
      case "enable" -> call.confirm(call.calls().enable(), text(true), json(true));
      case "disable" -> call.confirm(call.calls().disable(), text(false), json(false));
      case "status" -> {
        boolean enabled = isEnabled(call);
        yield call.print(text(enabled), json(enabled));
      }
      default -> throw call.unknownAction(ACTIONS);
    };
  }

  /** Being asked for credentials answers the question too. */
  private static boolean isEnabled(Invocation call) {
    try {
      return Futures.on(call.calls().isEnabled());
    } catch (KvException refused) {
      if (refused.reason().equals(KvException.UNAUTHENTICATED)) {
        return true;
      }
      throw refused;
    }
  }

  private static String text(boolean enabled) {
    return "authentication is " + (enabled ? "enabled" : "disabled");
  }

  private static Json json(boolean enabled) {
    return new Json().with("enabled", enabled);
  }
}
