package raftkv.errors;

/** Implemented by exceptions for unreadable bytes that can tell damage from a newer format. */
public interface VersionedRefusal {
  /** Whether a newer version wrote the bytes; if so, they are not damaged. */
  boolean isNewerFormat();
}
