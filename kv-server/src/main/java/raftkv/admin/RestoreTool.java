package raftkv.admin;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import raftkv.ports.ExitCode;
import raftkv.ports.StorageFailure;
import raftkv.raft.HardState;
import raftkv.raft.LogPosition;
import raftkv.raft.Membership;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KvEntry;
import raftkv.storage.DataDirectory;
import raftkv.storage.FileDisk;
import raftkv.storage.IoCause;
import raftkv.storage.snapshot.BackupFile;
import raftkv.storage.wal.RestoredLog;

/**
 * {@code restore FILE ...}: makes the data directory of one node of a new cluster, from a backup or
 * from the directory of a survivor (safety rule 5.10).
 */
final class RestoreTool {
  private static final int LISTED_KEYS = 20;
  private static final String NAME = "kv-server restore: ";

  private final PrintStream out;
  private final PrintStream err;

  RestoreTool(PrintStream out, PrintStream err) {
    this.out = out;
    this.err = err;
  }

  /** Runs the tool; an error is one sentence. */
  ExitCode run(List<String> arguments) {
    try {
      return run(RestoreRequest.parse(arguments));
    } catch (RestoreRequest.Wrong wrong) {
      err.println(NAME + wrong.getMessage() + " (" + RestoreRequest.USAGE + ")");
      return ExitCode.USAGE;
    } catch (StorageFailure failure) {
      err.println(NAME + failure.getMessage());
      return failure.exitCode();
    } catch (IOException failure) {
      err.println(NAME + IoCause.of(failure));
      return ExitCode.UNAVAILABLE;
    } catch (OutOfMemoryError failure) {
      err.println(NAME + "the data does not fit into memory: raise KV_HEAP");
      return ExitCode.MEMORY;
    }
  }

  private ExitCode run(RestoreRequest request) throws IOException, RestoreRequest.Wrong {
    refuseUnlessEmpty(request.directory());
    RestoreSource source =
        RestoreSource.read(
            request.source(), request.uncommitted(), line -> err.println(NAME + line));
    KvStateMachine machine = source.machine();
    Membership members = RestoredIdentities.of(source.last(), machine.hash(), request);
    reportLeasedKeys(machine);
    machine.beginAnew(source.last().index() + request.indexGap(), members);
    write(request, machine, new LogPosition(machine.appliedIndex(), source.last().term()));
    out.println(
        "restored the state at index "
            + source.last().index()
            + (": " + machine.summary() + ", hash " + machine.hash())
            + ("; node " + request.self() + " of cluster " + members.clusterId())
            + (" goes on at index " + machine.appliedIndex()));
    return ExitCode.CLEAN;
  }

  private void reportLeasedKeys(KvStateMachine machine) {
    List<KvEntry> leased = new ArrayList<>();
    machine
        .now()
        .scan(
            entry -> {
              if (entry.lease() != KvEntry.NO_LEASE) {
                leased.add(entry);
              }
              return true;
            });
    if (leased.isEmpty()) {
      return;
    }
    err.println(
        NAME
            + "warning: keys with a lease or TTL are not restored; dropping "
            + leased.size()
            + ":");
    leased.stream()
        .limit(LISTED_KEYS)
        .forEach(entry -> err.println("  " + Printer.printable(entry.keyText())));
    if (leased.size() > LISTED_KEYS) {
      err.println("  and " + (leased.size() - LISTED_KEYS) + " more");
    }
  }

  private static void refuseUnlessEmpty(Path directory) throws IOException, RestoreRequest.Wrong {
    if (!Files.exists(directory)) {
      return;
    }
    if (!Files.isDirectory(directory)) {
      throw new RestoreRequest.Wrong("--data-dir " + directory + " is not a directory");
    }
    try (Stream<Path> files = Files.list(directory)) {
      if (files.anyMatch(file -> !file.endsWith("lost+found"))) {
        throw new RestoreRequest.Wrong("--data-dir " + directory + " is not empty");
      }
    }
  }

  /** Writes the identity last: a start refuses a directory that is not complete. */
  private static void write(RestoreRequest request, KvStateMachine machine, LogPosition last)
      throws IOException {
    Membership members = machine.captureState().membership();
    FileDisk disk = FileDisk.open(request.directory());
    Files.setPosixFilePermissions(
        request.directory(), PosixFilePermissions.fromString("rwx------"));
    try (DataDirectory directory = DataDirectory.claim(disk, request.self(), members.clusterId())) {
      BackupFile.write(disk, machine.captureState(), last.term(), machine::checker);
      Membership.Named self = members.named(request.self());
      if (self == null) {
        throw new IllegalStateException("a restored node is a member");
      }
      RestoredLog.write(
          directory, new HardState(last.term(), null, self.incarnation(), false), last);
      directory.complete();
    }
  }
}
