package raftkv.cli.common.output;

import java.io.PrintStream;
import java.util.Locale;

/** A progress bar on the last line of the terminal. It is redrawn at most ten times a second. */
public final class Progress implements AutoCloseable {
  private static final int WIDTH = 30;
  private static final long GAP_NANOS = 100_000_000L;
  private static final long LOG_GAP_NANOS = 10_000_000_000L;
  private static final double SECOND = 1e9;

  private final PrintStream out;
  private final boolean shown;
  private final long total;
  private final long startedNanos;
  private long drawnNanos;
  private long before;
  private String logLabel = "";

  /**
   * Creates a bar without drawing it.
   *
   * @param shown false if the bar is never drawn
   */
  public Progress(PrintStream out, boolean shown, long total, long nowNanos) {
    this.out = out;
    this.shown = shown && total > 0;
    this.total = total;
    this.startedNanos = nowNanos;
    this.drawnNanos = nowNanos - GAP_NANOS;
  }

  /** Sets the number of entries that an earlier load stored. The rate does not include them. */
  public void startAt(long done) {
    before = done;
  }

  /** Prints a line every ten seconds if there is no bar, for logs of long runs. */
  public void logWhenHidden(String label) {
    logLabel = label;
  }

  public void show(long done, long nowNanos) {
    if (shown && nowNanos - drawnNanos >= GAP_NANOS) {
      drawnNanos = nowNanos;
      draw(done, nowNanos);
    } else if (!logLabel.isEmpty() && nowNanos - drawnNanos >= LOG_GAP_NANOS) {
      drawnNanos = nowNanos;
      out.printf(Locale.ROOT, "%s: %,d of %,d\n", logLabel, done, total);
      out.flush();
    }
  }

  /** Draws the final state. */
  public void end(long done, long nowNanos) {
    if (shown) {
      draw(done, nowNanos);
    }
  }

  private void draw(long done, long nowNanos) {
    int filled = (int) (WIDTH * done / total);
    double seconds = Math.max(1, nowNanos - startedNanos) / SECOND;
    out.printf(
        Locale.ROOT,
        "\r[%s%s] %3d%%  %,d of %,d  %,.0f/s ",
        "#".repeat(filled),
        ".".repeat(WIDTH - filled),
        100 * done / total,
        done,
        total,
        (done - before) / seconds);
    out.flush();
  }

  /** Ends the line. */
  @Override
  public void close() {
    if (shown) {
      out.println();
      out.flush();
    }
  }
}
