package raftkv.storage;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;

/**
 * Runs a script once. Before each call that changes the disk, it checks every state that a power
 * cut could leave there: a node must start from it, with all writes that were reported as persisted
 * and none that were never made. Some of these starts are cut short in the same way; after some of
 * those, the node promises more, and another start must find it. Before each call it also kills
 * only the process, and cuts the power at every call of the start that follows, and after it.
 *
 * @param <F> what a start finds
 */
public final class CrashSearch<F> {
  /**
   * How many cases are checked.
   *
   * @param allSubsetsUpTo up to this many unforced sectors are lost in every combination; see
   *     {@link PowerCutOutcomes}
   * @param startsCut one in this many starts is itself crashed at every call
   * @param goneOn one in this many starts goes on writing and is started again
   */
  public record Bounds(int allSubsetsUpTo, int startsCut, int goneOn, int killedStartsCut) {
    private static final Bounds WHOLE = new Bounds(12, 1, 10, 1);

    /** All cases with {@code -Dcrashes=all}, else a part of them, in which one start is crashed. */
    public static Bounds asked(int startsCut) {
      boolean whole = "all".equals(System.getProperty("crashes"));
      return whole ? WHOLE : new Bounds(9, startsCut, 50, 1);
    }

    /** For a test of a few seconds: power is cut in few of the starts after a crash. */
    public static Bounds few() {
      return new Bounds(9, 400, 50, 10);
    }
  }

  private final Bounds bounds;
  private final CrashSubject<F> subject;

  /** Wraps the subject's disk, to plant a fault; the identity function if there is none. */
  private final UnaryOperator<Disk> between;

  private long calls;
  private long firstCrashes;
  private long secondCrashes;
  private long goneOn;
  private long nanos;

  public CrashSearch(Bounds bounds, CrashSubject<F> subject, UnaryOperator<Disk> between) {
    this.bounds = bounds;
    this.subject = subject;
    this.between = between;
  }

  /** Runs the search; an {@link AssertionError} names the first crash that lost something. */
  public void run() {
    long begin = System.nanoTime();
    MemoryDisk disk = new MemoryDisk();
    disk.guard(call -> {
      while (subject.maybeWorkBefore(call)) {
        // its calls are guarded here as well
      }
      if (changes(call)) {
        calls++;
        cutPower(disk, call);
        kill(disk.afterKill(), call);
      }
    });
    subject.live(between.apply(disk));
    disk.guard(call -> {});
    cutPower(disk, "the end");
    nanos = System.nanoTime() - begin;
  }

  /** Disks that were started from. */
  public long states() {
    return firstCrashes + secondCrashes;
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "%d calls of the disk; %d states after one power cut, %d after a second one in the start;"
            + " %d gone on; %.1f s",
        calls,
        firstCrashes,
        secondCrashes,
        goneOn,
        nanos / 1e9);
  }

  private static boolean changes(String call) {
    return call.startsWith("write ")
        || call.startsWith("force ")
        || call.startsWith("create ")
        || call.startsWith("rename ")
        || call.startsWith("delete ");
  }

  private void cutPower(MemoryDisk disk, String call) {
    for (PowerCutOutcome outcome : PowerCutOutcomes.of(disk, bounds.allSubsetsUpTo)) {
      firstCrashes++;
      String where = "power cut before call " + calls + ", " + call + ", leaving " + outcome;
      MemoryDisk left = disk.afterPowerCut(outcome);
      List<Found<F>> after = new ArrayList<>();
      if (firstCrashes % bounds.startsCut == 0) {
        left.guard(second -> {
          if (changes(second)) {
            cutPowerAgain(left, second, after);
          }
        });
      }
      CrashSubject.Started<F> node = start(left, where);
      F found = node.found();
      checkAllowed(found, where);
      left.guard(second -> {});
      for (Found<F> later : after) {
        checkSame(found, later.what, where + ", then " + later.where);
      }
      if (firstCrashes % bounds.goneOn == 0) {
        appendMore(left, node, where);
      }
    }
  }

  /**
   * The process alone dies: the next one finds what may never have reached the disk, and must not
   * speak of it before it has.
   */
  private void kill(MemoryDisk left, String call) {
    String where = "killed before call " + calls + ", " + call;
    List<Found<F>> during = new ArrayList<>();
    boolean cutsStart = calls % bounds.killedStartsCut == 0;
    left.guard(second -> {
      if (cutsStart && changes(second)) {
        cutPowerAgain(left, second, during);
      }
    });
    F found = start(left, where).found();
    left.guard(second -> {});
    List<Found<F>> afterwards = new ArrayList<>();
    cutPowerAgain(left, "the node speaks", afterwards);
    for (Found<F> later : afterwards) {
      checkSame(found, later.what, where + ", then " + later.where);
    }
    during.add(new Found<>("the start", found));
    for (Found<F> later : during) {
      checkAllowed(later.what, where + ", then " + later.where);
    }
  }

  private void checkAllowed(F found, String where) {
    String objection = subject.objection(found);
    if (objection != null) {
      throw new AssertionError(where + "\nfound " + found + "\n" + objection);
    }
  }

  private void checkSame(F first, F second, String where) {
    if (!subject.isSame(first, second)) {
      throw new AssertionError(where + "\nfound first " + first + "\nthen " + second);
    }
  }

  /** What a start found after a start was cut short. */
  private record Found<F>(String where, F what) {}

  private void cutPowerAgain(MemoryDisk disk, String call, List<Found<F>> found) {
    for (PowerCutOutcome outcome : PowerCutOutcomes.of(disk, bounds.allSubsetsUpTo)) {
      secondCrashes++;
      MemoryDisk left = disk.afterPowerCut(outcome);
      String where = "power cut in the start before " + call + ", leaving " + outcome;
      CrashSubject.Started<F> node = start(left, where);
      found.add(new Found<>(where, node.found()));
      if (secondCrashes % bounds.goneOn == 0) {
        appendMore(left, node, where);
      }
    }
  }

  /** What is promised behind the repaired end is found again, and only that. */
  private void appendMore(MemoryDisk disk, CrashSubject.Started<F> node, String where) {
    goneOn++;
    F expected = node.appendMore();
    F found = start(disk.crash(PowerCutOutcome.none()), where + ", gone on").found();
    if (!found.equals(expected)) {
      throw new AssertionError(where + ", gone on\nfound " + found + "\nexpected " + expected);
    }
  }

  private CrashSubject.Started<F> start(MemoryDisk disk, String where) {
    try {
      return subject.start(between.apply(disk));
    } catch (StorageFailure failure) {
      throw new AssertionError(where + ": " + failure.getMessage(), failure);
    }
  }
}
