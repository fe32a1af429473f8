package raftkv.bench.flood;

import io.grpc.Status;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import raftkv.bench.load.ClosedLoop;
import raftkv.bench.load.Failure;
import raftkv.bench.load.Limit;
import raftkv.bench.load.Recorder;
import raftkv.bench.pressure.KeyRange;

/**
 * A closed loop of the largest transactions on the smallest keys and values. They overwrite the
 * keys of a full store in turn, so that every checkpoint has to keep old entries alive.
 *
 * @param keys the number of keys in the store
 */
record Flood(Protocol protocol, String endpoint, int keys) {
  private static final KeyRange KEYS = KeyRange.prefix("k");

  /** Of this many transactions, one reads instead. */
  private static final int READ_EVERY = 4;

  /** The keys of the transaction with this number. */
  static List<String> batch(long number) {
    int first = Math.toIntExact(number * Transaction.MAX_OPERATIONS);
    return IntStream.range(first, first + Transaction.MAX_OPERATIONS).mapToObj(KEYS::key).toList();
  }

  /** Runs until the time is over and all calls have ended. */
  Recorder.Result run(int inFlight, int seconds) throws InterruptedException {
    AtomicLong next = new AtomicLong();
    try (Sender sender = new Sender(protocol, endpoint, inFlight)) {
      return ClosedLoop.run(
          done -> sender.send(transaction(next.getAndIncrement()), code -> end(code, sender, done)),
          inFlight,
          Limit.ofSeconds(seconds));
    }
  }

  private Transaction transaction(long number) {
    List<String> batch = batch(number % (keys / Transaction.MAX_OPERATIONS));
    boolean reads = number % READ_EVERY == 0;
    return reads ? new Transaction(List.of(), batch) : new Transaction(batch, List.of());
  }

  private void end(Status.Code code, Sender sender, ClosedLoop.Ending done) {
    if (code == Status.Code.OK) {
      done.ended(null);
    } else {
      // Not directly, because the next call may fail at once too.
      sender.timers().execute(() -> done.ended(new Failure(code.name())));
    }
  }
}
