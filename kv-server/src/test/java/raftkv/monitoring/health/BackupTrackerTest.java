package raftkv.monitoring.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.monitoring.health.BackupCopies.Copy;
import raftkv.monitoring.health.BackupStatus.Fault;
import raftkv.monitoring.health.BackupStatus.Range;

/** Reports about backups, and the warnings that the health check derives from them. */
class BackupTrackerTest {
  private static final long MINUTE = 60_000;
  private static final long HOUR = 60 * MINUTE;
  private static final long COPY = 11;
  private static final long OTHER_COPY = 12;

  private final ObservationFixture cluster = new ObservationFixture(3);
  private long now = 1_000 * HOUR;
  private final LocalFacts local = new LocalFacts("", () -> 0, () -> 0, () -> now);
  private final BackupTracker backups = local.backups();
  private final HealthMonitor monitor =
      new HealthMonitor(ObservationFixture.OBSERVER, local, Duration.ZERO, () -> {});

  @BeforeEach
  void follow() throws InterruptedException {
    monitor.follow(() -> CompletableFuture.completedFuture(cluster.observation()));
    monitor.check();
  }

  private List<String> warningsAfter(long millis) throws InterruptedException {
    now += millis;
    monitor.check();
    assertThat(monitor.get().state()).isEqualTo(HealthState.HEALTHY);
    return monitor.get().problems().stream().map(Problem::description).toList();
  }

  private long write() {
    for (int id = 1; id <= 3; id++) {
      cluster.node(id).committed++;
      cluster.node(id).reached++;
    }
    return cluster.node(1).committed;
  }

  @Test
  void deadBackupJobWarnsButAClusterWithoutBackupsDoesNot() throws InterruptedException {
    assertThat(warningsAfter(100 * HOUR)).isEmpty();

    backups.backupCompleted();
    assertThat(warningsAfter(26 * HOUR)).isEmpty();
    assertThat(warningsAfter(1))
        .containsExactly("the last backup is 26 h old, but one is due every 26 h");

    backups.backupCompleted();
    assertThat(warningsAfter(0)).isEmpty();
  }

  @Test
  void operatorsLimitAppliesEvenBeforeTheFirstBackupAndCanBeTurnedOff()
      throws InterruptedException {
    backups.setMaxAge(2 * HOUR);
    assertThat(warningsAfter(2 * HOUR)).isEmpty();
    assertThat(warningsAfter(1)).containsExactly("no backup is known, but one is due every 2 h");

    backups.backupCompleted();
    backups.setMaxAge(0);
    assertThat(warningsAfter(500 * HOUR)).isEmpty();
  }

  @Test
  void anArchiveThatLosesItsEndIsBehindAgainAndWarnsUntilItIsWhole() throws InterruptedException {
    long last = write();
    warningsAfter(2 * MINUTE);
    backups.archived(last, new Range(1, 1, Fault.NONE));
    assertThat(warningsAfter(0)).isEmpty();

    backups.archived(last - 1, new Range(1, 1, Fault.DAMAGE));
    assertThat(warningsAfter(0))
        .containsExactly("the archive is 2 min behind", "the archive has a damaged file");

    backups.archived(last, new Range(last, now, Fault.GAP));
    assertThat(warningsAfter(0)).singleElement().asString().contains("has a gap");
    backups.archived(0, new Range(last, now, Fault.GAP));
    assertThat(warningsAfter(0)).isEmpty();
  }

  @Test
  void aClusterThatWasRestoredFromAnArchiveWarnsUntilItIsArchived() throws InterruptedException {
    backups.resume(BackupStatus.restored(1, now), unsaved -> {});
    assertThat(warningsAfter(MINUTE + 1))
        .containsExactly("the cluster was restored, and is not archived again yet");
    assertThat(monitor.get().archiveLag()).isNull();

    backups.archived(ObservationFixture.COMMITTED, Range.UNKNOWN);
    assertThat(warningsAfter(0)).isEmpty();
  }

  @Test
  void archiveSatisfiesOnlyTheDefaultLimit() throws InterruptedException {
    backups.backupCompleted();
    assertThat(warningsAfter(72 * HOUR)).hasSize(1);

    backups.archived(ObservationFixture.COMMITTED, Range.UNKNOWN);
    assertThat(warningsAfter(0)).isEmpty();

    backups.setMaxAge(26 * HOUR);
    assertThat(warningsAfter(0)).singleElement().asString().contains("3 days old");
  }

  @Test
  void idleClusterHasNoLagButItsDeadArchiverWarnsUntilRetired() throws InterruptedException {
    for (int i = 0; i < 5; i++) {
      backups.archived(ObservationFixture.COMMITTED, Range.UNKNOWN);
      assertThat(warningsAfter(MINUTE)).isEmpty();
    }
    assertThat(warningsAfter(MINUTE)).containsExactly("the archiver has not reported for 2 min");
    assertThat(monitor.get().archiveLag()).isZero();

    backups.archived(0, Range.UNKNOWN);
    assertThat(warningsAfter(100 * HOUR)).isEmpty();
    assertThat(monitor.get().archiveLag()).isNull();
  }

  @Test
  void lagIsTheAgeOfTheArchivesEndEvenIfTheArchiverReports() throws InterruptedException {
    long first = write();
    assertThat(warningsAfter(HOUR)).isEmpty();
    long second = write();
    assertThat(warningsAfter(MINUTE)).isEmpty();
    write();

    backups.archived(first, Range.UNKNOWN);
    assertThat(warningsAfter(0)).isEmpty();
    assertThat(warningsAfter(1_000)).containsExactly("the archive is 61 s behind");

    backups.archived(second, Range.UNKNOWN);
    assertThat(warningsAfter(0)).isEmpty();
    assertThat(monitor.get().archiveLag()).hasSeconds(1);
  }

  /** Reports an archive that is up to date, and its copy. */
  private void report(long copyId, long copyIndex) {
    reportWithoutCopy();
    backups.copied(copyId, copyIndex);
  }

  private void reportWithoutCopy() {
    backups.archived(cluster.node(1).committed, Range.UNKNOWN);
  }

  /** Returns the index at which the copy has been stuck for two minutes. */
  private long failingCopy() throws InterruptedException {
    long stuck = write();
    warningsAfter(0);
    report(COPY, stuck);
    assertThat(warningsAfter(0)).isEmpty();
    assertThat(monitor.get().copyLag()).isZero();
    write();
    warningsAfter(2 * MINUTE);
    report(COPY, stuck);
    assertThat(warningsAfter(0)).containsExactly("the off-site copy is 2 min behind");
    return stuck;
  }

  @Test
  void copyThatFallsBehindWarnsAlsoAfterARestartOfTheArchiver() throws InterruptedException {
    long stuck = failingCopy();

    report(COPY, 0);
    assertThat(warningsAfter(0))
        .containsExactly("the off-site copy has not been confirmed for 2 min");

    report(COPY, stuck + 1);
    assertThat(warningsAfter(0)).isEmpty();
  }

  @Test
  void copyThatNeverReachesItsBucketWarns() throws InterruptedException {
    report(COPY, 0);
    now += 2 * MINUTE;
    report(COPY, 0);

    assertThat(warningsAfter(0)).singleElement().asString().contains("off-site copy");
  }

  @Test
  void copyThatLosesItsEndIsAsFarBehindAsItsOldestMissingWrite() throws InterruptedException {
    long old = write();
    warningsAfter(0);
    long last = write();
    warningsAfter(HOUR);
    report(COPY, last);
    assertThat(warningsAfter(0)).isEmpty();

    report(COPY, old);

    assertThat(warningsAfter(0)).containsExactly("the off-site copy is 60 min behind");
  }

  @Test
  void indexOfACopyExpiresWithoutReports() throws InterruptedException {
    report(COPY, ObservationFixture.COMMITTED);
    warningsAfter(BackupCopies.VALIDITY.toMillis());
    assertThat(monitor.get().copyLag()).isZero();

    warningsAfter(1);

    assertThat(monitor.get().copyLag()).isPositive();
    assertThat(monitor.get().backups().copy()).extracting(Copy::index).isEqualTo(0L);
  }

  @Test
  void failingCopyWarnsWhileItsArchiverIsDownOrRunsWithoutItUntilRetired(@TempDir Path directory)
      throws InterruptedException {
    failingCopy();
    assertThat(warningsAfter(HOUR)).hasSize(2).last().asString().contains("off-site copy");

    restart(directory);
    warningsAfter(500 * HOUR);
    reportWithoutCopy();
    assertThat(warningsAfter(0)).singleElement().asString().contains("off-site copy");

    BackupStatus ofAnAbsentMember = backups.status();
    backups.archived(0, Range.UNKNOWN);
    reportWithoutCopy();
    backups.merge(ofAnAbsentMember);
    assertThat(warningsAfter(0)).isEmpty();
    assertThat(monitor.get().copyLag()).isNull();
  }

  @Test
  void copyOfASecondArchiverDoesNotHideAFailingOne() throws InterruptedException {
    long stuck = failingCopy();
    BackupTracker peer = new BackupTracker(() -> now + 500);

    for (int second = 0; second < 200; second++) {
      report(COPY, stuck);
      peer.sample(stuck + 1);
      peer.archived(stuck + 1, Range.UNKNOWN);
      peer.copied(OTHER_COPY, stuck + 1);
      backups.merge(peer.status());
      assertThat(warningsAfter(1_000)).singleElement().asString().contains("off-site copy");
    }
  }

  @Test
  void failingCopyWarnsWhileOnlyAnotherIsReportedUntilItRecovers() throws InterruptedException {
    long stuck = failingCopy();
    warningsAfter(HOUR);

    report(OTHER_COPY, stuck + 1);
    assertThat(warningsAfter(0)).singleElement().asString().contains("off-site copy");

    report(COPY, stuck + 1);
    assertThat(warningsAfter(0)).isEmpty();
  }

  @Test
  void abandonedCopyWarnsUntilItIsRetiredAndRestartsChangeNeither(@TempDir Path directory)
      throws InterruptedException {
    long stuck = failingCopy();
    BackupStatus ofAnAbsentMember = backups.status();
    warningsAfter(HOUR);
    report(OTHER_COPY, stuck + 1);
    restart(directory);
    report(OTHER_COPY, stuck + 1);
    assertThat(warningsAfter(0)).singleElement().asString().contains("off-site copy");

    backups.archived(0, Range.UNKNOWN);
    restart(directory);
    backups.merge(ofAnAbsentMember);
    report(OTHER_COPY, stuck + 1);

    assertThat(warningsAfter(0)).isEmpty();
    assertThat(backups.status().copy()).extracting(Copy::id).isEqualTo(OTHER_COPY);
  }

  private void restart(Path directory) {
    new BackupStatusFile(directory, Assertions::fail).write(backups.status());
    backups.resume(new BackupStatusFile(directory, Assertions::fail).read(), unsaved -> {});
  }

  @Test
  void otherCopiesDoNotDisplaceAFailingOne() throws InterruptedException {
    long stuck = failingCopy();

    for (int i = 0; i < 2 * BackupCopies.MAX_COPIES; i++) {
      report(OTHER_COPY + i, stuck + 1);
    }

    assertThat(backups.status().copies().all()).hasSize(BackupCopies.MAX_COPIES);
    assertThat(warningsAfter(0)).singleElement().asString().contains("off-site copy");
  }

  @Test
  void retiredCopiesMakeRoomForNewOnes() throws InterruptedException {
    for (int id = 1; id <= BackupCopies.MAX_COPIES; id++) {
      report(id, 0);
      now += 2 * MINUTE;
      report(id, 0);
    }
    backups.archived(0, Range.UNKNOWN);

    failingCopy();

    assertThat(backups.status().copy()).extracting(Copy::id).isEqualTo(COPY);
  }

  @Test
  void copyThatWasUpToDateWarnsOnceItIsNoLongerReported() throws InterruptedException {
    report(COPY, ObservationFixture.COMMITTED);

    for (int second = 0; second < 100; second++) {
      reportWithoutCopy();
      warningsAfter(1_000);
    }

    assertThat(warningsAfter(0)).singleElement().asString().contains("has not been confirmed");
  }

  @Test
  void whatAnOlderMemberRepeatsDoesNotOutlastTheCopysRecovery() throws InterruptedException {
    long stuck = failingCopy();
    report(BackupCopies.UNNAMED, 0);
    warningsAfter(2 * MINUTE);
    report(BackupCopies.UNNAMED, 0);

    report(COPY, stuck + 1);
    assertThat(warningsAfter(0)).isEmpty();

    warningsAfter(2 * MINUTE);
    report(COPY, stuck + 1);
    assertThat(warningsAfter(0)).isEmpty();
    backups.archived(0, Range.UNKNOWN);
    reportWithoutCopy();
    assertThat(backups.status().copy()).as("once it is retired").isNull();
  }

  @Test
  void theCopiesThatAreFurthestBehindAreKept(@TempDir Path directory) {
    for (int id = 1; id <= 100; id++) {
      report(id, 0);
    }
    new BackupStatusFile(directory, Assertions::fail).write(backups.status());

    assertThat(new BackupStatusFile(directory, Assertions::fail).read().copies().all())
        .hasSize(BackupCopies.MAX_COPIES)
        .allMatch(copy -> copy.id() <= BackupCopies.MAX_COPIES);
  }

  @Test
  void samplesAreBoundedAndStillCoverOldIndexes() {
    long start = now;
    for (int i = 1; i <= 3 * BackupTracker.MAX_SAMPLES; i++) {
      now += 1_000;
      backups.sample(ObservationFixture.COMMITTED + i);
      assertThat(backups.sampleCount()).isLessThanOrEqualTo(BackupTracker.MAX_SAMPLES);
    }

    backups.archived(ObservationFixture.COMMITTED + 5_000, Range.UNKNOWN);

    assertThat(backups.status().archive().completeMillis())
        .isBetween(start + 4_000_000, start + 5_000_000);
  }

  @Test
  void retirementWinsOverAReportFromAFasterClock() {
    BackupTracker peer = new BackupTracker(() -> now + 30_000);
    peer.archived(7, Range.UNKNOWN);
    peer.setMaxAge(HOUR);
    backups.merge(peer.status());

    backups.archived(0, Range.UNKNOWN);
    backups.setMaxAge(0);
    backups.merge(peer.status());
    peer.merge(backups.status());

    assertThat(peer.status()).isEqualTo(backups.status());
    assertThat(peer.status().archive().index()).isZero();
    assertThat(peer.status().maxAge().millis()).isZero();
  }

  @Test
  void timeFromAWrongClockDoesNotHideADeadJob() throws InterruptedException {
    BackupTracker peer = new BackupTracker(() -> now + 9_000 * HOUR);
    peer.backupCompleted();
    backups.merge(peer.status());
    assertThat(backups.status()).isEqualTo(BackupStatus.NONE);

    backups.resume(peer.status(), status -> {});
    assertThat(warningsAfter(0)).isEmpty();
    assertThat(warningsAfter(27 * HOUR)).hasSize(1);
  }

  @Test
  void reportDuringACheckIsSavedBeforeItsWaiterRuns() throws InterruptedException {
    List<BackupStatus> saved = new ArrayList<>();
    List<Long> seen = new ArrayList<>();
    backups.resume(BackupStatus.NONE, saved::add);

    monitor.refresh(first -> {
      backups.backupCompleted();
      monitor.refresh(second -> seen.add(saved.getLast().lastBackupMillis()));
    });
    monitor.check();

    assertThat(seen).containsExactly(now);
  }
}
