package raftkv.e2e.differential;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** Runs programs on two servers and compares the answers. Thread-safe. */
final class ServerComparison {
  private final Server left;
  private final Server right;
  private final Set<String> refused;
  private final Set<String> outcomes = new ConcurrentSkipListSet<>();

  /** Fair, or programs that run alone would never get their turn. */
  private final ReadWriteLock turns = new ReentrantReadWriteLock(true);

  // Guarded by this.
  private @Nullable Difference found;
  private @Nullable RuntimeException failure;

  /**
   * Compares two servers.
   *
   * @param refused features that one of them does not offer; see {@link Program#without}
   */
  ServerComparison(Server left, Server right, Set<String> refused) {
    this.left = left;
    this.right = right;
    this.refused = refused;
  }

  /** Runs a program on both servers. Returns null if the answers are equal, as far as promised. */
  @Nullable Difference compare(Program program) {
    Program offered = program.without(refused);
    Lock turn = program.isAlone() ? turns.writeLock() : turns.readLock();
    turn.lock();
    try {
      Transcript onLeft = ProgramRun.of(left, offered);
      Transcript onRight = ProgramRun.of(right, offered);
      outcomes.addAll(onRight.outcomes());
      return NamedDifferences.explain(onLeft, onRight) ? null : new Difference(onLeft, onRight);
    } finally {
      turn.unlock();
    }
  }

  /** What the programs have exercised on the right server; see {@link Transcript#outcomes}. */
  Set<String> outcomes() {
    return outcomes;
  }

  /**
   * Runs the programs of consecutive seeds, several at a time, until two answers differ.
   *
   * @return the first difference, shrunk; null if there is none
   */
  @Nullable Difference search(
      LongFunction<Program> generator, long firstSeed, long programs, int jobs) {
    AtomicLong next = new AtomicLong(firstSeed);
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < jobs; i++) {
      Thread thread =
          new Thread(() -> work(generator, next, firstSeed + programs), "programs-" + i);
      threads.add(thread);
      thread.start();
    }
    for (Thread thread : threads) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException(e);
      }
    }
    return result();
  }

  private synchronized @Nullable Difference result() {
    if (failure != null) {
      throw failure;
    }
    return found == null ? null : Shrinker.shrink(found, this::compare);
  }

  private void work(LongFunction<Program> generator, AtomicLong next, long end) {
    for (long seed = next.getAndIncrement();
        seed < end && !isOver();
        seed = next.getAndIncrement()) {
      try {
        Difference difference = compare(generator.apply(seed));
        if (difference != null) {
          System.out.println("the answers to the program of seed " + seed + " differ");
        } else if (seed % 1_000 == 0) {
          System.out.println("at seed " + seed);
        }
        note(difference, null);
      } catch (RuntimeException e) {
        note(null, new IllegalStateException("the program of seed " + seed + " did not end", e));
      }
    }
  }

  private synchronized boolean isOver() {
    return found != null || failure != null;
  }

  private synchronized void note(@Nullable Difference difference, @Nullable RuntimeException e) {
    found = found == null ? difference : found;
    failure = failure == null ? e : failure;
  }
}
