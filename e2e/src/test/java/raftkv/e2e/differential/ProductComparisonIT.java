package raftkv.e2e.differential;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.e2e.differential.Server.Protocol;

/**
 * The product responds to random programs as a real etcd does. {@code -Drandom.seed=N} sets the
 * first seed, and {@code -Drandom.runs=N} the number of programs in each test.
 */
@Tag("long")
class ProductComparisonIT {
  private static final long SEED = Long.getLong("random.seed", 1);
  private static final int PROGRAMS = Integer.getInteger("random.runs", 40);
  private static final int JOBS = 8;

  private static Server etcd;
  private static Server ours;

  @BeforeAll
  static void startServers() {
    assumeTrue(Server.etcdBinary() != null, "no etcd: run bench/peers.sh etcd, or set ETCD_BIN");
    etcd = Server.open("etcd");
    ours = Server.open("ours");
  }

  @AfterAll
  static void endServers() {
    if (etcd != null) {
      etcd.close();
    }
    if (ours != null) {
      ours.close();
    }
  }

  @ParameterizedTest
  @EnumSource
  void withoutUsers(Protocol protocol) {
    ServerComparison comparison = comparison(protocol);

    assertThat(comparison.search(ProgramGenerator::generate, SEED, PROGRAMS, JOBS)).isNull();
    assertThat(comparison.outcomes()).contains("Txn OK", "Put NOT_FOUND", "Watch OK");
  }

  @ParameterizedTest
  @EnumSource
  void withRandomUsersAndPermissions(Protocol protocol) {
    ServerComparison comparison = comparison(protocol);
    long seed = SEED + (long) protocol.ordinal() * PROGRAMS;

    assertThat(comparison.search(UserGenerator::generate, seed, PROGRAMS, JOBS)).isNull();
    assertThat(comparison.outcomes())
        .contains("Txn OK", "Txn PERMISSION_DENIED", "Put UNAUTHENTICATED")
        .contains("RoleRevokePermission OK", "Authenticate INVALID_ARGUMENT");
  }

  private static ServerComparison comparison(Protocol protocol) {
    return new ServerComparison(etcd.over(protocol), ours.over(protocol), Set.of());
  }
}
