package raftkv.simulation.client;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.simulation.check.AccessChecker;
import raftkv.simulation.check.CommittedLog;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;
import raftkv.state.model.CommandCodec;

/**
 * What a seed with users adds: an operator who keeps changing users, roles and permissions, and the
 * users, who write, read and watch meanwhile. All other clients act as named operators.
 */
public final class Users {
  private static final List<String> NAMES = List.of("u1", "u2", "u3");
  private static final List<String> ROLES = List.of("r1", "r2", "r3");
  private static final Bytes HASH = PlannedWrite.bytes("hash");
  private static final int TYPICAL_PERMISSIONS = 8;
  private static final int KEPT_COMMANDS = 32;

  final SimClient.Dependencies shared;
  final UserCommands commands;
  final CommittedLog committed;
  final AccessChecker access;
  final Watcher.Servers servers;

  /** The newest commands that were answered. Other users replay them. */
  private final List<Bytes> answered = new ArrayList<>();

  private boolean stopped;

  /** Creates the operator and the users, who do nothing yet. */
  public Users(SimClient.Dependencies shared, List<SimNode> nodes, CommittedLog committed) {
    this.shared = shared;
    this.commands = new UserCommands(shared.random());
    this.committed = committed;
    this.access = committed.reference().access();
    this.servers = new Watcher.Servers(shared.timeline(), shared.random(), nodes);
    shared.network().callAs(ClientNetwork.OPERATOR);
  }

  public void start() {
    repeat(100, 500, this::administer);
    for (String name : NAMES) {
      UserClient user = new UserClient(name, this);
      repeat(50, 400, user::act);
      repeat(500, 4_000, user::watchAgain);
    }
  }

  public void stop() {
    stopped = true;
  }

  private void repeat(int minMillis, int maxMillis, Runnable action) {
    after(
        commands.draw(minMillis, maxMillis),
        () -> {
          action.run();
          repeat(minMillis, maxMillis, action);
        });
  }

  /** Runs the action later, unless the run is ending by then. */
  void after(int millis, Runnable action) {
    shared
        .timeline()
        .after(
            millis * Timeline.MILLI,
            () -> {
              if (!stopped) {
                action.run();
              }
            });
  }

  int anyEndpoint() {
    return commands.draw(0, shared.network().count() - 1);
  }

  void remember(Bytes command) {
    answered.add(command);
    if (answered.size() > KEPT_COMMANDS) {
      answered.remove(0);
    }
  }

  @Nullable Bytes anyAnswered() {
    return answered.isEmpty() ? null : any(answered);
  }

  private <T> T any(List<T> choices) {
    return choices.get(commands.draw(0, choices.size() - 1));
  }

  /** Changes are sent once, and may be lost, reordered or refused. */
  private void administer() {
    if (!access.isEnabled()) {
      send(new AuthChange.AddUser("root", HASH));
      send(new AuthChange.GrantRole("root", "root"));
      send(new AuthChange.Enable(PlannedWrite.bytes("k".repeat(AuthChange.TOKEN_SECRET_BYTES))));
    }
    String user = any(NAMES);
    if (access.passwordIndex(user) == 0) {
      send(new AuthChange.AddUser(user, HASH));
    }
    send(change(user, any(ROLES)));
  }

  private AuthChange change(String user, String role) {
    int draw = commands.draw(0, 99);
    if (draw < 40) {
      return changePermission(role);
    } else if (draw < 60) {
      return new AuthChange.GrantRole(user, role);
    } else if (draw < 72) {
      return new AuthChange.RevokeRole(user, role);
    } else if (draw < 88) {
      return new AuthChange.AddRole(role);
    } else if (draw < 94) {
      return new AuthChange.ChangePassword(user, HASH);
    }
    return any(
        List.of(
            new AuthChange.DeleteUser(user),
            new AuthChange.DeleteRole(role),
            new AuthChange.RevokeRole("root", "root"),
            new AuthChange.Disable()));
  }

  private AuthChange changePermission(String role) {
    List<AuthChange.GrantPermission> granted = access.permissions();
    if (commands.draw(1, 2 * TYPICAL_PERMISSIONS) > granted.size()) {
      return new AuthChange.GrantPermission(role, commands.permission());
    }
    AuthChange.GrantPermission old = any(granted);
    return new AuthChange.RevokePermission(
        old.role(), old.permission().key(), old.permission().rangeEnd());
  }

  private void send(AuthChange change) {
    Bytes command = CommandCodec.encode(new AuthCommand(change));
    shared.network().write(anyEndpoint(), command, 2 * Timeline.SECOND, reply -> {});
  }
}
