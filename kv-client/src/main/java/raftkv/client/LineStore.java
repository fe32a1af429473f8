package raftkv.client;

import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.RequestKind;
import raftkv.client.session.WaitingLine;
import raftkv.client.session.WaitingLine.Place;
import raftkv.client.session.WaitingLine.View;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.ListOperation;
import raftkv.proto.kv.v1.TxnRequest;
import raftkv.proto.kv.v1.TxnResponse;

/** The reads and watches of one {@link WaitingLine}, over kv.v1. Owned by the loop. */
final class LineStore implements WaitingLine.Store {
  private static final long RETRY_NANOS = 100_000_000L;

  /** The interval between reads of the line while no node has a stream left for a watch. */
  private static final long POLL_NANOS = 1_000_000_000L;

  /** Many free locks are released sooner. The watch names its first index, so it misses nothing. */
  private static final long FREE_LOCK_WATCH_DELAY_NANOS = 10_000_000L;

  private final Engine engine;
  private final String name;
  private final Lease lease;
  private final Consumer<Throwable> failed;
  private @Nullable KvEntry blocker;
  private long watchDelayNanos = FREE_LOCK_WATCH_DELAY_NANOS;

  /**
   * Creates the store.
   *
   * @param lease reads are retried until it has ended
   * @param failed receives a failure that retrying cannot fix
   */
  LineStore(Engine engine, String name, Lease lease, Consumer<Throwable> failed) {
    this.engine = engine;
    this.name = name;
    this.lease = lease;
    this.failed = failed;
  }

  /** The prefix of all keys in a line. etcd's clients use the same keys. */
  static String prefix(String name) {
    return name + "/";
  }

  /** Reads the oldest entry of a line. */
  static CompletableFuture<@Nullable KvEntry> holder(Engine engine, String name) {
    TxnRequest.Builder request = TxnRequest.newBuilder();
    addList(request, prefix(name)).setOldest(true);
    return submit(engine, request.build()).thenApply(result -> oldest(entries(result)));
  }

  /** The key that blocked the reader at the last read: one that never expires, else the holder. */
  @Nullable KvEntry blocker() {
    return blocker;
  }

  @Override
  public void read(Place own, Consumer<View> result) {
    watchDelayNanos = 0;
    var unused =
        submit(engine, neighbors(own))
            .whenComplete((response, failure) -> {
              if (response != null) {
                result.accept(onRead(own, response));
              } else if (!(failure instanceof KvException why && why.isTransient())) {
                failed.accept(failure);
              } else if (!lease.hasEnded()) {
                engine.loop().schedule(() -> read(own, result), RETRY_NANOS);
              }
            });
  }

  /** Reads the client's key, its predecessor and the holder. */
  private TxnRequest neighbors(Place own) {
    TxnRequest.Builder request = TxnRequest.newBuilder();
    addList(request, prefix(name)).setKeysOnly(true).setOldest(true);
    addList(request, prefix(name)).setKeysOnly(true).setNewestBefore(own.createIndex());
    addList(request, own.key()).setKeysOnly(true).setLimit(1);
    return request.build();
  }

  private static ListOperation.Builder addList(TxnRequest.Builder request, String prefix) {
    ListOperation.Builder list = request.addThenBuilder().getListBuilder();
    KeyFields.setRange(
        KeyRange.prefix(prefix), list::setPrefix, list::setFrom, list::setTo, list::setBinaryKeys);
    return list;
  }

  private static CompletableFuture<TxnResult> submit(Engine engine, TxnRequest request) {
    return engine.submit(
        new Operation<>(
            KvServiceGrpc.getTxnMethod(),
            RequestKind.READ,
            null,
            request,
            TxnResponse::getHeader,
            response -> TxnResult.of(response, false)),
        CallStyle.UNARY);
  }

  private View onRead(Place own, TxnResult response) {
    List<KvEntry> entries = entries(response);
    List<KvEntry> older =
        entries.stream().filter(entry -> entry.createIndex() < own.createIndex()).toList();
    List<KvEntry> permanent = older.stream().filter(entry -> entry.leaseId() == 0).toList();
    blocker = oldest(permanent.isEmpty() ? older : permanent);
    return new View(
        entries.stream().map(entry -> new Place(entry.key(), entry.createIndex())).toList(),
        response.by().appliedIndex());
  }

  private static List<KvEntry> entries(TxnResult response) {
    return response.results().stream()
        .flatMap(result -> ((OperationResult.Found) result).entries().stream())
        .toList();
  }

  private static @Nullable KvEntry oldest(List<KvEntry> entries) {
    return entries.stream().min(Comparator.comparingLong(KvEntry::createIndex)).orElse(null);
  }

  @Override
  public Runnable watch(String key, long fromIndex, Runnable deleted, Runnable interrupted) {
    Deletions receiver = new Deletions(deleted, interrupted);
    ResumingWatch watch =
        new ResumingWatch(engine, KeyRange.key(key), WatchOptions.from(fromIndex), receiver);
    watch.request(Long.MAX_VALUE);
    Runnable cancelStart = engine.loop().schedule(watch::start, watchDelayNanos);
    return () -> {
      cancelStart.run();
      watch.cancel();
      receiver.cancelPoll.run();
    };
  }

  /** Reports the deletions that one watch sees, and its end. */
  private final class Deletions implements ResumingWatch.Receiver {
    private final Runnable deleted;
    private final Runnable interrupted;
    private Runnable cancelPoll = () -> {};

    Deletions(Runnable deleted, Runnable interrupted) {
      this.deleted = deleted;
      this.interrupted = interrupted;
    }

    @Override
    public void changed(WatchBatch batch) {
      if (batch.events().stream().anyMatch(WatchEvent::isDelete)) {
        deleted.run();
      }
    }

    @Override
    public boolean waitsForRoom() {
      return false;
    }

    @Override
    public void failed(KvException why) {
      if (why.isTransient() || why.reason().equals(KvException.COMPACTED)) {
        interrupted.run();
      } else if (why.reason().equals(ResumingWatch.TOO_MANY_STREAMS)) {
        // Other clients' streams must not cost this one its lock or its place in line.
        cancelPoll = engine.loop().schedule(interrupted, POLL_NANOS);
      } else {
        failed.accept(why);
      }
    }
  }
}
