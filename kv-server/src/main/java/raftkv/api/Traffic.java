package raftkv.api;

import java.util.concurrent.atomic.LongAdder;

/** Counts the bytes of gRPC messages. gRPC reports an unknown size as -1. Thread-safe. */
public final class Traffic {
  private final LongAdder sent = new LongAdder();
  private final LongAdder received = new LongAdder();

  void sent(long bytes) {
    sent.add(Math.max(0, bytes));
  }

  void received(long bytes) {
    received.add(Math.max(0, bytes));
  }

  public long sentBytes() {
    return sent.sum();
  }

  public long receivedBytes() {
    return received.sum();
  }
}
