package raftkv.admin.inspect;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import raftkv.admin.restore.ArchiveOptions;
import raftkv.admin.restore.ArchiveReader;
import raftkv.admin.restore.BackupSource;
import raftkv.admin.restore.Downloads;
import raftkv.admin.restore.EntryDescription;
import raftkv.admin.restore.LogEnd;
import raftkv.admin.restore.Replay;
import raftkv.admin.restore.RestoreDrill;
import raftkv.admin.restore.RestorePoint;
import raftkv.archive.Archive;
import raftkv.archive.Mark;
import raftkv.archive.Problem;
import raftkv.boot.DirectoryRecovery;
import raftkv.command.Invocation;
import raftkv.command.Progress;
import raftkv.command.UsageException;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.Fence;
import raftkv.ports.LogFragments;
import raftkv.ports.SnapshotFile;
import raftkv.raft.DurableState;
import raftkv.raft.EntryKind;
import raftkv.raft.HardState;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.Membership;
import raftkv.state.KvStateMachine;
import raftkv.state.image.KvStateReader;
import raftkv.storage.DataDirectory;
import raftkv.storage.DumpLine;
import raftkv.storage.FileFenceStore;
import raftkv.storage.ForkMarker;
import raftkv.storage.MembershipDump;
import raftkv.storage.OverlayDisk;
import raftkv.storage.snapshot.SnapshotDump;
import raftkv.storage.wal.WalConfig;
import raftkv.units.Durations;

/**
 * {@code verify DIR}: runs a start in the directory, without changing anything, and prints the
 * result. Reads every snapshot completely, applies the entries that are known to be committed, and
 * checks every value that the state or a checkpoint refers to.
 *
 * <p>{@code verify FILE}: checks a backup as {@code restore} does, without keeping its keys in
 * memory.
 *
 * <p>{@code verify ARCHIVE}: checks every checksum and the sequence of the files, and prints the
 * restorable ranges. Of a bucket, it checks the sequence and the newest chain.
 *
 * @param drill what {@code --replay} adds for an archive; null without that option
 * @param inputs one path, or the clusters in a bucket, with the highest indexes last
 * @param oldestWrite {@code --max-age}: the newest write must not be before this; null if unset.
 *     With it, there is only one input
 */
public record VerifyTool(
    List<Downloads.Input> inputs, @Nullable RestoreDrill drill, @Nullable Instant oldestWrite) {
  static final String LOG = "segment-*";

  /** The arguments, as typed. */
  @Command(
      name = "verify",
      header = "Checks a data directory, a backup, an archive, or its copy at an s3:// URL.%n",
      customSynopsis = "  kv-server verify [OPTION...] DIR|FILE|URL")
  public static final class Options extends Inspection {
    @Option(
        names = "--replay",
        description =
            "For an archive, also replay its newest base and log as a restore would, and compare"
                + " the state hashes.")
    boolean replay;

    @Option(
        names = "--max-age",
        paramLabel = "DURATION",
        description = "For an archive, fail if its newest write is older than this, such as 1h.")
    @Nullable String maxAge;

    @Option(
        names = ArchiveOptions.CLUSTER,
        paramLabel = "ID",
        description = "Of an archive with several clusters, check only this one.")
    @Nullable String cluster;

    @Option(
        names = ArchiveOptions.SCRATCH,
        paramLabel = "DIR",
        description = "Where to keep downloads, and the large values of a replay.")
    Path scratch = ArchiveOptions.temporary();

    @Override
    void inspect(String path, Printer printer, Invocation call) throws IOException {
      Instant oldestWrite = null;
      if (maxAge != null) {
        Duration age =
            Durations.parse(
                maxAge, Durations.MAX_DAYS, why -> new UsageException("--max-age: " + why));
        oldestWrite = Instant.ofEpochMilli(call.nowMillis()).minus(age);
      }
      ArchiveOptions archive = new ArchiveOptions(null, 0, scratch, cluster, null);
      RestoreDrill drill = replay ? new RestoreDrill(scratch) : null;
      String option = archiveOption(drill, oldestWrite);
      try (Downloads downloads = new Downloads(call)) {
        List<Downloads.Input> inputs =
            downloads.resolveAll(path, archive, oldestWrite != null, option);
        Downloads.Input first = inputs.get(0);
        rejectForeign(first.path(), call.progress());
        if (!first.options().isArchive(first.path())) {
          first.options().rejectPoints(first.path());
        }
        new VerifyTool(inputs, drill, oldestWrite).run(printer, call.progress());
      }
    }
  }

  /** The option that needs an archive; null if none is given. */
  private static @Nullable String archiveOption(
      @Nullable RestoreDrill drill, @Nullable Instant oldestWrite) {
    return drill != null ? "--replay" : oldestWrite != null ? "--max-age" : null;
  }

  private void run(Printer printer, Progress progress) throws IOException {
    String option = archiveOption(drill, oldestWrite);
    for (Downloads.Input input : inputs) {
      Path path = input.path();
      if (input.options().isArchive(path)) {
        archive(input, printer, progress);
      } else if (inputs.size() == 1 && option != null) {
        throw ArchiveOptions.needsArchive(option, progress.nameOf(path));
      } else if (Files.isDirectory(path)) {
        directory(path, printer, progress);
      } else {
        backup(path, printer, progress);
      }
    }
    printer.accept(
        DumpLine.of("result", ".", 0)
            .with("faults", printer.faults())
            .with("what", printer.faults() == 0 ? "intact" : "not intact, see above"));
  }

  private void archive(Downloads.Input input, Printer printer, Progress progress)
      throws IOException {
    // A drill runs every night, so it leaves a bucket's older chains where they are.
    boolean isDrill = input.options().remote() != null && archiveOption(drill, oldestWrite) != null;
    ArchiveReader.Query<List<Archive.Range>> ranges =
        isDrill ? Archive::rangesWithRecentMarks : Archive::ranges;
    Archive all = check(input, ranges, progress);
    List<String> ids = clustersToCheck(all, input.options());
    if (ids.size() == 1 && !ids.get(0).equals(all.clusterId())) {
      all = all.of(ids.get(0));
    }
    Set<Problem> printed = new HashSet<>();
    if (ids.size() < 2) {
      cluster(all, ranges, printed, printer);
    } else {
      for (String id : ids) {
        cluster(all.of(id), ranges, printed, printer);
      }
      warn(
          printer,
          ".",
          "several clusters have files here: a restore needs " + ArchiveOptions.CLUSTER);
    }
    for (String id : ids) {
      replay(input, id, printer, progress);
    }
    if (oldestWrite != null) {
      checkAge(all, oldestWrite, printer);
    }
  }

  /** An age is that of one cluster: a rehearsal's writes must not hide a dead archiver. */
  private List<String> clustersToCheck(Archive all, ArchiveOptions options) {
    List<String> ids = options.remote() == null ? all.clusterIds() : List.of(all.clusterId());
    String chosen = options.cluster();
    if (chosen == null ? oldestWrite != null && ids.size() > 1 : !ids.contains(chosen)) {
      throw new StorageFailure(
          ExitCode.USAGE,
          (chosen == null ? "--max-age checks one cluster" : "there is no cluster " + chosen)
              + (": give " + ArchiveOptions.CLUSTER + " one of " + String.join(", ", ids)));
    }
    return chosen == null ? ids : List.of(chosen);
  }

  private static Archive check(
      Downloads.Input input, ArchiveReader.Query<?> ranges, Progress progress) throws IOException {
    if (input.options().remote() == null) {
      progress.begin("checking the archive", Archive.sizeBytes(input.path()));
      return Archive.verify(input.path(), progress::advance);
    }
    ArchiveReader reader = new ArchiveReader(input.path(), input.options(), progress);
    reader.checkUpTo(reader.archive().highestIndex());
    reader.ask(ranges);
    return reader.archive();
  }

  /** Nothing in an archive marks its end, so only the time shows that its newest files are lost. */
  private static void checkAge(Archive archive, Instant oldestWrite, Printer printer)
      throws IOException {
    Mark last = archive.lastMark();
    if (last == null || last.timeMillis() < oldestWrite.toEpochMilli()) {
      fault(
          printer,
          ExitCode.DAMAGED,
          ".",
          (last == null
                  ? "no write with a time follows the base"
                  : "the newest write is from " + RestorePoint.timeOf(last) + " or earlier")
              + (", but --max-age needs one since " + oldestWrite.truncatedTo(ChronoUnit.SECONDS))
              + ": the archiver has stopped, or the newest files are missing");
    }
  }

  private void replay(Downloads.Input input, String cluster, Printer printer, Progress progress)
      throws IOException {
    try {
      if (drill != null) {
        printer.accept(drill.run(input, cluster, progress));
      }
    } catch (StorageFailure failure) {
      // The drill has no options that could be wrong.
      ExitCode code = failure.exitCode() == ExitCode.USAGE ? ExitCode.DAMAGED : failure.exitCode();
      fault(printer, code, ".", String.valueOf(failure.getMessage()));
    }
  }

  /** A file that cannot be read is among the problems of every cluster, and is printed once. */
  private static void cluster(
      Archive archive,
      ArchiveReader.Query<List<Archive.Range>> ranges,
      Set<Problem> printed,
      Printer printer)
      throws IOException {
    printer.accept(
        DumpLine.of("archive", ".", 0)
            .with("cluster", archive.clusterId())
            .with("bases", archive.chains().size())
            .with("segments", archive.log().size())
            .with("end", archive.highestIndex()));
    for (Problem problem : archive.problems()) {
      if (!printed.add(problem)) {
        continue;
      }
      if (problem.kind() == Problem.Kind.NOTE) {
        warn(printer, ".", problem.message());
      } else {
        fault(printer, RestorePoint.exitCode(problem), ".", problem.message());
      }
    }
    for (Archive.Range range : ranges.ask(archive)) {
      DumpLine line =
          DumpLine.of("restorable", ".", 0)
              .with("firstIndex", range.firstIndex())
              .with("lastIndex", range.lastIndex());
      Mark first = range.firstMark();
      Mark last = range.lastMark();
      line = first == null ? line : line.with("firstTime", RestorePoint.timeOf(first));
      printer.accept(last == null ? line : line.with("lastTime", RestorePoint.timeOf(last)));
    }
  }

  private static void backup(Path path, Printer printer, Progress progress) throws IOException {
    String name = String.valueOf(path.getFileName());
    LongAdder keys = new LongAdder();
    try {
      SnapshotFile file =
          BackupSource.verify(path, progress, KvStateReader.reporting(entry -> keys.increment()))
              .file();
      printer.accept(
          DumpLine.of("backup", name, 0)
              .with("index", file.meta().lastIncluded().index())
              .with("keys", keys.sum())
              .with("bytes", Files.size(path))
              .with("hash", file.hash().toString())
              .with("cluster", file.meta().membership().clusterId().toString()));
    } catch (StorageFailure failure) {
      if (failure.exitCode() != ExitCode.DAMAGED && failure.exitCode() != ExitCode.NEWER_FORMAT) {
        throw failure;
      }
      fault(printer, failure.exitCode(), name, String.valueOf(failure.getMessage()));
    }
  }

  private static void directory(Path path, Printer printer, Progress progress) throws IOException {
    Disk files = progress.reading(path);
    DataDirectory.Owner owner = DirectoryIdentity.read(path, files, printer).owner();
    List<String> snapshots = SnapshotDump.names(files);
    List<String> checkpoints = new ArrayList<>();
    for (String name : snapshots) {
      progress.begin("verifying " + name, 0);
      snapshot(
          files,
          name,
          printer.andThen(line -> {
            if (line.kind().equals(SnapshotDump.MANIFEST)) {
              checkpoints.add(name);
            }
          }));
    }
    boolean opens =
        owner != null && contents(new OverlayDisk(files), owner, checkpoints, printer, progress);
    printer.accept(DumpLine.of("start", ".", 0).with("opens", opens));
    if (printer.faults() > 0 && !snapshots.equals(SnapshotDump.names(files))) {
      warn(printer, ".", "a running node has replaced files: stop it and verify again");
    }
  }

  /** Verifies a snapshot; does not print its chunks and members. */
  private static void snapshot(Disk files, String name, Consumer<DumpLine> printer)
      throws IOException {
    SnapshotDump.dump(
        files,
        name,
        KvStateMachine.empty().checker(),
        line -> {
          boolean part = line.kind().equals("chunk") || MembershipDump.KINDS.contains(line.kind());
          if (!part && !line.kind().equals("footer")) {
            printer.accept(line);
          }
        });
  }

  /** Returns whether a node opens the directory without help from a peer. */
  private static boolean contents(
      Disk disk,
      DataDirectory.Owner owner,
      List<String> checkpoints,
      Printer printer,
      Progress progress)
      throws IOException {
    try (DataDirectory opened =
        DataDirectory.open(disk, owner.node(), line -> warn(printer, "identity", line))) {
      progress.begin("loading the index", 0);
      KvStateMachine machine = KvStateMachine.empty();
      DirectoryRecovery contents =
          DirectoryRecovery.read(
              opened,
              WalConfig.DEFAULT,
              machine,
              line -> warn(printer, "snapshot-*", line),
              line -> warn(printer, LOG, line));
      progress.begin("replaying the log", 0);
      boolean started =
          start(
              contents, new Replay(opened.values(), machine, contents.snapshot(), false), printer);
      checkValues(opened, started ? machine : null, checkpoints, printer, progress);
      fence(FileFenceStore.find(disk), printer);
      if (ForkMarker.exists(disk)) {
        warn(printer, ForkMarker.NAME, "the node has found a fork, and does not start");
      }
      return contents.opensAlone();
    } catch (StorageFailure failure) {
      fault(printer, failure.exitCode(), LOG, String.valueOf(failure.getMessage()));
      return false;
    }
  }

  private static void checkValues(
      DataDirectory opened,
      @Nullable KvStateMachine state,
      List<String> checkpoints,
      Printer printer,
      Progress progress)
      throws IOException {
    ValueCheck values = new ValueCheck(opened.values(), printer);
    if (state != null) {
      progress.begin("checking values", state.storedValueBytes());
      values.state(state);
    }
    for (String name : checkpoints) {
      if (opened.disk().exists(name)) {
        progress.begin("checking the values of " + name, 0);
        values.checkpoint(opened.disk(), name);
      }
    }
    values.printSummary();
  }

  /** Applies the committed entries. Returns whether that leaves a consistent state to check. */
  private static boolean start(DirectoryRecovery contents, Replay replay, Printer printer) {
    LogEnd end = LogEnd.of(contents);
    List<LogEntry> controlEntries;
    switch (contents) {
      case DirectoryRecovery.Damaged damaged -> {
        fault(printer, ExitCode.DAMAGED, LOG, String.valueOf(damaged.failure().getMessage()));
        if (!contents.opensAlone()) {
          return false;
        }
        LogFragments log = damaged.log().fragments();
        long entries = log.last().index() - log.base().index();
        log(log.base(), entries, log.commitIndex(), log.hardState(), end, printer);
        controlEntries = log.controlEntries();
      }
      case DirectoryRecovery.Intact intact -> {
        DurableState log = intact.durable();
        log(log.base(), log.entries().size(), log.commitIndex(), log.hardState(), end, printer);
        controlEntries = log.entries().controlEntries();
      }
    }
    try {
      replay.apply(contents, end.last().index() - end.uncommitted());
      state(replay.machine(), printer);
      pendingChanges(controlEntries, end.last().index(), replay, printer);
      return true;
    } catch (Replay.Blocked | IllegalStateException stopped) {
      fault(printer, ExitCode.DAMAGED, LOG, String.valueOf(stopped.getMessage()));
      return stopped instanceof Replay.Blocked;
    } catch (StorageFailure failure) {
      fault(printer, failure.exitCode(), LOG, String.valueOf(failure.getMessage()));
      return false;
    }
  }

  private static void log(
      LogPosition base,
      long entries,
      long commitIndex,
      HardState hardState,
      LogEnd end,
      Printer printer) {
    printer.accept(
        DumpLine.of("log", LOG, 0)
            .with("base", base.toString())
            .with("entries", entries)
            .with("commit", commitIndex)
            .with("term", hardState.term())
            .with("votedFor", String.valueOf(hardState.votedFor()))
            .with("incarnation", hardState.incarnation().toString())
            .with("admitted", hardState.admitted())
            .with("lastTerm", end.last().term())
            .with("lastIndex", end.last().index())
            .with("uncommitted", end.uncommitted()));
  }

  private static void state(KvStateMachine machine, Printer printer) {
    printer.accept(
        DumpLine.of("state", ".", 0)
            .with("applied", machine.appliedIndex())
            .with("keys", machine.keyCount())
            .with("sessions", machine.sessionCount())
            .with("hash", machine.hash().toString()));
    Membership committed = machine.membership();
    if (committed != null) {
      MembershipDump.of(committed, ".", 0).forEach(printer);
    }
  }

  /** A node acts on these entries although they may not be committed (safety rule 13.2). */
  private static void pendingChanges(
      List<LogEntry> controlEntries, long last, Replay replay, Printer printer) {
    for (LogEntry entry : controlEntries) {
      boolean isPending = entry.index() > replay.last().index() && entry.index() <= last;
      if (isPending && entry.kind() != EntryKind.NOOP) {
        printer.accept(
            DumpLine.of("pending", LOG, 0)
                .with("index", entry.index())
                .with("kind", entry.kind().toString())
                .with("says", EntryDescription.of(entry)));
      }
    }
  }

  private static void fence(@Nullable Fence fence, Printer printer) {
    if (fence != null) {
      printer.accept(
          DumpLine.of("fence", FileFenceStore.NAME, 0)
              .with("index", fence.index())
              .with("own", fence.own().toString())
              .with("majority", fence.majority().toString()));
    }
  }

  private static void warn(Printer printer, String file, String line) {
    printer.accept(DumpLine.of("warning", file, 0).with("what", line));
  }

  private static void fault(Printer printer, ExitCode code, String file, String what) {
    if (code == ExitCode.DAMAGED || code == ExitCode.NEWER_FORMAT) {
      String kind = code == ExitCode.DAMAGED ? DumpLine.DAMAGE : DumpLine.NEWER;
      printer.accept(DumpLine.of(kind, file, 0).with("what", what));
      return;
    }
    printer.fault(DumpLine.of("fault", file, 0).with("what", what), code);
  }
}
