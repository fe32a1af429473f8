package raftkv.ports;

/** A value could not be read from this node's disk. */
public final class ValueUnavailable extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final boolean damaged;

  public ValueUnavailable(String message, boolean damaged) {
    super(message);
    this.damaged = damaged;
  }

  /** False if the request may simply be repeated, for example after a shortage of descriptors. */
  public boolean isDamaged() {
    return damaged;
  }
}
