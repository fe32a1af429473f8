package raftkv.cli;

import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.UsageError;
import raftkv.cli.undo.RevertPlan;
import raftkv.client.KeyRange;
import raftkv.client.Keys;
import raftkv.client.KvEntry;

/**
 * The keys of a range in an export, as the target of a revert. A key that the file lacks gets
 * deleted, so only a complete export is accepted.
 */
final class ExportedState implements RevertPlan.State {
  private final LoadFile.Lines lines;
  private final String name;
  private final KeyRange keys;
  private final byte[] selected;
  private byte[] firstKey = {};
  private byte[] lastKey = {};
  private boolean hasSelectedKey;

  ExportedState(LoadFile.Lines lines, String name, KeyRange keys) {
    this.lines = lines;
    this.name = name;
    this.keys = keys;
    this.selected = Keys.toBytes(KeyOrPrefix.text(keys));
  }

  @Override
  public @Nullable KvEntry next() throws IOException {
    while (true) {
      LoadEntry entry = lines.next();
      if (!lines.isExport(entry == null)) {
        throw new UsageError(name + " is not the output of 'kv-cli export' or 'kv-server extract'");
      }
      if (entry == null) {
        return null;
      }
      byte[] key = Keys.toBytes(entry.key());
      if (Arrays.compareUnsigned(key, lastKey) <= 0) {
        throw lines.mistake("the keys must be unique and sorted, as in an export");
      }
      firstKey = firstKey.length == 0 ? key : firstKey;
      lastKey = key;
      if (keys instanceof KeyRange.Key ? Arrays.equals(key, selected) : startsWith(key, selected)) {
        hasSelectedKey = true;
        return new KvEntry(entry.key(), entry.value(), 0, 0, 0);
      }
    }
  }

  /**
   * Refuses to delete a key that the file may lack only because it was made for another prefix. An
   * export does not record its prefix, so the folder that all its keys share stands in for it.
   * Called after the last entry.
   */
  void checkDeletion(String key) {
    String advice = ": check the file and the prefix, or use --force (nothing was changed)";
    if (!hasSelectedKey) {
      throw new UsageError(
          name + " has none of the selected keys, so all of them would be deleted" + advice);
    }
    byte[] folder = sharedFolder();
    if (!startsWith(Keys.toBytes(key), folder)) {
      throw new UsageError(
          name
              + (" has only keys with prefix '" + Keys.of(folder) + "', ")
              + ("so '" + key + "' would be deleted" + advice));
    }
  }

  /** The common prefix of the file's keys, up to its last slash if it has one. */
  private byte[] sharedFolder() {
    int mismatch = Arrays.mismatch(firstKey, lastKey);
    int length = mismatch < 0 ? firstKey.length : mismatch;
    int end = length;
    while (end > 0 && firstKey[end - 1] != '/') {
      end--;
    }
    return Arrays.copyOf(firstKey, end == 0 ? length : end);
  }

  private static boolean startsWith(byte[] key, byte[] prefix) {
    return key.length >= prefix.length
        && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
  }
}
