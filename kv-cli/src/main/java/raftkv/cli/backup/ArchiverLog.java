package raftkv.cli.backup;

import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.Map;
import raftkv.cli.common.output.Escapes;

/** The archiver's log: timestamped lines, with a lasting fault once a minute. Thread-safe. */
final class ArchiverLog {
  private static final long REPEAT_NANOS = Duration.ofMinutes(1).toNanos();

  /** Set by the launcher. The journal reads a syslog priority from the start of each line. */
  private static final boolean TO_JOURNAL = Boolean.getBoolean("raftkv.journal");

  private final PrintStream err;
  private final ArchiverClock clock;
  private final Map<String, Long> lastWarningNanos = new HashMap<>();

  ArchiverLog(PrintStream err, ArchiverClock clock) {
    this.err = err;
    this.clock = clock;
  }

  void info(String message) {
    write("<6>", "INFO ", message);
  }

  void warn(String message) {
    write("<4>", "WARN ", message);
  }

  /** Warns, unless there was a warning about this subject within the last minute. */
  synchronized void warn(String subject, String message) {
    Long last = lastWarningNanos.get(subject);
    if (last == null || clock.nanos() - last >= REPEAT_NANOS) {
      lastWarningNanos.put(subject, clock.nanos());
      warn(message);
    }
  }

  /** Ends the fault of a subject, and returns whether there was one. */
  synchronized boolean clear(String subject) {
    return lastWarningNanos.remove(subject) != null;
  }

  private synchronized void write(String priority, String level, String message) {
    err.println(
        (TO_JOURNAL ? priority : "")
            + Instant.ofEpochMilli(clock.wallMillis()).truncatedTo(ChronoUnit.SECONDS)
            + " "
            + level
            + " "
            + Escapes.visible(message));
    err.flush();
  }
}
