package raftkv.cli;

import raftkv.client.KvEntry;
import raftkv.client.KvValue;

/**
 * Counts entries that a list does not show unambiguously: they have line ends, or load would read
 * them differently.
 */
final class AmbiguousEntries {
  private final boolean keysOnly;
  private long withLineEnds;
  private long others;

  AmbiguousEntries(boolean keysOnly) {
    this.keysOnly = keysOnly;
  }

  void add(KvEntry entry) {
    if (hasLineEnd(entry.key()) || (!keysOnly && hasLineEnd(entry.value().toText()))) {
      withLineEnds++;
    } else if (!keysOnly && isReadDifferently(entry)) {
      others++;
    }
  }

  private static boolean hasLineEnd(String text) {
    return text.indexOf('\n') >= 0 || text.endsWith("\r");
  }

  private static boolean isReadDifferently(KvEntry entry) {
    String key = entry.key();
    return key.indexOf(' ') >= 0
        || key.indexOf('\t') >= 0
        || key.indexOf('\\') >= 0
        || entry.value() instanceof KvValue.Raw
        || entry.value().toText().indexOf('\\') >= 0;
  }

  boolean isEmpty() {
    return withLineEnds + others == 0;
  }

  /** Returns a sentence about these entries. */
  @Override
  public String toString() {
    if (keysOnly) {
      return "keys with newlines: " + withLineEnds + "; use '-o json' to tell them apart";
    }
    String lineEnds = withLineEnds == 0 ? "" : "with newlines: " + withLineEnds;
    String rest =
        others == 0 ? "" : "with binary data, backslashes, or spaces in the key: " + others;
    return "entries "
        + lineEnds
        + (withLineEnds == 0 || others == 0 ? "" : ", ")
        + rest
        + "; 'kv-cli load' would misread this list, so use 'kv-cli export'";
  }
}
