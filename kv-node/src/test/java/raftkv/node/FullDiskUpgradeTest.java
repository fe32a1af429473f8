package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.boot.Platform.Job;
import raftkv.errors.Refusal;
import raftkv.ports.FormatLevel;

/** Full disks at level 2, where snapshots contain the large values (ADR 46). */
@Tag("long")
class FullDiskUpgradeTest extends SmallDisks {
  private void startAtLevel2(int... disks) {
    create(disks);
    cluster.supportingLevel(2).startAll();
    cluster.awaitLeader();
  }

  private void upgrade(int... survivors) {
    cluster.running().forEach(KvNode::kill);
    cluster.supportingLevel(FormatLevel.SERVED.number());
    for (int id : survivors) {
      cluster.node(id).start();
    }
    cluster.until(() -> cluster.running().stream().allMatch(KvNode::isAtNewestLevel));
  }

  @Test
  void reachesTheServedLevelWithADeadMemberAndALaggingOne() {
    startAtLevel2(40, 40, 40);
    cluster.node(2).kill();
    fill(LARGE);
    assertThat(node.status().condition().isShortage()).isTrue();

    upgrade(1, 2);

    assertThat(cluster.node(2).probe.arrived).as("snapshots of level 2").isEqualTo(1);
    assertThat(cluster.node(2).machine.keyCount()).isEqualTo(keys);
    deleteAllAtOnce();
    assertRecovers();
  }

  /** As if another program had taken the space that the old one had reserved. */
  @Test
  void deletesFreeADiskWithoutSpaceForACopyOfTheValues() {
    startAtLevel2(100);
    fill(LARGE);
    node.checkpoint();
    node.kill();
    node.disk.capacity(node.disk.usedBytes() + node.machine.storedValueBytes() / 2);

    upgrade(1);
    cluster.pass(15_000);

    assertThat(node.stores(node.handle("k0"))).isFalse();
    deleteAllAtOnce();
    assertRecovers();
  }

  /** Puts must not take the space into which that checkpoint copies the values. */
  @Test
  void theReserveCoversTheValuesUntilTheFirstCheckpoint() {
    startAtLevel2(100);
    fill(LARGE);
    node.hang(Job.SNAPSHOT);

    upgrade(1);
    cluster.pass(15_000);

    assertThat(write(put(keys, LARGE)))
        .extracting(Refusal::reason)
        .isEqualTo(Refusal.Reason.DISK_FULL);
    node.unhang(Job.SNAPSHOT);
    writeEventually(put(keys, LARGE));
    assertThat(node.stores(node.handle("k0"))).isTrue();
  }
}
