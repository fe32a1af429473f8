package raftkv.client;

import java.util.concurrent.TimeUnit;

/**
 * A reading of both clocks, for ages that must never be underestimated. The monotonic clock stops
 * while the machine sleeps, and the wall clock can be set back, so the longer of their two
 * intervals counts.
 */
record Moment(long nanos, long wallMillis) {
  long nanosSince(Moment earlier) {
    long byWallClock = TimeUnit.MILLISECONDS.toNanos(wallMillis - earlier.wallMillis);
    return Math.max(nanos - earlier.nanos, byWallClock);
  }
}
