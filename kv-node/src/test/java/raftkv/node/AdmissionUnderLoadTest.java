package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A node that lost its data is admitted under constant writes, even if its disk is slow (safety
 * rule 5.4). Until then the cluster tolerates one failure less.
 */
class AdmissionUnderLoadTest {
  @Tag("long")
  @ParameterizedTest
  @ValueSource(longs = {20, 200, 500, 1_000})
  void aWipedNodeIsAdmittedUnderSteadyLoad(long forceMillis) {
    FixedCluster cluster = FixedCluster.formed(3, 400 + forceMillis);
    KvNode leader = cluster.leaderNow();
    KvNode wiped = cluster.otherThan(leader);
    wiped.kill();
    wiped.wipe();
    // The log grows during each force, so the node is never durable up to its end.
    wiped.probe.forces = done -> cluster.time.after(forceMillis * VirtualTime.MILLI, done);
    wiped.forceNanos = forceMillis * VirtualTime.MILLI;
    wiped.start();

    int writes = 0;
    while (writes < 4_000 && !wiped.status().raft().counts()) {
      leader.write("k" + writes % 10 + "=" + writes);
      writes++;
      cluster.pass(5);
    }

    assertThat(wiped.status().raft().counts()).as("after %d writes", writes).isTrue();
    assertThat(leader.status().raft().leader()).isEqualTo(leader.id);
  }
}
