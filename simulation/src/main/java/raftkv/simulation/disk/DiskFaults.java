package raftkv.simulation.disk;

import java.io.IOException;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.time.HungCall;
import raftkv.simulation.time.Timeline;

/** Decides how long the calls of a disk take, which fail, and which never return. */
public final class DiskFaults {
  /** What happens to a faulty write, which the disk reports as done. */
  public enum WriteFault {
    /** It is not written at all. */
    LOSE,
    /** It is written to a lower offset than the right one. */
    MISDIRECT
  }

  private static final long CALL_NANOS = 4 * Timeline.MICRO;

  private final Timeline timeline;
  private final RandomGenerator random;
  private final long forceNanos;
  private long slowUntilNanos;
  private long extraForceNanos;
  private long checkpointDelayNanos;
  private boolean hangs;
  private int callsToError = -1;
  private boolean failed;
  private long deniedUntilNanos;
  private boolean wasDenied;
  private @Nullable WriteFault writeFault;
  private boolean tearsSector;
  private int forcesToTask;
  private @Nullable Runnable taskInForce;

  /**
   * A healthy disk.
   *
   * @param forceNanos average duration of a force
   */
  public DiskFaults(Timeline timeline, RandomGenerator random, long forceNanos) {
    this.timeline = timeline;
    this.random = random;
    this.forceNanos = forceNanos;
  }

  /** Makes forces slower for a while, by up to {@code eachForceNanos} each. */
  public void slowDown(long eachForceNanos, long forNanos) {
    extraForceNanos = eachForceNanos;
    slowUntilNanos = timeline.baseNanos() + forNanos;
  }

  /** Makes each later checkpoint take that much longer, as one of a large state does. */
  public void delayCheckpoints(long nanos) {
    checkpointDelayNanos = nanos;
  }

  public long checkpointDelayNanos() {
    return checkpointDelayNanos;
  }

  /** Makes all forces hang from now on, until {@link #recover}. */
  public void hang() {
    hangs = true;
  }

  /** Makes a write or force fail, after the given number of successful ones. */
  public void failAfter(int calls) {
    callsToError = calls;
  }

  /** For a while, fails each call that needs disk space or a file descriptor; forces succeed. */
  public void denyResources(long forNanos) {
    deniedUntilNanos = timeline.baseNanos() + forNanos;
  }

  /** Runs a task in the middle of a force, after the given number of undisturbed ones. */
  public void duringForce(int forces, Runnable task) {
    forcesToTask = forces;
    taskInForce = task;
  }

  /** Loses or misdirects the next write to the log, which is reported as done. */
  public void faultNextWrite(WriteFault next) {
    writeFault = next;
  }

  /** The fault of the write that is about to be made, if any. A fault affects one write only. */
  @Nullable WriteFault takeWriteFault() {
    WriteFault fault = writeFault;
    writeFault = null;
    return fault;
  }

  /** Makes the next power cut leave a sector of the log half written, which counts as damage. */
  public void tearSector() {
    tearsSector = true;
  }

  boolean takeTornSector() {
    boolean tears = tearsSector;
    tearsSector = false;
    return tears;
  }

  /** Whether a later write will be lost or misdirected. */
  public boolean hasWriteFault() {
    return writeFault != null;
  }

  /** Whether a call of the current process has failed. */
  public boolean hasFailed() {
    return failed;
  }

  /** Whether a call of the current process failed for lack of space or file descriptors. */
  public boolean wasDeniedResources() {
    return wasDenied;
  }

  /** Whether calls that need space or file descriptors fail now. */
  boolean deniesResources() {
    return timeline.nowNanos() < deniedUntilNanos;
  }

  /** The error of such a call, with the message of the operating system. */
  IOException denied(String words) {
    wasDenied = true;
    return new IOException(words);
  }

  /** Ends all faults. */
  public void recover() {
    hangs = false;
    callsToError = -1;
    writeFault = null;
    taskInForce = null;
    slowUntilNanos = 0;
    deniedUntilNanos = 0;
  }

  /** Forgets which failures the ended process has seen. */
  void processEnds() {
    failed = false;
    wasDenied = false;
  }

  void call() {
    timeline.spend(CALL_NANOS);
  }

  void write(int bytes) throws IOException {
    maybeFail("Input/output error");
    timeline.spend(CALL_NANOS + bytes);
  }

  void force() throws IOException {
    if (hangs) {
      throw new HungCall();
    }
    long begin = timeline.nowNanos();
    timeline.spend(Xoshiro256.between(random, forceNanos / 2, forceNanos * 3 / 2));
    runDuringForce(begin);
    if (timeline.nowNanos() < slowUntilNanos) {
      timeline.spend(Xoshiro256.between(random, extraForceNanos / 2, extraForceNanos));
    }
    boolean full = callsToError == 0 && Xoshiro256.between(random, 0, 1) == 0;
    maybeFail(full ? "No space left on device" : "Input/output error");
  }

  private void runDuringForce(long beginNanos) {
    Runnable task = taskInForce;
    if (task != null && forcesToTask-- == 0) {
      taskInForce = null;
      timeline.at(Xoshiro256.between(random, beginNanos, timeline.nowNanos()), task);
    }
  }

  private void maybeFail(String words) throws IOException {
    if (callsToError >= 0 && callsToError-- == 0) {
      failed = true;
      throw new IOException(words);
    }
  }
}
