package raftkv.e2e.archive;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import raftkv.archive.Mark;
import raftkv.cli.backup.Members;
import raftkv.client.KvException;
import raftkv.client.session.CopyFailure;
import raftkv.proto.kv.v1.BackupResponse;
import raftkv.proto.kv.v1.FollowLogResponse;
import raftkv.proto.kv.v1.ReportBackupRequest;
import raftkv.proto.kv.v1.ResponseHeader;

/**
 * Three members that serve a site's cluster as {@code LogStreams} does, with clocks of their own.
 */
final class ModelMembers implements Members {
  static final int COUNT = 3;

  /** A member keeps this many entries, and the hashes of fewer. */
  static final int HISTORY = 40;

  private static final int HASHES = 4;

  /** The link carries this many entries a second. */
  private static final int LINK = 10;

  private static final long BASE_MILLIS = 2_000;

  private final Site site;
  private final long[] skewMillis = new long[COUNT];

  /** A member discards its marks when its clock is set. */
  private final long[] clockSetMillis = new long[COUNT];

  int down = -1;
  int followed;
  int baseRequests;

  /** The size that a base is said to have. */
  long announcedBytes;

  ReportBackupRequest lastReport = ReportBackupRequest.getDefaultInstance();

  ModelMembers(Site site) {
    this.site = site;
  }

  void setClock(int member, long skew) {
    skewMillis[member] = skew;
    clockSetMillis[member] = site.now;
  }

  @Override
  public List<String> endpoints() {
    return List.of("kv1", "kv2", "kv3");
  }

  @Override
  public Log followLog(int endpoint, long afterIndex) {
    followed = endpoint;
    return new Stream(endpoint, afterIndex == 0 ? site.cluster.lastIndex() : afterIndex);
  }

  /** The archiver goes on following the log during the transfer. */
  @Override
  public CompletableFuture<BackupResponse> base(
      int endpoint, Duration timeout, Consumer<BackupResponse> messages) {
    if (endpoint == down) {
      return CompletableFuture.failedFuture(refusal(CopyFailure.NOT_CONNECTED));
    }
    baseRequests++;
    byte[] file = site.cluster.backup();
    messages.accept(
        BackupResponse.newBuilder()
            .setHeader(header())
            .setIndex(site.cluster.lastIndex())
            .setSizeBytes(announcedBytes)
            .build());
    site.followFor(BASE_MILLIS);
    messages.accept(BackupResponse.newBuilder().setData(ByteString.copyFrom(file)).build());
    String sha256 = Hashing.sha256().hashBytes(file).toString();
    return CompletableFuture.completedFuture(BackupResponse.newBuilder().setSha256(sha256).build());
  }

  @Override
  public CompletableFuture<?> report(int endpoint, ReportBackupRequest report) {
    lastReport = report;
    site.status.onReport(report);
    return CompletableFuture.completedFuture(report);
  }

  @Override
  public CompletableFuture<Long> wallMillis(int endpoint) {
    return CompletableFuture.completedFuture(site.now + skewMillis[endpoint]);
  }

  private ResponseHeader header() {
    return ResponseHeader.newBuilder().setClusterId(site.cluster.id()).build();
  }

  /** Only the client may create these. */
  private static KvException refusal(String reason) {
    try {
      Method create = KvException.class.getDeclaredMethod("permanent", String.class, String.class);
      create.setAccessible(true);
      return (KvException) create.invoke(null, reason, reason);
    } catch (ReflectiveOperationException changed) {
      throw new IllegalStateException(changed);
    }
  }

  private final class Stream implements Log {
    private final ModelCluster cluster = site.cluster;
    private final Deque<Mark> marks = new ArrayDeque<>();
    private final int member;
    private long sentIndex;
    private boolean begun;

    Stream(int member, long afterIndex) {
      this.member = member;
      this.sentIndex = afterIndex;
    }

    @Override
    public FollowLogResponse next(Duration timeout) {
      if (member == down || cluster != site.cluster) {
        throw refusal(CopyFailure.NOT_CONNECTED);
      }
      if (sentIndex > cluster.lastIndex()) {
        throw refusal("FUTURE_INDEX");
      }
      if (!begun) {
        begun = true;
        addPastMarks();
        markNow();
        return message(sentIndex).setHeader(header()).build();
      }
      if (sentIndex < Math.max(cluster.firstIndex(), cluster.lastIndex() - HISTORY)) {
        throw refusal(KvException.COMPACTED);
      }
      if (marks.isEmpty()) {
        site.tick();
        markNow();
      }
      return page(marks.element());
    }

    private FollowLogResponse page(Mark mark) {
      long last = Math.min(mark.index(), sentIndex + LINK);
      ByteString entries = ByteString.EMPTY;
      while (sentIndex < last) {
        entries = entries.concat(cluster.entryAt(++sentIndex));
      }
      FollowLogResponse.Builder page = message(last).setEntries(entries);
      if (last < mark.index()) {
        site.advance(1_000);
        markNow();
        return page.build();
      }
      marks.remove();
      if (!mark.stateHash().isEmpty()) {
        page.setStateHash(mark.stateHash());
      }
      return page.setTimeMs(mark.timeMillis()).build();
    }

    private FollowLogResponse.Builder message(long index) {
      boolean isKnown = index >= Math.max(cluster.firstIndex(), cluster.lastIndex() - HASHES);
      return FollowLogResponse.newBuilder()
          .setIndex(index)
          .setStateHash(isKnown ? cluster.hashAt(index) : "");
    }

    private void markNow() {
      long index = cluster.lastIndex();
      marks.add(new Mark(index, cluster.hashAt(index), site.now + skewMillis[member]));
    }

    private void addPastMarks() {
      long first = Math.max(sentIndex, cluster.lastIndex() - HISTORY);
      for (long index = first; index < cluster.lastIndex(); index++) {
        long millis = cluster.millisAt(index);
        if (millis > clockSetMillis[member] && millis < cluster.millisAt(index + 1)) {
          marks.add(new Mark(index, "", millis + skewMillis[member]));
        }
      }
    }

    @Override
    public void close() {}
  }
}
