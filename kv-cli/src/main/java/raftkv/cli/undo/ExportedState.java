package raftkv.cli.undo;

import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.options.CommandText;
import raftkv.cli.load.LoadEntry;
import raftkv.cli.load.LoadFile;
import raftkv.client.KeyRange;
import raftkv.client.Keys;
import raftkv.client.KvEntry;

/**
 * The keys of a range in an export, as the target of a revert. A key that the file lacks gets
 * deleted, so only a complete export is accepted.
 */
public final class ExportedState implements RevertPlan.State {
  /** An export says that a key had a lease, but not which. */
  public static final long SOME_LEASE = -1;

  private final LoadFile.Lines lines;
  private final String name;
  private final KeyRange keys;
  private final byte[] selected;
  private byte[] lastKey = {};
  private boolean wasLeased;

  /** An ignored key that no export of the file's prefix would have. It may be a misspelled one. */
  private @Nullable String strayKey;

  public ExportedState(LoadFile.Lines lines, String name, KeyRange keys) {
    this.lines = lines;
    this.name = name;
    this.keys = keys;
    this.selected = Keys.toBytes(CommandText.keyOrPrefix(keys));
  }

  @Override
  public @Nullable KvEntry next() throws IOException {
    while (true) {
      LoadEntry entry = lines.nextOrLeased();
      if (!lines.isExport(entry == null)) {
        throw new UsageError(name + " is not the output of 'kv-cli export' or 'kv-server extract'");
      }
      if (entry == null) {
        return null;
      }
      byte[] key = Keys.toBytes(entry.key());
      int order = Arrays.compareUnsigned(key, lastKey);
      if (order < 0 || (order == 0 && !wasLeased)) {
        throw lines.mistake("the keys must be unique and sorted, as in an export");
      }
      lastKey = key;
      wasLeased = lines.isLeased();
      // The entry of a leased key follows its mark, which has already stood for it.
      if (order > 0 && isSelected(key)) {
        return new KvEntry(entry.key(), entry.value(), 0, 0, 0, wasLeased ? SOME_LEASE : 0);
      }
      if (order > 0 && !lines.prefixes().isEmpty() && !isCovered(key)) {
        strayKey = entry.key();
      }
    }
  }

  private boolean isSelected(byte[] key) {
    return keys instanceof KeyRange.Key ? Arrays.equals(key, selected) : startsWith(key, selected);
  }

  private boolean isCovered(byte[] key) {
    return lines.prefixes().stream().anyMatch(prefix -> startsWith(key, prefix));
  }

  /** Refuses to delete a key that the file may not cover. Called after the last entry. */
  void checkDeletion(String key) {
    String cause;
    if (lines.prefixes().isEmpty()) {
      cause = " does not record its prefix";
    } else if (!isCovered(Keys.toBytes(key))) {
      cause = " has only keys with prefix '" + Keys.of(lines.prefixes().get(0)) + "'";
    } else if (strayKey != null) {
      cause = " has '" + strayKey + "' outside its own prefix";
    } else {
      return;
    }
    throw new UsageError(
        (name + cause + ", and '" + key + "' would be deleted: ")
            + "check the file and the prefix, or use --force (nothing was changed)");
  }

  private static boolean startsWith(byte[] key, byte[] prefix) {
    return key.length >= prefix.length
        && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
  }
}
