package raftkv.simulation.net;

/** State of the one-way link from one node to another. */
final class Link {
  /** The dialler's stream is established. */
  boolean up;

  /** Messages in this direction are dropped silently. */
  boolean cut;

  /**
   * A long one-way fault: the receiver gets no messages in this direction. The receiver can still
   * dial the sender, as from behind a firewall.
   */
  boolean unheard;

  /** Increases when a stream begins or ends. Messages of earlier streams are lost. */
  long number;

  /** Arrival time of the last message. Later messages arrive no earlier, unless reordered. */
  long lastArrivalNanos;

  /** Until when the link transmits what was sent so far. */
  long busyUntilNanos;

  /** Added to the latency of each message. */
  long delayNanos;

  /** An attempt to connect is scheduled. */
  boolean dialling;

  /** Until when the dialler needs this link, even if the other node is not a member. */
  long neededUntilNanos;

  /** A check is scheduled that closes the link if it is idle. */
  boolean expiring;

  boolean passes() {
    return !cut && !unheard;
  }

  void goDown() {
    up = false;
    number++;
  }

  void comeUp() {
    up = true;
    number++;
    lastArrivalNanos = 0;
    busyUntilNanos = 0;
  }
}
