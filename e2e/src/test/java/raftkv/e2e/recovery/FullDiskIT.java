package raftkv.e2e.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KeyRange;
import raftkv.client.Watch;
import raftkv.client.WatchOptions;
import raftkv.e2e.cluster.NodeProcess;

/** A disk that the node's own data has filled is never a dead end. */
@Tag("long")
class FullDiskIT {
  private static final int KIB = 1 << 10;

  @TempDir Path directory;

  @Test
  @Tag("release")
  void deletingAllSmallValuesFreesTheDisk() {
    try (SmallCluster small = new SmallCluster(directory, 256)) {
      small.start();
      small.fill(i -> "fill/" + i, 400);

      small.delete("fill/");

      assertRecovers(small);
    }
  }

  @Test
  void anIdleWatchDoesNotKeepTheDiskFull() {
    try (SmallCluster small = new SmallCluster(directory, 256)) {
      small.start();
      Watch idle = small.client.watch(KeyRange.prefix("idle/"), WatchOptions.NOW);
      small.fill(i -> "fill/" + i, 64 * KIB);

      small.delete("fill/");

      assertRecovers(small);
      idle.close();
    }
  }

  @Test
  @Tag("release")
  void aFollowerCatchesUpOnMoreThanItsDiskHolds() {
    try (SmallCluster small = new SmallCluster(directory, 2_048, 2_048, 256)) {
      small.start();
      NodeProcess follower = small.cluster.node(3);
      small.cluster.makeLeader(small.cluster.node(1));
      follower.kill();
      assertThat(small.write(i -> "hot/" + i % 16, 4_160, 64 * KIB)).isNull();
      assertThat(small.write(i -> "tiny/" + i % 500, 4_400, 16)).isNull();

      follower.start();

      assertRecovers(small);
    }
  }

  @Test
  @Tag("release")
  void deletingATenthOfEveryFileFreesTheDisk() {
    try (SmallCluster small = new SmallCluster(directory, 1_280)) {
      small.start();
      small.fill(i -> "fill/" + i % 10 + "/" + i, 64 * KIB);

      small.delete("fill/0/");

      assertRecovers(small);
    }
  }

  private static void assertRecovers(SmallCluster small) {
    small.awaitRecovery();
    assertThat(small.write(i -> "new/" + i, 100, 64 * KIB)).isNull();
    small.cluster.nodes().forEach(small::checkpoint);
    small.killAndRestartAll();
    small.cluster.nodes().forEach(small::assertHoldsExactlyWhatWasWritten);
  }
}
