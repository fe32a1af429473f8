package raftkv.state.sessions;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Check;

/**
 * Completed requests by ascending sequence number. Most are appended at the end and removed from
 * the front. An array takes less memory than a tree.
 */
public final class CompletedRequests {
  private static final CompletedRequest[] NONE = {};

  private @Nullable CompletedRequest[] completed = NONE;
  private int first;
  private int size;

  public int size() {
    return size;
  }

  public CompletedRequest at(int place) {
    CompletedRequest done = completed[first + place];
    if (done == null) {
      throw new IndexOutOfBoundsException("no completed request at " + place + " of " + size);
    }
    return done;
  }

  /** Returns a copy of the list with the same requests. */
  CompletedRequests copy() {
    CompletedRequests copy = new CompletedRequests();
    if (size > 0) {
      copy.completed = Arrays.copyOfRange(completed, first, first + size);
      copy.size = size;
    }
    return copy;
  }

  @Nullable CompletedRequest find(long seqNum) {
    int place = placeOf(seqNum);
    return place < size && at(place).seqNum == seqNum ? at(place) : null;
  }

  public void add(CompletedRequest done) {
    if (first + size == completed.length) {
      makeRoom();
    }
    int place = first + placeOf(done.seqNum);
    System.arraycopy(completed, place, completed, place + 1, first + size - place);
    completed[place] = done;
    size++;
  }

  /** Replaces the completed request with the same sequence number. */
  void replace(CompletedRequest done) {
    int place = placeOf(done.seqNum);
    Check.that(at(place).seqNum == done.seqNum, "the completed request to replace exists");
    completed[first + place] = done;
  }

  CompletedRequest removeFirst() {
    CompletedRequest done = at(0);
    completed[first++] = null;
    size--;
    if (size == 0) {
      first = 0;
    }
    return done;
  }

  /** Returns the number of completed requests with smaller sequence numbers. */
  private int placeOf(long seqNum) {
    int low = 0;
    int high = size;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (at(middle).seqNum < seqNum) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /**
   * Makes room at the end: moves the requests to the front if half of the array is free there, else
   * doubles the array.
   */
  private void makeRoom() {
    if (first > 0 && first >= completed.length / 2) {
      System.arraycopy(completed, first, completed, 0, size);
      Arrays.fill(completed, size, first + size, null);
    } else {
      @Nullable CompletedRequest[] larger = new CompletedRequest[Math.max(2, 2 * size)];
      System.arraycopy(completed, first, larger, 0, size);
      completed = larger;
    }
    first = 0;
  }
}
