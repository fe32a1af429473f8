package raftkv.cli.load;

import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.output.Progress;
import raftkv.client.AsyncKv;
import raftkv.client.KvException;
import raftkv.client.PutResult;
import raftkv.client.WriteOptions;
import raftkv.client.session.Outcome;
import raftkv.client.session.RequestId;
import raftkv.client.session.SessionWindow;

/**
 * Stores the entries of a file in one windowed session, with several requests in flight. Entry n
 * has the sequence number n, so an entry that was stored before is recognized as a duplicate.
 * Entries with the same key are stored in the order of the file.
 *
 * <p>If the session has forgotten a sequence number, its entry is stored. Requests of this session
 * raise the floor (safety rule 4.2), to the {@code ack_seq} that they carry. A load acknowledges a
 * number only after the server confirmed the entry, never after it gave up. All loads with the same
 * client id have the same file, so a number always means the same entry. The floor can rise during
 * a load: delayed copies of an interrupted load can carry a higher {@code ack_seq} than the
 * requests before them.
 *
 * <p>Synchronized, because the thread that reads the file and the client's loop share it.
 */
final class Loader {
  /** The maximum size of all requests in flight. It keeps the heap small. */
  private static final long MAX_BYTES = 8 << 20;

  private final AsyncKv kv;
  private final LoadIdentity identity;
  private final Progress progress;
  private final LoadUndo undo;
  private final Set<String> keysInFlight = new HashSet<>();
  private final int width;
  private final long entries;
  private SessionWindow window;
  private long bytesInFlight;
  private int inFlight;
  private long stored;
  private long duplicates;

  /** An earlier load stored all entries up to this number. */
  private long floor;

  private @Nullable Stop stop;

  /** A failure that is not about a single entry and ends the load. */
  private @Nullable RuntimeException broken;

  /**
   * The entry at which a load stopped.
   *
   * @param line the line in the file
   */
  record Stop(long line, String key, KvException failure) {}

  /**
   * The result of a load.
   *
   * @param stored the number of entries stored by this load
   * @param before the number of entries stored by an earlier load with the same identity
   * @param stop the entry at which the load stopped; null if all are stored
   */
  record Result(long stored, long before, @Nullable Stop stop) {}

  /**
   * Creates a load.
   *
   * @param width the width of the session's window
   * @param entries the number of entries in the file
   */
  Loader(
      AsyncKv kv,
      LoadIdentity identity,
      int width,
      long entries,
      Progress progress,
      LoadUndo undo) {
    this.kv = kv;
    this.identity = identity;
    this.width = width;
    this.entries = entries;
    this.progress = progress;
    this.undo = undo;
    this.window = resumedAt(0);
  }

  private SessionWindow resumedAt(long floor) {
    Long start = identity.sessionStart();
    return SessionWindow.resumed(identity.clientId(), start == null ? 0 : start, width, floor);
  }

  /**
   * Stores all entries, or stops at the first one that fails.
   *
   * @throws UsageError if another file was loaded with this identity
   */
  Result run(LoadFile.Lines lines) throws IOException, InterruptedException {
    for (long number = 1; number <= entries; number++) {
      LoadEntry entry = nextOf(lines);
      if (entry == null) {
        break;
      }
      if (number <= floor()) {
        undo.cover(entry.key());
        continue;
      }
      if (!waitForRoom(entry)) {
        break;
      }
      undo.cover(entry.key());
      send(entry, lines.number());
      if (number == 1) {
        // The first answer tells how many entries an earlier load stored.
        waitForAll();
      }
      progress.show(done(), System.nanoTime());
    }
    waitForAll();
    progress.end(done(), System.nanoTime());
    return result();
  }

  /**
   * Returns the next entry, or null at the end. Also returns null for a malformed line: all lines
   * were valid when the file was checked, so it has changed, and its digest will differ.
   */
  private static @Nullable LoadEntry nextOf(LoadFile.Lines lines) throws IOException {
    try {
      return lines.next();
    } catch (UsageError changed) {
      return null;
    }
  }

  private synchronized long floor() {
    return floor;
  }

  private synchronized long done() {
    return stored + duplicates + floor;
  }

  private synchronized Result result() {
    if (broken != null) {
      throw broken;
    }
    return new Result(stored, duplicates + floor, stop);
  }

  private synchronized boolean waitForRoom(LoadEntry entry) throws InterruptedException {
    while (!isOver()
        && (!window.hasRoom()
            || keysInFlight.contains(entry.key())
            || (inFlight > 0 && bytesInFlight + entry.bytes() > MAX_BYTES))) {
      wait();
    }
    return !isOver();
  }

  private synchronized boolean isOver() {
    return stop != null || broken != null;
  }

  private synchronized void waitForAll() throws InterruptedException {
    while (inFlight > 0) {
      wait();
      progress.show(done(), System.nanoTime());
    }
  }

  private void send(LoadEntry entry, long line) {
    RequestId id;
    WriteOptions options;
    synchronized (this) {
      id = window.open();
      keysInFlight.add(entry.key());
      bytesInFlight += entry.bytes();
      inFlight++;
      options = WriteOptions.DEFAULT.withWindowedId(id, identity.sessionStart(), window.ackSeq());
    }
    var _ =
        kv.put(entry.key(), entry.value(), options)
            .whenComplete((result, failure) -> ended(entry, line, id, result, failure));
  }

  private synchronized void ended(
      LoadEntry entry,
      long line,
      RequestId id,
      @Nullable PutResult result,
      @Nullable Throwable failure) {
    inFlight--;
    bytesInFlight -= entry.bytes();
    keysInFlight.remove(entry.key());
    notifyAll();
    if (result != null) {
      window.settle(id.seqNum());
      count(result.by().isRepeated());
      undo.storedAfter(result.modIndex() - 1);
    } else if (failure instanceof KvException why) {
      failed(entry, line, id, why);
    } else {
      // An exception thrown here would be lost in the future.
      broken = new IllegalStateException("no way for a request to end", failure);
    }
  }

  private void failed(LoadEntry entry, long line, RequestId id, KvException why) {
    long forgotten = floorIn(why);
    Long start = identity.sessionStart();
    boolean mayBeStored = forgotten > 0 || why.outcome() != Outcome.NOT_APPLIED;
    if (id.seqNum() == 1 && mayBeStored && start != null) {
      // The first entry is stored before all others, but its index is not known.
      undo.storedAfter(start);
    }
    if (forgotten > entries) {
      broken =
          new UsageError(
              forgotten
                  + " entries were stored under "
                  + identity.clientId()
                  + ", more than this file has: that was a different file");
    } else if (id.seqNum() == 1 && forgotten > 0) {
      floor = forgotten;
      window = resumedAt(forgotten);
      progress.startAt(forgotten);
    } else if (why.outcome() == Outcome.APPLIED || forgotten >= id.seqNum()) {
      window.settle(id.seqNum());
      count(true);
    } else {
      // The number is never acknowledged. Otherwise the floor could rise above it, and the next
      // load would consider the entry as stored.
      stop = stop == null || line < stop.line() ? new Stop(line, entry.key(), why) : stop;
    }
  }

  /**
   * Counts a stored entry. In a load with a new identity, duplicates come from the client's own
   * retries.
   */
  private void count(boolean before) {
    if (before && !identity.isFresh()) {
      duplicates++;
    } else {
      stored++;
    }
  }

  /** Returns the floor if the session has forgotten the number, else 0. */
  private static long floorIn(KvException why) {
    String floor = why.details().getOrDefault("floor", "");
    boolean forgotten = why.reason().equals("SEQ_NUM_TOO_OLD") && floor.matches("\\d{1,18}");
    return forgotten ? Long.parseLong(floor) : 0;
  }
}
