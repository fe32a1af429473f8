package raftkv.errors;

/**
 * A resource that the node's files have run out of. A shortage is temporary: the node repeats the
 * failed call until it succeeds, and refuses writes until then.
 */
public enum Shortage {
  /** Space on the disk, or within a quota. */
  ROOM("disk full"),
  /** File descriptors of this process or of the machine. */
  DESCRIPTORS("too many open files"),
  /** Memory of the operating system. */
  MEMORY("out of memory");

  private final String condition;

  Shortage(String condition) {
    this.condition = condition;
  }

  /** The name of the shortage in the node's status and in log lines. */
  public String condition() {
    return condition;
  }
}
