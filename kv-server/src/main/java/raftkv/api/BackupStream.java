package raftkv.api;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.function.Function;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.Backup;
import raftkv.node.contract.RequestDeadline;
import raftkv.node.contract.Requests;
import raftkv.node.contract.SnapshotRequest;
import raftkv.ports.EventLoop;
import raftkv.ports.SnapshotFile;
import raftkv.raft.Bytes;

/**
 * Sends a backup to a client, as fast as the client reads: one piece of the file is in memory at a
 * time. Ends if the client reads nothing for a minute, because the node keeps the file meanwhile.
 * Owned by the loop.
 */
public final class BackupStream<T> {
  static final int PIECE_BYTES = 1 << 20;
  static final long SILENCE_NANOS = 60_000_000_000L;

  /** The longest time that taking the snapshot may need. */
  private static final long MAX_NANOS = 600_000_000_000L;

  /** Makes the messages of an API. They are made one after the other, on any thread. */
  public interface Messages<T> {
    /** The message before the file's bytes. Runs on the loop. */
    T begin(SnapshotFile file);

    /** A message with the next bytes of the file. */
    T piece(Bytes bytes);

    /** The message after the file's bytes. */
    T end();
  }

  private static final Logger LOG = LogManager.getLogger(BackupStream.class);

  private final EventLoop loop;
  private final ServerCallStreamObserver<T> client;
  private final Messages<T> messages;
  private final Function<Refusal, StatusRuntimeException> errors;
  private final Runnable onComplete;

  private @Nullable Backup backup;
  private EventLoop.@Nullable Timer silence;
  private long offset;
  private boolean reading;
  private boolean closed;

  private BackupStream(
      EventLoop loop,
      ServerCallStreamObserver<T> client,
      Messages<T> messages,
      Function<Refusal, StatusRuntimeException> errors,
      Runnable onComplete) {
    this.loop = loop;
    this.client = client;
    this.messages = messages;
    this.errors = errors;
    this.onComplete = onComplete;
  }

  /**
   * Begins a backup. Runs inside the handler.
   *
   * @param errors makes the error of a refused backup
   * @param onComplete runs once the whole file was sent
   */
  public static <T> void open(
      Requests requests,
      EventLoop loop,
      StreamObserver<T> client,
      Messages<T> messages,
      Function<Refusal, StatusRuntimeException> errors,
      Runnable onComplete) {
    ServerCallStreamObserver<T> paced = (ServerCallStreamObserver<T>) client;
    BackupStream<T> stream = new BackupStream<>(loop, paced, messages, errors, onComplete);
    paced.setOnReadyHandler(stream::next);
    paced.setOnCancelHandler(stream::close);
    long left = GuardedCall.current().remainingNanos().orElse(MAX_NANOS);
    requests.backup(
        new SnapshotRequest(
            RequestDeadline.endOfStream(requests.nowNanos(), Math.min(left, MAX_NANOS))),
        stream::beginOrFail);
  }

  /** A fault in the first message fails the call, and not the node. */
  private void beginOrFail(Outcome<Backup> outcome) {
    try {
      begin(outcome);
    } catch (RuntimeException fault) {
      LOG.error("cannot start a backup", fault);
      close();
      client.onError(
          Status.INTERNAL
              .withDescription("internal error; see the node's log")
              .asRuntimeException());
    }
  }

  private void begin(Outcome<Backup> outcome) {
    Refusal refusal = outcome.refusal();
    if (refusal != null) {
      fail(refusal);
      return;
    }
    Backup opened = outcome.get();
    if (closed) {
      opened.source().close();
      return;
    }
    backup = opened;
    // Before the first message, at which a guard may cancel the call.
    watch(offset);
    client.onNext(messages.begin(opened.file()));
    next();
  }

  /** Ends the stream if nothing is sent from now on. */
  private void watch(long sent) {
    silence =
        loop.schedule(
            () -> {
              if (!closed && offset == sent) {
                fail(Refusal.notReady("the client has stopped reading the backup"));
              } else if (!closed) {
                watch(offset);
              }
            },
            SILENCE_NANOS);
  }

  /** Reads the next piece if the client can take it. */
  private void next() {
    Backup opened = backup;
    if (!closed && !reading && opened != null && client.isReady()) {
      reading = true;
      opened.source().read(offset, PIECE_BYTES, piece -> onPiece(opened, piece));
    }
  }

  /** Makes the next message, and sends it on the loop. Runs on any thread. */
  private void onPiece(Backup opened, @Nullable Bytes piece) {
    if (piece == null) {
      Refusal failure = opened.source().failure();
      loop.execute(() -> fail(failure));
    } else if (piece.length() == 0) {
      T last = messages.end();
      loop.execute(() -> finish(last));
    } else {
      T message = messages.piece(piece);
      loop.execute(() -> send(message, piece.length()));
    }
  }

  private void send(T message, int bytes) {
    reading = false;
    if (!closed) {
      offset += bytes;
      client.onNext(message);
      next();
    }
  }

  private void finish(T last) {
    if (!closed) {
      close();
      onComplete.run();
      client.onNext(last);
      client.onCompleted();
    }
  }

  private void fail(Refusal refusal) {
    if (!closed) {
      close();
      client.onError(errors.apply(refusal));
    }
  }

  /** Closes the file. The client has gone, or got everything or an error. */
  private void close() {
    closed = true;
    if (silence != null) {
      silence.cancel();
    }
    if (backup != null) {
      backup.source().close();
    }
  }
}
