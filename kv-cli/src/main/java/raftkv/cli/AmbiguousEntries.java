package raftkv.cli;

import raftkv.client.Keys;
import raftkv.client.KvEntry;
import raftkv.client.KvValue;

/**
 * Counts entries that a list does not show unambiguously: they have line ends, or load would read
 * them differently.
 */
final class AmbiguousEntries {
  private final boolean keysOnly;
  private final boolean keysAreEscaped;
  private long withLineEnds;
  private long others;

  AmbiguousEntries(boolean keysOnly, boolean keysAreEscaped) {
    this.keysAreEscaped = keysAreEscaped;
    this.keysOnly = keysOnly;
  }

  void add(KvEntry entry) {
    String rawKey = keysAreEscaped ? "" : entry.key();
    if (hasLineEnd(rawKey) || (!keysOnly && hasLineEnd(entry.value().toText()))) {
      withLineEnds++;
    } else if (!keysOnly && isReadDifferently(rawKey, entry.value())) {
      others++;
    }
  }

  private static boolean hasLineEnd(String text) {
    return text.indexOf('\n') >= 0 || text.endsWith("\r");
  }

  private static boolean isReadDifferently(String key, KvValue value) {
    return Keys.isBinary(key)
        || key.indexOf(' ') >= 0
        || key.indexOf('\t') >= 0
        || key.indexOf('\\') >= 0
        || value instanceof KvValue.Raw
        || value.toText().indexOf('\\') >= 0;
  }

  /** Whether a reader of lines would find entries that do not exist. */
  boolean breaksLines() {
    return withLineEnds > 0;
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
