package raftkv.state.image;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.state.auth.AuthLimits;
import raftkv.state.auth.AuthState;
import raftkv.state.auth.Role;
import raftkv.state.auth.User;
import raftkv.state.model.ByteReader;
import raftkv.state.model.MalformedInput;

/** Collects and checks the users and roles of a captured state. For one thread. */
final class AuthReader {
  private final List<User> users = new ArrayList<>();
  private final List<Role> roles = new ArrayList<>();
  private AuthHead head = AuthHead.NONE;
  private long heapBytes;

  void expect(AuthHead announced) {
    head = announced;
  }

  /** Whether the state has ever had a user or role, so that sessions may have owners. */
  boolean areInUse() {
    return head.revision() != 0;
  }

  void takeUser(ByteReader reader) {
    MalformedInput.unless(users.size() < head.users(), "a user is not expected");
    User user = User.read(reader);
    requireAfter(user.name(), users.isEmpty() ? "" : users.getLast().name());
    MalformedInput.unless(user.passwordIndex() <= head.revision(), "a user is too new");
    count(user.heapBytes());
    users.add(user);
  }

  void takeRole(ByteReader reader) {
    MalformedInput.unless(roles.size() < head.roles(), "a role is not expected");
    Role role = Role.read(reader);
    requireAfter(role.name(), roles.isEmpty() ? "" : roles.getLast().name());
    count(role.heapBytes());
    roles.add(role);
  }

  private static void requireAfter(String name, String previous) {
    MalformedInput.unless(name.compareTo(previous) > 0, "names of users or roles do not ascend");
  }

  private void count(long moreBytes) {
    heapBytes += moreBytes;
    MalformedInput.unless(heapBytes <= AuthLimits.MAX_HEAP_BYTES, "users and roles are too large");
  }

  /** Returns what was read, and reports it to the listener. */
  AuthState finish(@Nullable StateListener listener) {
    boolean complete = users.size() == head.users() && roles.size() == head.roles();
    MalformedInput.unless(complete, "users or roles are missing");
    if (!areInUse()) {
      return AuthState.NONE;
    }
    if (listener != null) {
      listener.authentication(head.settings());
      users.forEach(listener::user);
      roles.forEach(listener::role);
    }
    return AuthState.of(head.revision(), head.settings(), users, roles);
  }
}
