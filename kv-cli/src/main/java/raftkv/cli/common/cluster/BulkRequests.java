package raftkv.cli.common.cluster;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.output.ResultPrinter;

/**
 * Sends several requests at once and reports their results in order. The number in flight is
 * limited, so that the timeout of a request starts only when the client can send it, and the
 * responses fit into the heap.
 */
public final class BulkRequests {
  /**
   * The width for small responses: twice the number that a client has in flight, so that it stays
   * busy while the oldest request is awaited.
   */
  public static final int SMALL_RESPONSES = 128;

  /** The width for responses with a value, which may have 1.75 MiB. */
  public static final int LARGE_RESPONSES = 16;

  private final int width;
  private final Deque<IntSupplier> inFlight = new ArrayDeque<>();
  private int code = ExitCode.DONE;
  private int unsent;

  /**
   * Set after a request failed because the cluster is unavailable. Further requests would time out
   * one after another.
   */
  private boolean unavailable;

  public BulkRequests(int width) {
    this.width = width;
  }

  /**
   * Sends a request, unless an earlier one found the cluster unavailable.
   *
   * @param request sends the request; its result waits for the answer, reports it and returns the
   *     exit code
   */
  public void send(Supplier<IntSupplier> request) {
    if (inFlight.size() == width) {
      endOldest();
    }
    if (unavailable) {
      unsent++;
    } else {
      inFlight.add(request.get());
    }
  }

  /** Waits for all requests and returns the most severe exit code. */
  public int end(ResultPrinter printer) {
    while (!inFlight.isEmpty()) {
      endOldest();
    }
    if (unsent > 0) {
      printer.note("the last " + unsent + " keys were not sent");
    }
    return code;
  }

  private void endOldest() {
    int ended = inFlight.remove().getAsInt();
    unavailable |= ended == ExitCode.UNAVAILABLE || ended == ExitCode.UNKNOWN;
    code = ExitCode.worse(code, ended);
  }
}
