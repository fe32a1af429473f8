package raftkv.errors;

/** The documented exit codes of a server process (docs/troubleshooting.md). */
public enum ExitCode {
  /** Stopped on request. */
  CLEAN(0),
  /** Invalid options, or options that contradict each other. */
  USAGE(2),
  /** The port or the directory cannot be used. */
  UNAVAILABLE(10),
  /** The directory belongs to another node or cluster, or another process uses it. */
  IDENTITY(11),
  /** Data that was durable is damaged. */
  DAMAGED(12),
  /** The files have a newer format. */
  NEWER_FORMAT(13),
  /** An invariant is broken: a bug. */
  INVARIANT(14),
  /** A write or force failed. */
  WRITE_FAILED(15),
  /** Out of memory. */
  MEMORY(16),
  /** The members have committed different entries, and an operator has to choose. */
  FORKED(17);

  private final int code;

  ExitCode(int code) {
    this.code = code;
  }

  /** The exit status of the process. */
  public int code() {
    return code;
  }
}
