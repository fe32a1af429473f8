package raftkv.admin.restore;

import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import raftkv.archive.Base;
import raftkv.archive.Chain;
import raftkv.archive.Mark;
import raftkv.archive.Segment;
import raftkv.ports.EntryCodec;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.state.ArchivedEntries;
import raftkv.state.auth.AuthState;
import raftkv.state.auth.Role;
import raftkv.state.auth.User;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;
import raftkv.state.model.Permission;

/** Tells the operator which users and roles a restore from an archive gives the new cluster. */
final class UserChanges {
  private UserChanges() {}

  /** Lists how the restored users and roles differ from those at the target. */
  static void describe(RestorePoint point, AuthState then, AuthState now, Consumer<String> lines) {
    String source = "users and roles are those of index " + point.newest();
    if (then.revision() != now.revision()) {
      lines.accept(source + "; changes since index " + point.target() + ":");
      difference(then, now, line -> lines.accept("  " + EntryDescription.printable(line)));
    } else if (now.revision() != 0 && point.target() < point.newest()) {
      lines.accept(source + ", unchanged since index " + point.target());
    }
    if (point.newest() < point.end()) {
      lines.accept(
          ("warning: entries " + (point.newest() + 1) + " to " + point.end() + " cannot be")
              + " replayed, so a password or permission that they revoked is valid again. Review"
              + (" before clients connect: the " + source + ", where authentication is ")
              + (now.isEnabled() ? "enabled" : "disabled"));
      Consumer<String> items = line -> lines.accept("  " + EntryDescription.printable(line));
      now.users().forEach(user -> items.accept("user " + user.name() + ": roles " + user.roles()));
      now.roles().forEach(role -> items.accept("role " + role.name() + ": " + permissions(role)));
    }
  }

  private static void difference(AuthState then, AuthState now, Consumer<String> lines) {
    if (then.isEnabled() != now.isEnabled()) {
      lines.accept("authentication: " + (now.isEnabled() ? "enabled" : "disabled"));
    }
    for (User user : then.users()) {
      if (now.user(user.name()) == null) {
        lines.accept("user " + user.name() + ": deleted");
      }
    }
    now.users().forEach(user -> difference(then, user, lines));
    for (Role role : then.roles()) {
      if (now.role(role.name()) == null) {
        lines.accept("role " + role.name() + ": deleted");
      }
    }
    for (Role role : now.roles()) {
      Role old = then.role(role.name());
      if (old == null) {
        lines.accept("role " + role.name() + ": added, with " + permissions(role));
      } else if (!old.permissions().equals(role.permissions())) {
        lines.accept(
            "role " + role.name() + ": " + permissions(role) + ", was " + permissions(old));
      }
    }
  }

  private static void difference(AuthState then, User user, Consumer<String> lines) {
    User old = then.user(user.name());
    if (old == null) {
      lines.accept("user " + user.name() + ": added, with roles " + user.roles());
      return;
    }
    if (old.passwordIndex() != user.passwordIndex()) {
      lines.accept("user " + user.name() + ": new password");
    }
    if (!old.roles().equals(user.roles())) {
      lines.accept("user " + user.name() + ": roles " + user.roles() + ", was " + old.roles());
    }
  }

  private static List<String> permissions(Role role) {
    return role.permissions().stream().map(UserChanges::permission).toList();
  }

  private static String permission(Permission granted) {
    String end = EntryDescription.text(granted.rangeEnd());
    return (granted.access() + " " + EntryDescription.text(granted.key()))
        + (end.isEmpty() ? "" : end.equals("\0") ? " to the end" : " to " + end);
  }

  /**
   * Lists the commands on users and roles in the intact files after a gap. They are not applied,
   * because without the state nobody knows whether the cluster accepted them.
   */
  static void describeGap(RestorePoint point, Consumer<String> lines) throws IOException {
    Chain.Visitor visitor =
        new Chain.Visitor() {
          @Override
          public void entry(long index, byte[] encoded) {
            describeIfAuth(encoded, lines);
          }

          @Override
          public void mark(Mark mark) {
            // There is no state to compare it with.
          }
        };
    long done = point.newest();
    for (Segment segment : point.archive().log()) {
      if (segment.lastIndex() > done && done < point.end()) {
        long previous = Math.max(done, segment.firstIndex() - 1);
        Base start = new Base(segment.path(), segment.clusterId(), previous, "", 0);
        new Chain(start, List.of(segment)).replay(point.end(), visitor);
        done = segment.lastIndex();
      }
    }
  }

  private static void describeIfAuth(byte[] encoded, Consumer<String> lines) {
    LogEntry archived = EntryCodec.decode(Bytes.wrap(encoded));
    LogEntry entry =
        Objects.requireNonNullElse(ArchivedEntries.withDigestAsSecret(archived), archived);
    if (entry.kind() == EntryKind.COMMAND
        && Salvage.decode(entry.body()) instanceof AuthCommand command
        && !(command.change() instanceof AuthChange.RotateTokenKey)) {
      lines.accept(
          ("warning: not applied: entry " + entry.index() + ", ")
              + EntryDescription.printable(EntryDescription.of(entry)));
    }
  }
}
