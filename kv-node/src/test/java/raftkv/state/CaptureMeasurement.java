package raftkv.state;

import java.util.Iterator;
import raftkv.ports.StateCapture;
import raftkv.ports.StateReader;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;

/**
 * Measures the time that a capture takes on the loop, with 10,000 sessions of 128 completed
 * requests each, and the time of later writes, which copy captured data. Run it by hand after
 * {@code mvn -pl kv-node -am test-compile}:
 *
 * <pre>
 *   java -Xms1500m -Xmx1500m -XX:+UseG1GC \
 *     -cp kv-node/target/test-classes:kv-node/target/classes:raft/target/classes \
 *     raftkv.state.CaptureMeasurement 10000 128
 * </pre>
 */
final class CaptureMeasurement {
  private final TestLog log = TestLog.with(KvLimits.DEFAULTS).unchecked();

  private CaptureMeasurement() {}

  /** The arguments are the number of sessions and the completed requests per session. */
  public static void main(String[] arguments) {
    int sessions = Integer.parseInt(arguments[0]);
    int completed = Integer.parseInt(arguments[1]);
    CaptureMeasurement measured = new CaptureMeasurement();
    for (int done = 1; done <= completed; done++) {
      measured.round(sessions, done);
    }
    System.out.println("  a write: " + measured.round(sessions, completed + 1) / sessions + " ns");
    for (int i = 0; i < 5; i++) {
      measured.captureAndRound(sessions, completed + 2 + i);
    }
  }

  private void captureAndRound(int sessions, int seqNum) {
    long start = System.nanoTime();
    StateCapture capture = log.machine.captureState();
    long nanos = System.nanoTime() - start;
    long write = round(sessions, seqNum) / sessions;
    System.out.println("  capture: " + nanos + " ns, a write after it: " + write + " ns");
    start = System.nanoTime();
    StateReader reader = log.machine.checker();
    long bytes = 0;
    for (Iterator<Bytes> pieces = capture.pieces(); pieces.hasNext(); ) {
      Bytes piece = pieces.next();
      bytes += piece.length();
      reader.take(piece);
    }
    boolean equal = reader.finish().hash().equals(capture.hash());
    long millis = (System.nanoTime() - start) / 1_000_000;
    System.out.println("  written and checked: " + bytes + " bytes, " + millis + " ms, " + equal);
  }

  /** Makes one write in each session. Returns the time spent in the state machine. */
  private long round(int sessions, int seqNum) {
    long nanos = 0;
    for (int session = 0; session < sessions; session++) {
      KvCommand put =
          new Put(
              TestLog.simple("client" + session, seqNum),
              TestLog.bytes("key" + session),
              KvValue.text("value"));
      Bytes body = CommandCodec.encode(put);
      long start = System.nanoTime();
      log.append(EntryKind.COMMAND, body);
      nanos += System.nanoTime() - start;
      log.answers.clear();
    }
    return nanos;
  }
}
