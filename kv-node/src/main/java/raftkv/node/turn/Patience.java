package raftkv.node.turn;

import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import raftkv.raft.RaftConfig;

/**
 * Decides how much longer than usual a node that is warming up waits for a silent node or a slow
 * disk (ADR 79). A new JVM loads and compiles its code when it first needs it, and stalls before
 * {@link LatenessWatch} could measure anything. Owned by the loop.
 *
 * <pre>
 * under load and for 3 s afterwards, during the node's first 30 s of load   2 s
 * otherwise, until 60 s after the node first knew a leader                  400 ms
 * otherwise, or with configured election timeouts                           none
 * </pre>
 *
 * <p>Only seconds under load count, because an idle node compiles nothing.
 */
public final class Patience {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");
  private static final long SECOND_NANOS = 1_000_000_000L;

  /** Covers the first burst, which can stall a leader before it has announced the load. */
  private static final long AT_START_NANOS = 400_000_000L;

  private static final long START_NANOS = 60 * SECOND_NANOS;

  private static final long UNDER_LOAD_NANOS = 2 * SECOND_NANOS;
  private static final int LOADED_SECONDS = 30;

  /** Longer than the stalls that are waited for, in which no load is seen. */
  private static final long AFTER_LOAD_NANOS = 3 * SECOND_NANOS;

  /** A second counts as load from this many requests or committed entries, or this many bytes. */
  private static final int LOAD_COUNT = 50;

  private static final int LOAD_BYTES = 128 << 10;

  private final NodeContext context;
  private final Inbox inbox;
  private boolean isWarm;
  private long nanos;
  private long startEndsNanos = Long.MAX_VALUE;
  private long loadEndsNanos = Long.MIN_VALUE;
  private int loadedSeconds;

  // The current second, and the counters at its beginning.
  private long secondEndsNanos = Long.MIN_VALUE;
  private boolean isSecondLoaded;
  private long requestsBefore;
  private long bytesBefore;
  private long commitBefore;

  public Patience(NodeContext context, Inbox inbox) {
    this.context = context;
    this.inbox = inbox;
    RaftConfig.Elections elections = context.config.raft().elections();
    boolean areTimeoutsFixed = elections.learnedMaxNanos() == elections.timeoutMaxNanos();
    this.isWarm = !context.config.startsCold() || areTimeoutsFixed;
    this.commitBefore = context.raft.commitIndex();
  }

  /** The current patience; 0 if there is none. */
  long nanos() {
    return nanos;
  }

  /** Called in each turn after its requests, so that the first append of a burst announces it. */
  public void check() {
    if (isWarm) {
      return;
    }
    long now = context.now();
    if (context.raft.leader() != null) {
      startEndsNanos = Math.min(startEndsNanos, now + START_NANOS);
      countLoad(now);
    }
    isWarm = loadedSeconds > LOADED_SECONDS;
    if (isWarm) {
      nanos = 0;
      LOG.info("warm-up is over after {} s of load node={}", LOADED_SECONDS, context.self());
    } else if (now < loadEndsNanos) {
      nanos = UNDER_LOAD_NANOS;
    } else {
      nanos = now < startEndsNanos ? AT_START_NANOS : 0;
    }
    context.raft.setPatience(nanos);
  }

  private void countLoad(long now) {
    long requests = inbox.requestsRun();
    long bytes = inbox.requestBytesRun();
    long commit = context.raft.commitIndex();
    if (Math.max(requests - requestsBefore, commit - commitBefore) >= LOAD_COUNT
        || bytes - bytesBefore >= LOAD_BYTES) {
      loadedSeconds += isSecondLoaded ? 0 : 1;
      isSecondLoaded = true;
      loadEndsNanos = now + AFTER_LOAD_NANOS;
    }
    if (now >= secondEndsNanos) {
      secondEndsNanos = now + SECOND_NANOS;
      isSecondLoaded = false;
      requestsBefore = requests;
      bytesBefore = bytes;
      commitBefore = commit;
    }
  }
}
