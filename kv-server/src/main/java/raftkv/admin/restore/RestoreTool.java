package raftkv.admin.restore;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.admin.etcd.EtcdSnapshot;
import raftkv.admin.restore.Replacement.Result;
import raftkv.bucket.BucketUrl;
import raftkv.command.Invocation;
import raftkv.command.Progress;
import raftkv.command.UsageException;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.monitoring.health.BackupStatus;
import raftkv.monitoring.health.BackupStatusFile;
import raftkv.ports.Disk;
import raftkv.ports.StateHash;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.state.KvStateMachine;
import raftkv.state.auth.AuthState;
import raftkv.state.image.NewBeginning;

/**
 * {@code restore FILE ...}: makes the data directory of one node of a new cluster, from a backup,
 * an archive, an etcd snapshot or the directory of a survivor (safety rule 5.10).
 */
final class RestoreTool {
  private final Invocation call;
  private final Function<Path, Disk> disks;
  private final Progress progress;
  private final Downloads downloads;
  private final long nowMillis;

  RestoreTool(Invocation call, Downloads downloads) {
    this.call = call;
    this.disks = call.surroundings().disks();
    this.progress = call.progress();
    this.downloads = downloads;
    this.nowMillis = call.nowMillis();
  }

  ExitCode run(RestoreRequest.Options options) throws IOException {
    Result result =
        options.isStaged()
            ? replace(options)
            : restore(RestoreRequest.of(options, nowMillis), options, null);
    Origin origin = result.origin();
    if (origin != null) {
      call.note(origin.lastWrite().describe(nowMillis));
    }
    call.out().println(result.text());
    return ExitCode.CLEAN;
  }

  private Result replace(RestoreRequest.Options options) throws IOException {
    RestoreRequest request = options.join ? null : RestoreRequest.of(options, nowMillis);
    List<String> command =
        call.arguments().stream().filter(w -> !w.equals(RestoreRequest.AGAIN)).toList();
    NodeId self = options.self();
    Path directory = Path.of(options.directory);
    try (Replacement replacement =
        new Replacement(directory, disks.apply(directory), self, nowMillis, call::note)) {
      replacement.recover();
      Result earlier = replacement.earlierResult(command);
      boolean isRepetition = earlier != null && !replacement.hasNodeRun();
      // Success would be wrong too: months later, the same words mean newer data.
      UsageException.check(
          earlier == null || isRepetition || options.again,
          "this command has already succeeded, and the node has run since. If this is a new"
              + (" restore, add " + RestoreRequest.AGAIN + "; otherwise, just start the node"));
      Result repeated = isRepetition ? earlier : null;
      Result result;
      if (request == null) {
        result =
            new Result(
                "node " + self + " is empty, and joins the restored node when it starts", null, 0);
      } else if (repeated != null && hasReplacedSource(options, directory)) {
        result = repeated;
      } else {
        UsageException.check(
            options.replace || isRepetition || !replacement.hasOldFiles(),
            directory + " is not empty: to set its data aside, add " + RestoreRequest.REPLACE);
        result = restore(request.into(replacement.stage()), options, repeated);
      }
      if (result.equals(repeated)) {
        call.note("this command has already succeeded, and changes nothing");
      } else {
        replacement.commit(command, result);
      }
      return result;
    }
  }

  /** Whether the source was the data directory, or a file that has been moved aside with it. */
  private static boolean hasReplacedSource(RestoreRequest.Options options, Path directory)
      throws IOException {
    String word = options.sources.get(0);
    if (BucketUrl.isUrl(word)) {
      return false;
    }
    Path existing = Path.of(word).toAbsolutePath();
    while (!Files.exists(existing) && existing.getParent() != null) {
      existing = existing.getParent();
    }
    return Files.isSameFile(existing, directory);
  }

  /** The new cluster must then warn until an archiver follows it. */
  private boolean wasArchived(RestoreSource source, RestoreRequest request) {
    return source instanceof ArchiveSource
        || (source instanceof DirectorySource
            && new BackupStatusFile(request.source(), call::note).read().archive().index() != 0);
  }

  /**
   * Reads the source, and writes the directory unless that would change nothing.
   *
   * @param repeated the result of the same command, on which no node has run; else null
   */
  private Result restore(
      RestoreRequest typed, RestoreRequest.Options options, @Nullable Result repeated)
      throws IOException {
    RestoreTarget.check(typed);
    RestoreRequest found = typed.reading(resolve(typed, options));
    try (downloads;
        RestoreSource source = RestoreSource.read(found, progress, call::note)) {
      Origin origin = Origin.of(source, found.source());
      UsedIndexes used = new UsedIndexes(found, source, downloads.copy());
      if (repeated != null && isCurrent(repeated, origin, used, options)) {
        return repeated;
      }
      String text = write(found, source, used, options);
      return new Result(text, origin, source.machine().appliedIndex());
    }
  }

  /** What can be refused without the data is refused before it is downloaded. */
  private Downloads.Input resolve(RestoreRequest typed, RestoreRequest.Options options) {
    String word = options.sources.get(0);
    if (BucketUrl.isUrl(word)) {
      typed.flags().rejectEtcdFlags();
      typed.flags().rejectDirectoryFlags();
    }
    Consumer<Downloads.Copy> check =
        options.gap == null ? UsedIndexes::requireWritable : copy -> {};
    return downloads.resolve(word, typed.archive(), typed.defaultScratch(), check);
  }

  /** Whether the earlier result of this command can stay. Throws if it must not be replaced. */
  private boolean isCurrent(
      Result earlier, Origin now, UsedIndexes used, RestoreRequest.Options options)
      throws IOException {
    Origin then = earlier.origin();
    boolean isSame = then != null && now.hasSameData(then);
    if (isSame && !used.isOvertaken(earlier.firstIndex())) {
      return true;
    }
    if (then != null && now.endsBefore(then)) {
      throw new UsageException(
          ("the source now ends at index " + now.endIndex() + ", but ended at " + then.endIndex())
              + " when this command restored it. To keep the newer data, just start the node. To"
              + (" take the older data, delete " + Path.of(options.directory, Replacement.RECEIPT))
              + (" and restore with " + RestoreRequest.REPLACE));
    }
    String change =
        isSame
            ? "a later restore has taken higher indexes"
            : "the source " + (then == null ? "may have" : "has") + " changed";
    UsageException.check(
        !options.hasSeveralMembers(),
        (change + " since this command succeeded, and all members must have the same data. To")
            + (" start over, restore all members with another --cluster and "
                + RestoreRequest.REPLACE)
            + "; otherwise, just start the node");
    call.note(change + " since this command succeeded: replacing its result");
    return false;
  }

  /** Returns the result. */
  private String write(
      RestoreRequest found, RestoreSource source, UsedIndexes used, RestoreRequest.Options options)
      throws IOException {
    boolean followsClock = options.gap == null && found.members().size() == 1;
    RestoreRequest request = used.withSafeGap(nowMillis, followsClock, call::note);
    progress.begin("checking values", 0);
    RestoreSelection selection =
        new RestoreSelection(source, request.flags().keepLeases(), call::note);
    Membership members = beginAnew(request, source, selection, call::note);
    KvStateMachine machine = source.machine();
    String result =
        ("restored the state at index " + source.last().index())
            + (": " + machine.summary() + ", hash " + machine.hash())
            + ("; node " + request.self() + " of cluster " + members.clusterId())
            + (" goes on at index " + machine.appliedIndex());
    String record = Instant.ofEpochMilli(nowMillis) + " " + options.sources.get(0) + ": " + result;
    used.record(machine.appliedIndex(), record, options.gap != null, call::note);
    try (RestoreTarget target = RestoreTarget.create(request, members.clusterId(), disks)) {
      call.atExit().accept(target::cancel);
      target.write(source, selection, progress);
    }
    if (wasArchived(source, request)) {
      new BackupStatusFile(request.directory(), call::note)
          .write(BackupStatus.restored(source.endIndex(), nowMillis));
    } else if (source instanceof BackupSource) {
      // The cluster then warns if the backup job is not pointed at it.
      new BackupStatusFile(request.directory(), call::note).write(BackupStatus.backedUp(nowMillis));
    }
    source.report().forEach(call::note);
    reportSharedOptions(source, request, found);
    reportUsers(machine.auth(), members);
    call.note(
        "new client ids need a session_start until you run 'kv-cli forget-client-ids'; do that once"
            + " no program will retry a write from before");
    return result;
  }

  /**
   * Gives the source's machine the new cluster's state, and returns its members. This precedes all
   * writing, so that running out of memory leaves no files.
   */
  static Membership beginAnew(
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
      beginning.replaceUsers(AuthState.NONE);
      notes.accept("warning: without users, every client can read and write all keys");
    }
    selection.printSummary();
    StateHash contents = selection.fingerprint(source.hash());
    Membership members =
        RestoredIdentities.of(source.last(), source.endIndex(), contents, selection, request);
    source.machine().release();
    source.machine().restore(beginning.at(source.endIndex() + request.indexGap(), members));
    return members;
  }

  /** The other members' copies of the source may be longer, or lack its records. */
  private void reportSharedOptions(
      RestoreSource source, RestoreRequest request, RestoreRequest typed) {
    List<String> words = new ArrayList<>(source.pointOptions());
    if (request.indexGap() != typed.indexGap()) {
      words.add(RestoreRequest.INDEX_GAP + " " + request.indexGap());
    }
    if (request.members().size() > 1 && !words.isEmpty()) {
      call.note("restore the other members with " + String.join(" ", words));
    }
  }

  private void reportUsers(AuthState auth, Membership members) {
    if (auth.revision() != 0) {
      call.note(
          ("users: " + auth.users().size() + ", roles: " + auth.roles().size())
              + (", authentication: " + (auth.isEnabled() ? "enabled" : "disabled")));
    }
    if (auth.isEnabled() && members.members().size() > 1) {
      call.note(
          "start every member with --cluster-secret-file, or with certificates created by 'kv-server cert'");
    }
  }
}
