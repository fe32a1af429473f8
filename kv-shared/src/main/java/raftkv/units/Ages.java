package raftkv.units;

import java.time.Duration;

/** Formats ages for people. */
public final class Ages {
  private Ages() {}

  /** "45 s", "12 min", "5 h" or "30 days", rounded down. Negative durations count as zero. */
  public static String format(Duration age) {
    if (age.toMinutes() < 2) {
      return Math.max(0, age.toSeconds()) + " s";
    } else if (age.toHours() < 2) {
      return age.toMinutes() + " min";
    }
    return age.toDays() < 2 ? age.toHours() + " h" : age.toDays() + " days";
  }
}
