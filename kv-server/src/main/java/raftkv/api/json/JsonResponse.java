package raftkv.api.json;

import java.util.ArrayDeque;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.net.http.Exchange;
import raftkv.net.http.Head;
import raftkv.ports.Worker;

/** Frames the messages and the status of one call as an HTTP response, in their order. */
final class JsonResponse {

  private static final Logger LOG = LogManager.getLogger("raftkv.http");
  private static final Head OK = new Head(200, JsonError.JSON);

  private final Exchange exchange;
  private final Worker worker;
  private final boolean streaming;

  /** What follows a message that the worker is measuring. The call's allowance bounds it. */
  private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();

  private boolean measuring;
  private boolean begun;

  /** A single response waits for its status. */
  private @Nullable JsonMessage single;

  JsonResponse(Exchange exchange, Worker worker, boolean streaming) {
    this.exchange = exchange;
    this.worker = worker;
    this.streaming = streaming;
  }

  void send(JsonMessage message) {
    inOrder(() -> measure(message));
  }

  /** Ends the response, with an error unless that is null. */
  void finish(@Nullable JsonError error) {
    inOrder(() -> {
      if (streaming) {
        finishStream(error);
      } else {
        finishSingle(error);
      }
    });
  }

  /** Whether everything has left the node. */
  boolean isDrained() {
    return !measuring && exchange.isDrained();
  }

  /** Frees a response that will not be sent. */
  void discard() {
    if (single != null) {
      single.release();
      single = null;
    }
  }

  private void inOrder(Runnable step) {
    if (measuring) {
      waiting.add(step);
    } else {
      step.run();
    }
  }

  private void measure(JsonMessage message) {
    if (message.wireBytes() <= Gateway.LOOP_BYTES) {
      deliver(message, tryMeasure(message));
      return;
    }
    measuring = true;
    worker.execute(() -> {
      boolean measured = tryMeasure(message);
      exchange.execute(() -> resume(message, measured));
    });
  }

  private static boolean tryMeasure(JsonMessage message) {
    try {
      message.measure();
      return true;
    } catch (RuntimeException failure) {
      LOG.error("cannot print a response as JSON", failure);
      return false;
    }
  }

  private void resume(JsonMessage message, boolean measured) {
    measuring = false;
    deliver(message, measured);
    while (!measuring && !waiting.isEmpty()) {
      waiting.remove().run();
    }
  }

  private void deliver(JsonMessage message, boolean measured) {
    if (!measured || exchange.hasEnded()) {
      message.release();
      exchange.abort();
    } else if (streaming) {
      begin(OK);
      exchange.sendChunk(message);
    } else {
      single = message;
    }
  }

  private void begin(Head head) {
    if (!begun) {
      begun = true;
      exchange.beginStream(head);
    }
  }

  private void finishStream(@Nullable JsonError error) {
    begin(error == null ? OK : error.head());
    if (error != null) {
      exchange.sendChunk(error.asLine());
    }
    exchange.endStream();
  }

  private void finishSingle(@Nullable JsonError error) {
    if (error != null) {
      discard();
      error.send(exchange);
    } else if (single != null) {
      exchange.respond(OK, single);
      single = null;
    } else {
      exchange.abort();
    }
  }
}
