package raftkv.errors;

import java.io.IOException;

/**
 * The force of a directory failed. Files that were created, renamed or deleted since the last force
 * may change back after a crash, and this cannot be repaired. The node ends for any cause, even a
 * shortage.
 */
public final class DirectoryNotForced extends IOException {
  private static final long serialVersionUID = 1L;

  public DirectoryNotForced(IOException cause) {
    super("the directory was not forced: " + cause.getMessage(), cause);
  }
}
