package raftkv.bench.flood;

import io.grpc.Status;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import raftkv.bench.load.ClosedLoop;
import raftkv.bench.load.Limit;
import raftkv.bench.load.Recorder;
import raftkv.bench.pressure.KeyRange;
import raftkv.bench.target.Failure;

/**
 * A closed loop of the largest transactions on the smallest keys and values. They overwrite the
 * keys of a full store in turn, so that every checkpoint has to keep old entries alive.
 *
 * @param keys the number of keys in the store
 * @param readEvery every how many transactions one reads instead; 0 for none
 * @param pauseMillis how long a refused or failed call stays in flight before the next replaces it
 */
record Flood(Protocol protocol, String endpoint, int keys, int readEvery, long pauseMillis) {
  private static final KeyRange KEYS = KeyRange.prefix("k");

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
    boolean reads = readEvery > 0 && number % readEvery == 0;
    return reads ? new Transaction(List.of(), batch) : new Transaction(batch, List.of());
  }

  private void end(Status.Code code, Sender sender, ClosedLoop.Ending done) {
    if (code == Status.Code.OK) {
      done.ended(null);
    } else {
      Runnable failed = () -> done.ended(Failure.unknown(code.name()));
      var unused = sender.timers().schedule(failed, pauseMillis, TimeUnit.MILLISECONDS);
    }
  }
}
