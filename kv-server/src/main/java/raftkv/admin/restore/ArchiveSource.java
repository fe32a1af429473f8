package raftkv.admin.restore;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.admin.etcd.EtcdSnapshot;
import raftkv.archive.Archive;
import raftkv.archive.Chain;
import raftkv.command.Progress;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.FormatLevel;
import raftkv.ports.StateHash;
import raftkv.raft.LogPosition;
import raftkv.state.KvStateMachine;
import raftkv.state.auth.AuthState;
import raftkv.state.image.KvCapture;
import raftkv.state.image.NewBeginning;
import raftkv.state.model.KvEntry;
import raftkv.state.store.HashSum;
import raftkv.values.ValueHandle;

/**
 * An archive: the keys of a chosen index, with the users and roles of the archive's end, so that no
 * revoked password returns.
 */
final class ArchiveSource implements RestoreSource {
  private final RestorePoint point;
  private final ArchiveReplay replay;
  private final AuthState auth;
  private final List<String> report = new ArrayList<>();

  /** The target's state, if it is exported. The machine may be past the target. */
  private @Nullable KvCapture taken;

  private ArchiveSource(RestorePoint point, ArchiveReplay replay, AuthState auth) {
    this.point = point;
    this.replay = replay;
    this.auth = auth.withoutTokenKeys();
  }

  static ArchiveSource read(RestoreRequest request, Progress progress, Consumer<String> notes)
      throws IOException {
    boolean withUsers = !request.flags().withoutUsers();
    RestorePoint point =
        RestorePoint.choose(request.source(), request.archive(), withUsers, progress, notes);
    long highest = point.archive().highestIndex();
    Path scratch = request.archive().scratchOr(request.defaultScratch());
    ArchiveSource source = read(point, withUsers, scratch, progress, notes);
    if (point.end() < highest) {
      source.report.add(
          ("warning: ignored entries " + (point.end() + 1) + " to " + highest + " after ")
              + (ArchiveOptions.END + ", including any changes of users and roles"));
    }
    return source;
  }

  /** Replays the archive up to the point, with its large values in the scratch directory. */
  static ArchiveSource read(
      RestorePoint point,
      boolean withUsers,
      Path scratch,
      Progress progress,
      Consumer<String> notes)
      throws IOException {
    List<String> users = new ArrayList<>();
    if (withUsers) {
      UserChanges.describeGap(point, users::add);
    }
    ArchiveSource source = replay(point, withUsers, scratch, progress);
    point.report(source.replay, notes);
    if (withUsers) {
      UserChanges.describe(point, source.replay.targetAuth(), source.auth, source.report::add);
      source.report.addAll(users);
    }
    return source;
  }

  /** Another cluster in the directory may have been restored from this one, and needs a gap too. */
  @Override
  public long usedIndex() {
    Archive archive = point.archive();
    return archive.clusterIds().stream()
        .filter(id -> !id.equals(archive.clusterId()))
        .mapToLong(id -> archive.of(id).highestIndex() + RestoreRequest.DEFAULT_GAP - 1)
        .reduce(archive.highestIndex(), Math::max);
  }

  /** A target in an older chain needs two replays. Only one of their states is held at a time. */
  private static ArchiveSource replay(
      RestorePoint point, boolean withUsers, Path scratch, Progress progress) throws IOException {
    long target = point.target();
    long newest = withUsers ? point.newest() : target;
    Chain last = point.chainFor(newest);
    if (last.base().index() <= target) {
      ArchiveReplay both = ArchiveReplay.run(last, target, newest, scratch, progress);
      return new ArchiveSource(point, both, withUsers ? both.newestAuth() : AuthState.NONE);
    }
    AuthState auth = authAt(last, newest, scratch, progress);
    return new ArchiveSource(
        point, ArchiveReplay.run(point.chainFor(target), target, target, scratch, progress), auth);
  }

  private static AuthState authAt(Chain chain, long index, Path scratch, Progress progress)
      throws IOException {
    try (ArchiveReplay replay =
        ArchiveReplay.run(chain, ArchiveReplay.NO_TARGET, index, scratch, progress)) {
      return replay.newestAuth();
    }
  }

  @Override
  public KvStateMachine machine() {
    return replay.machine();
  }

  @Override
  public NewBeginning beginning(RestoreSelection selection) {
    KvCapture state = replay.takeState();
    int level = state.model() == null ? 1 : state.model().level();
    if (auth.revision() != 0 && !FormatLevel.of(level).hasUsers()) {
      throw new StorageFailure(
          ExitCode.USAGE,
          ("the state at index " + point.target() + " has format level " + level)
              + ", which cannot hold the users of the archive's end: choose a later index, or add "
              + EtcdSnapshot.WITHOUT_USERS);
    }
    machine().release();
    NewBeginning beginning = selection.beginningOf(state);
    beginning.replaceUsers(auth);
    return beginning;
  }

  @Override
  public KvCapture takeState() {
    taken = replay.takeState();
    machine().release();
    return taken;
  }

  @Override
  public AuthState auth() {
    return auth;
  }

  @Override
  public StateHash hash() {
    HashSum users = new HashSum();
    auth.addTo(users);
    return replay.targetHash().plus(users.value());
  }

  @Override
  public LastWrite lastWrite(Path source) throws IOException {
    return point.lastWrite(replay);
  }

  @Override
  public LogPosition last() {
    return replay.position();
  }

  @Override
  public long endIndex() {
    return point.end();
  }

  @Override
  public List<String> pointOptions() {
    return List.of(
        ArchiveOptions.UNTIL + " " + point.target(), ArchiveOptions.END + " " + point.end());
  }

  @Override
  public List<String> report() {
    return report;
  }

  @Override
  public boolean isLost(KvEntry entry) {
    return false;
  }

  @Override
  public void copyValues(BiConsumer<ValueHandle, byte[]> target, Progress progress) {
    progress.begin(
        "copying values", taken == null ? machine().storedValueBytes() : taken.currentValueBytes());
    (taken == null ? machine().now() : taken.entries())
        .scan(entry -> {
          ValueHandle handle = entry.handle();
          if (handle != null) {
            target.accept(handle, replay.valueOf(handle));
            progress.advance(handle.length());
          }
          return true;
        });
  }

  @Override
  public void close() {
    replay.close();
  }
}
