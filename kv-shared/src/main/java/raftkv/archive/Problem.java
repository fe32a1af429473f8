package raftkv.archive;

/**
 * A finding about an archive.
 *
 * @param message names the file, or the entries that are missing
 */
public record Problem(Kind kind, String message) {
  /** What is wrong. */
  public enum Kind {
    MISSING,
    DAMAGED,
    /** The directory has the files of several clusters, and none was chosen. */
    FOREIGN,
    NEWER_FORMAT,
    /** The file may be intact, but reading it failed. */
    UNREADABLE,
    /** Not a fault of the files, but worth knowing. */
    NOTE
  }
}
