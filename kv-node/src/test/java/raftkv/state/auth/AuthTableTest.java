package raftkv.state.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.raft.Bytes;
import raftkv.state.model.Rejection;
import raftkv.state.store.HashSum;

/** The cost of a change, measured in allocated bytes, which do not depend on the machine's load. */
final class AuthTableTest {
  private static final int ACCOUNTS = 5_000;
  private static final int ROUNDS = 100;
  private static final int CHANGES_PER_ROUND = 4;

  /** Orders of insertion that turn an unbalanced tree into a list. */
  static List<Named<IntUnaryOperator>> orders() {
    return List.of(
        Named.of("ascending", i -> i),
        Named.of("descending", i -> -i),
        Named.of("converging", i -> i % 2 == 0 ? i : 2 * ACCOUNTS - i));
  }

  @ParameterizedTest
  @MethodSource("orders")
  void aChangeDoesNotCopyAllUsersOrRoles(IntUnaryOperator order) throws Rejection {
    List<String> names =
        IntStream.range(0, ACCOUNTS).map(order).mapToObj(i -> "n" + (50_000 + i)).toList();
    List<User> users =
        names.stream().map(name -> new User(name, 1, 1, Bytes.EMPTY, List.of())).toList();
    List<Role> roles = names.stream().map(name -> new Role(name, List.of())).toList();
    AuthTable table = new AuthTable(new HashSum(), AuthState.of(1, AuthSettings.OFF, users, roles));
    String last = names.get(ACCOUNTS - 1);
    // The first round loads classes.
    change(table, last + "-first");

    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    for (int round = 0; round < ROUNDS; round++) {
      change(table, last + round);
    }
    long allocated = threads.getCurrentThreadAllocatedBytes() - before;

    assertThat(allocated / (ROUNDS * CHANGES_PER_ROUND)).isBetween(1L, 16_000L);
  }

  private static void change(AuthTable table, String name) throws Rejection {
    long index = table.state().revision();
    table.addUser(name, Bytes.EMPTY, index + 1);
    table.addRole(name, index + 2);
    table.grantRole(name, name, index + 3);
    table.deleteUser(name, index + 4);
  }
}
