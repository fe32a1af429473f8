package raftkv.admin.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static raftkv.admin.restore.OldCluster.bytes;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.errors.ExitCode;
import raftkv.state.KvStateMachine;
import raftkv.state.lease.Lease;
import raftkv.state.model.GrantLease;

/** Which keys with a lease a restore keeps, by default and with {@code --keep-leases}. */
final class KeepLeasesTest {
  private static final long HOUR = Duration.ofHours(1).toMillis();
  private static final long TWO_DAYS = Duration.ofDays(2).toMillis();

  private final OldCluster old = new OldCluster();

  @TempDir Path temporary;

  @ParameterizedTest
  @ValueSource(strings = {"backup", "archive"})
  void aKeyWithItsOwnTtlStaysByDefaultAndItsTtlStartsAgain(String kind) throws IOException {
    Path archive = Files.createDirectory(temporary.resolve("archive"));
    old.archiveBase(archive);
    old.putWithTtl("cron/report", "started".repeat(200), TWO_DAYS);
    old.put("service", "the only key of a granted lease", 7);
    old.archiveLog(archive);
    long lease = old.machine.get(bytes("cron/report")).lease();
    old.machine.leases().left(lease, old.machine.leases().get(lease).grantIndex(), 10);
    old.backUpTo(temporary.resolve("backup"));

    ToolRun run = ToolRun.restore(temporary.resolve(kind), temporary.resolve("new"));

    assertThat(run.expect(ExitCode.CLEAN).err()).contains("dropping 1:\n  service\n");
    KvStateMachine state = ToolRun.stateOf(temporary.resolve("new"));
    assertThat(state.keyCount()).isOne();
    assertThat(state.get(bytes("cron/report"))).isEqualTo(old.machine.get(bytes("cron/report")));
    assertThat(state.leases().page(Long.MIN_VALUE, 10))
        .extracting(Lease::id, Lease::leftMillis, Lease::ofOneKey)
        .containsExactly(tuple(lease, TWO_DAYS, true));
  }

  @ParameterizedTest
  @ValueSource(strings = {"backup", "archive"})
  void aLeaseOfAnHourStaysByDefaultUnlessItHoldsALock(String kind) throws IOException {
    Path archive = Files.createDirectory(temporary.resolve("archive"));
    old.archiveBase(archive);
    old.apply(new GrantLease(null, 1, HOUR));
    old.apply(new GrantLease(null, 2, HOUR - 1));
    old.apply(new GrantLease(null, 0xab, TWO_DAYS));
    old.put("event", "large".repeat(200), 1);
    old.put("session", "x", 2);
    old.put("before", "shares its lease with a lock", 0xab);
    old.put("lock/ab", "", 0xab);
    old.put("past", "shares its lease with a lock", 0xab);
    old.archiveLog(archive);
    old.backUpTo(temporary.resolve("backup"));

    ToolRun run = ToolRun.restore(temporary.resolve(kind), temporary.resolve("new"));

    assertThat(run.expect(ExitCode.CLEAN).err())
        .contains("dropping 4:\n  before\n  lock/ab\n  past\n  session\n", "restart the programs");
    KvStateMachine state = ToolRun.stateOf(temporary.resolve("new"));
    assertThat(state.keyCount()).isOne();
    assertThat(state.get(bytes("event"))).isEqualTo(old.machine.get(bytes("event")));
    assertThat(state.leases().page(Long.MIN_VALUE, 10))
        .extracting(Lease::id, Lease::leftMillis)
        .containsExactly(tuple(1L, HOUR));
  }

  /** The ids are those that release 1.8.0 derives. It keeps a long lease only with the option. */
  @Test
  void membersFormOneClusterWithTheLastReleaseOnlyIfTheyKeepTheSameKeys() throws IOException {
    old.apply(new GrantLease(null, 1, TWO_DAYS));
    old.apply(new GrantLease(null, 0xab, TWO_DAYS));
    old.put("lock/ab", "", 0xab);
    ToolRun nothingKept = restore("nothing");
    old.put("event", "x", 1);

    assertThat(nothingKept.err()).doesNotContain("restart");
    assertThat(nothingKept.cluster()).isEqualTo("adce1eea96cf87982eee5553027e3ec7");
    assertThat(restore("option", "--keep-leases").cluster())
        .isEqualTo("da275e4fe7507fc0b3144ea4e0ae3a31");
    assertThat(restore("default").cluster()).isNotEqualTo("7b036b64d2aec1e039df58bc8f07677f");
  }

  @Test
  void aKeyWithItsOwnTtlGivesTheSameClusterAsInTheLastRelease() throws IOException {
    old.putWithTtl("cron/report", "started", TWO_DAYS);

    assertThat(restore("new").cluster()).isEqualTo("f79ece3a6020ebaf32954d1bdda29c2d");
  }

  @Test
  void keysStayWithTheirLeasesButLocksDoNot() throws IOException {
    old.put("plain/ab", "no lease");
    old.put("event", "large".repeat(200), 0xab);
    old.put("lock/ab", "shares its lease", 0xab);
    old.put("lock/cd", "large".repeat(200), 0xcd);
    old.put("lock/-2", "negative, as etcd writes it", -2);
    old.put("lock/fffffffffffffffd", "negative, as kv-client writes it", -3);
    old.put("node1", "ends in its lease by chance", 1);
    old.put("owner/cd", "ends in another lease", 1);
    old.apply(new GrantLease(null, 5, 1_000));

    ToolRun run = restore("kept", "--keep-leases").expect(ExitCode.CLEAN);

    KvStateMachine state = ToolRun.stateOf(temporary.resolve("kept"));
    List<String> keys = new ArrayList<>();
    state.now().scan(entry -> keys.add(entry.keyText()));
    assertThat(keys).containsExactly("event", "node1", "owner/cd", "plain/ab");
    assertThat(state.get(bytes("event"))).isEqualTo(old.machine.get(bytes("event")));
    assertThat(state.leases().page(Long.MIN_VALUE, 10))
        .extracting(Lease::id)
        .containsExactly(1L, 0xabL);
    assertThat(state.leases().keyCount(1)).isEqualTo(2);
    assertThat(run.err()).contains("locks and elections are not restored; dropping 4:", "lock/cd");
  }

  @Test
  void aSilentLeaseGetsItsFullTimeAgain() throws IOException {
    old.put("event", "x", 7);
    old.machine.leases().tick(5_000);
    old.machine.leases().left(7, old.machine.leases().get(7).grantIndex(), 10);

    restore("kept", "--keep-leases").expect(ExitCode.CLEAN);

    assertThat(ToolRun.stateOf(temporary.resolve("kept")).leases().get(7).leftMillis())
        .isEqualTo(60_000);
  }

  @Test
  void membersWithAndWithoutTheOptionDoNotFormOneCluster() throws IOException {
    old.put("event", "x", 7);

    ToolRun dropped = restore("dropped");

    assertThat(dropped.err()).contains("dropping 1:\n  event\n", "add --keep-leases");
    assertThat(restore("kept", "--keep-leases").cluster()).isNotEqualTo(dropped.cluster());
  }

  private ToolRun restore(String directory, Object... options) throws IOException {
    Path backup = old.backUpTo(temporary.resolve("backup"));
    return ToolRun.restore(backup, temporary.resolve(directory), options);
  }
}
