package raftkv.server.runtime;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/**
 * A time that processes of this machine can compare. It counts from the start of the machine, so
 * that setting the clock does not change it.
 */
public final class MachineClock {
  private static final Path BOOT = Path.of("/proc/sys/kernel/random/boot_id");
  private static final Path UPTIME = Path.of("/proc/uptime");

  private MachineClock() {}

  /**
   * The id of the machine's last start, a blank, and the seconds since that start. If the system
   * does not have them: {@code epoch}, and the seconds since 1970 by the wall clock.
   */
  public static String now() {
    String boot = firstWord(BOOT);
    String uptime = firstWord(UPTIME);
    return boot.isEmpty() || uptime.isEmpty()
        ? "epoch " + TimeUnit.MILLISECONDS.toSeconds(System.currentTimeMillis())
        : boot + " " + uptime;
  }

  /** The time since some moment, to measure durations. */
  public static long nanos() {
    return System.nanoTime();
  }

  /** Milliseconds since 1970, for dates that people see; never for durations. */
  public static long wallMillis() {
    return System.currentTimeMillis();
  }

  private static String firstWord(Path file) {
    try {
      return Files.readString(file).strip().split(" ", 2)[0];
    } catch (IOException notLinux) {
      return "";
    }
  }
}
