package raftkv.state.model;

import raftkv.errors.VersionedRefusal;
import raftkv.raft.Bytes;
import raftkv.raft.MalformedBody;

/**
 * Malformed bytes or arguments of commands, answers or limits. A proposal is refused; a committed
 * entry stops the node.
 */
public final class MalformedInput extends IllegalArgumentException implements VersionedRefusal {
  private static final long serialVersionUID = 1L;

  private final boolean newerFormat;

  private MalformedInput(String sentence, boolean newerFormat) {
    super(sentence);
    this.newerFormat = newerFormat;
  }

  /** Creates the error for input that is malformed in every version. */
  public static MalformedInput because(String sentence) {
    return new MalformedInput(sentence, false);
  }

  /** Creates the error for input of a newer version. The sentence names both versions. */
  public static MalformedInput newer(String what, int found, int newestKnown) {
    return new MalformedInput(
        what + " " + found + " is not known to this version (newest: " + newestKnown + ")", true);
  }

  /** Creates the error for a part that the Raft core could not decode. */
  public static MalformedInput in(String part, MalformedBody cause) {
    return new MalformedInput(part + ": " + cause.getMessage(), cause.isNewerFormat());
  }

  /** Throws unless the condition holds. For constant sentences only. */
  public static void unless(boolean holds, String sentence) {
    if (!holds) {
      throw because(sentence);
    }
  }

  /** Throws unless there are between 1 and {@code max} bytes. */
  public static void unlessSized(Bytes bytes, int max, String what) {
    if (bytes.length() == 0) {
      throw because(what + " is empty");
    }
    if (bytes.length() > max) {
      throw because(what + " is longer than " + max + " bytes");
    }
  }

  @Override
  public boolean isNewerFormat() {
    return newerFormat;
  }
}
