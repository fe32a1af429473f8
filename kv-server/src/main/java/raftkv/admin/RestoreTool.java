package raftkv.admin;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import raftkv.admin.etcd.EtcdSnapshot;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.state.KvStateMachine;
import raftkv.state.auth.AuthState;
import raftkv.state.image.NewBeginning;
import raftkv.storage.DataDirectory;
import raftkv.storage.io.IoCause;
import raftkv.storage.wal.WalConfig;

/**
 * {@code restore FILE ...}: makes the data directory of one node of a new cluster, from a backup,
 * an etcd snapshot or the directory of a survivor (safety rule 5.10).
 */
public final class RestoreTool {
  private static final String NAME = "kv-server restore: ";

  private final PrintStream out;
  private final PrintStream err;
  private final Function<Path, Disk> disks;
  private final Progress progress;
  private final Consumer<Runnable> atExit;

  RestoreTool(
      PrintStream out,
      PrintStream err,
      Function<Path, Disk> disks,
      Progress progress,
      Consumer<Runnable> atExit) {
    this.atExit = atExit;
    this.disks = disks;
    this.progress = progress;
    this.out = out;
    this.err = err;
  }

  /** Runs the tool; an error is one sentence. */
  ExitCode run(List<String> arguments) {
    try {
      return run(RestoreRequest.parse(arguments));
    } catch (ToolArguments.Wrong wrong) {
      err.println(NAME + wrong.getMessage() + " (" + RestoreRequest.USAGE + ")");
      return ExitCode.USAGE;
    } catch (StorageFailure failure) {
      err.println(NAME + failure.getMessage());
      return failure.exitCode();
    } catch (IOException failure) {
      err.println(NAME + IoCause.of(failure));
      return ExitCode.UNAVAILABLE;
    } catch (OutOfMemoryError failure) {
      err.println(NAME + "the data does not fit in memory: raise KV_HEAP");
      return ExitCode.MEMORY;
    }
  }

  private ExitCode run(RestoreRequest request) throws IOException, ToolArguments.Wrong {
    RestoreTarget.check(request);
    try (RestoreSource source = RestoreSource.read(request, progress, this::note)) {
      progress.begin("checking values", 0);
      RestoreSelection selection = new RestoreSelection(source, this::note);
      Membership members = beginAnew(request, source, selection, this::note);
      try (RestoreTarget target = RestoreTarget.create(request, members.clusterId(), disks)) {
        atExit.accept(target::cancel);
        target.write(source, selection, progress);
      }
      KvStateMachine machine = source.machine();
      source.report().forEach(this::note);
      reportUsers(machine.auth(), members);
      out.println(
          "restored the state at index "
              + source.last().index()
              + (": " + machine.summary() + ", hash " + machine.hash())
              + ("; node " + request.self() + " of cluster " + members.clusterId())
              + (" goes on at index " + machine.appliedIndex()));
    }
    return ExitCode.CLEAN;
  }

  /**
   * Salvages a data directory into an empty one, as {@code restore --skip-damaged --uncommitted}
   * does for a cluster of one node. Needs no file system, so the simulator can call it.
   *
   * @param word as {@code --cluster}
   * @param wal the size of the new log's segments
   * @param withoutUsers as {@code --without-users}
   * @param notes takes the lines that the tool prints on standard error
   * @throws StorageFailure with the tool's exit code
   */
  public static void salvage(
      Disk from,
      Disk to,
      NodeId self,
      String word,
      WalConfig wal,
      boolean withoutUsers,
      Consumer<String> notes)
      throws IOException {
    RestoreRequest request =
        new RestoreRequest(
            Path.of(from.describe("")),
            new RestoreRequest.Flags(true, true, withoutUsers, false),
            self,
            new TreeSet<>(Set.of(self)),
            word,
            Path.of(to.describe("")),
            RestoreRequest.DEFAULT_GAP);
    if (DataDirectory.holdsData(to.list())) {
      throw new StorageFailure(ExitCode.USAGE, request.directory() + " is not empty");
    }
    Progress silent = new Progress(line -> {}, () -> 0);
    try (RestoreSource source =
        DirectorySource.read(from, request.source().toString(), true, true, silent, notes)) {
      RestoreSelection selection = new RestoreSelection(source, notes);
      Membership members = beginAnew(request, source, selection, notes);
      try (RestoreTarget target = new RestoreTarget(request, members.clusterId(), to, wal)) {
        target.write(source, selection, silent);
      }
      source.report().forEach(notes);
    }
  }

  /**
   * Gives the source's machine the new cluster's state, and returns its members. This precedes all
   * writing, so that running out of memory leaves no files.
   */
  private static Membership beginAnew(
      RestoreRequest request,
      RestoreSource source,
      RestoreSelection selection,
      Consumer<String> notes) {
    boolean withoutUsers = request.flags().withoutUsers();
    if (source.mayHaveLostAuthentication() && !withoutUsers) {
      throw new StorageFailure(
          ExitCode.DAMAGED,
          "authentication may have been enabled, but that part of the data is lost; to salvage the"
              + (" keys into a cluster that is open to all clients, add "
                  + EtcdSnapshot.WITHOUT_USERS));
    }
    NewBeginning beginning = source.beginning(selection);
    if (withoutUsers) {
      beginning.dropUsers();
      notes.accept("warning: without users, every client can read and write all keys");
    }
    selection.printSummary();
    Membership members =
        RestoredIdentities.of(source.last(), selection.fingerprint(source.hash()), request);
    source.machine().release();
    source.machine().restore(beginning.at(source.last().index() + request.indexGap(), members));
    return members;
  }

  private void reportUsers(AuthState auth, Membership members) {
    if (auth.revision() != 0) {
      note(
          ("users: " + auth.users().size() + ", roles: " + auth.roles().size())
              + (", authentication: " + (auth.isEnabled() ? "enabled" : "disabled")));
    }
    if (auth.isEnabled() && members.members().size() > 1) {
      note(
          "start every member with --cluster-secret-file, or with certificates created by 'kv-server cert'");
    }
  }

  private void note(String line) {
    err.println(NAME + line);
  }
}
