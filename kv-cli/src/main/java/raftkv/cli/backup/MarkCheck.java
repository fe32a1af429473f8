package raftkv.cli.backup;

import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.archive.Mark;

/**
 * Removes the times that the archiver's own clock does not confirm from the marks of one stream. A
 * missing time makes a restore refuse; a wrong one would make it choose the wrong state.
 *
 * <p>A mark from the past may come from a slow clock, or be part of a backlog. To tell which, the
 * member is asked for its time: before the first mark, and then while marks are not current.
 */
final class MarkCheck {
  private static final long TOLERANCE_MILLIS = 2_000;

  private static final long ASK_NANOS = Duration.ofSeconds(10).toNanos();

  private final ArchiverClock clock;
  private final Supplier<@Nullable Long> memberMillis;
  private @Nullable Long askedNanos;
  private long skewMillis;
  private long lastMillis;

  /** Whether the member's clock may have been wrong when it stamped entries not yet read. */
  private boolean doubtsBacklog;

  /** The supplier asks the member for its time, and returns null if it does not respond. */
  MarkCheck(ArchiverClock clock, Supplier<@Nullable Long> memberMillis) {
    this.clock = clock;
    this.memberMillis = memberMillis;
  }

  /** How far the member's clock was ahead when it was last asked; 0 within the tolerance. */
  long skewMillis() {
    return skewMillis;
  }

  Mark confirm(Mark mark) {
    if (!mark.hasTime()) {
      return mark;
    }
    long ageMillis = clock.wallMillis() - mark.timeMillis();
    boolean isCurrent = Math.abs(ageMillis) <= TOLERANCE_MILLIS;
    Long asked = askedNanos;
    if (asked == null || ((!isCurrent || skewMillis != 0) && clock.nanos() - asked >= ASK_NANOS)) {
      ask();
    }
    if (!isCurrent && (ageMillis < 0 || mark.timeMillis() < lastMillis - TOLERANCE_MILLIS)) {
      doubtsBacklog = true;
    }
    if (skewMillis != 0 || (!isCurrent && doubtsBacklog)) {
      return new Mark(mark.index(), mark.stateHash(), 0);
    }
    lastMillis = mark.timeMillis();
    return mark;
  }

  private void ask() {
    long before = clock.wallMillis();
    Long millis = memberMillis.get();
    askedNanos = clock.nanos();
    if (millis != null) {
      long skew = millis < before ? millis - before : Math.max(0, millis - clock.wallMillis());
      skewMillis = Math.abs(skew) > TOLERANCE_MILLIS ? skew : 0;
    }
    doubtsBacklog |= millis == null || skewMillis != 0;
  }
}
