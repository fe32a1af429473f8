package raftkv.cli.load;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.options.CommandText;
import raftkv.cli.common.options.RootCommand;
import raftkv.client.KeyRange;

/**
 * The commands that take back the entries of a file. A revert also takes back what others have
 * written to its keys, so each covers as few as it can: the common prefix of the file's keys in one
 * top-level folder.
 *
 * <p>Synchronized, because results arrive on the client's loop, and an interrupt prints it.
 */
public final class LoadUndo {
  /** With more top-level folders, one command reverts the common prefix of all keys. */
  static final int MAX_COMMANDS = 8;

  private static final long NONE = Long.MAX_VALUE;

  private final RootCommand root;
  private final String options;

  /** Has at most one folder more than {@link #MAX_COMMANDS}. */
  private final Map<String, KeyRange> byFolder = new TreeMap<>();

  private @Nullable KeyRange all;

  /** The last index before the first write. */
  private long indexBefore = NONE;

  /**
   * Creates the undo of nothing.
   *
   * @param attachesLeases whether the writes give their keys a lease or TTL
   */
  public LoadUndo(RootCommand root, boolean attachesLeases) {
    this.root = root;
    this.options = attachesLeases ? " --replace-leased" : "";
  }

  /** Adds a key before it is sent, because its outcome may stay unknown. */
  public synchronized void cover(String key) {
    KeyRange one = KeyRange.key(key);
    all = all == null ? one : union(all, one);
    if (byFolder.size() <= MAX_COMMANDS) {
      int slash = key.indexOf('/', 1);
      byFolder.merge(slash < 0 ? key : key.substring(0, slash), one, LoadUndo::union);
    }
  }

  /** Notes that an entry was stored after this index. */
  public synchronized void storedAfter(long index) {
    indexBefore = Math.min(indexBefore, index);
  }

  /** Returns one line for a shell, or null if no entry is known to be stored. */
  public synchronized @Nullable String command() {
    if (all == null || indexBefore == NONE) {
      return null;
    }
    String target = "--to " + indexBefore + options;
    return ranges().stream()
        .map(keys ->
            CommandText.revert(root, keys, target + (isWholeStore(keys) ? " --dry-run" : "")))
        .collect(Collectors.joining(" && "));
  }

  /** Prints the command on stderr, if there is one. It is never shortened. */
  public synchronized void print() {
    String command = command();
    if (command == null) {
      return;
    }
    root.terminal().out().flush();
    root.terminal().message("kv-cli: to undo: " + command);
    if (ranges().stream().anyMatch(LoadUndo::isWholeStore)) {
      root.terminal()
          .message(
              "  That only lists the changes, which include others' writes. To apply them, omit --dry-run.");
    } else if (coversPrefix()) {
      root.terminal()
          .message("  That also takes back others' writes under the prefix: try --dry-run first.");
    }
    root.terminal().err().flush();
  }

  /** Whether the command also reverts keys that the file does not have. */
  synchronized boolean coversPrefix() {
    return ranges().stream().anyMatch(KeyRange.Prefix.class::isInstance);
  }

  /**
   * Such an undo is a dry run, because a script is not asked before it deletes the new keys of
   * every other client. Many users of etcd start every key with a slash.
   */
  private static boolean isWholeStore(KeyRange keys) {
    return keys.equals(KeyRange.all()) || keys.equals(KeyRange.prefix("/"));
  }

  private List<KeyRange> ranges() {
    return all != null && byFolder.size() > MAX_COMMANDS
        ? List.of(all)
        : List.copyOf(byFolder.values());
  }

  private static KeyRange union(KeyRange one, KeyRange other) {
    if (one.equals(other)) {
      return one;
    }
    String first = CommandText.keyOrPrefix(one);
    String second = CommandText.keyOrPrefix(other);
    int end = 0;
    while (end < Math.min(first.length(), second.length())
        && first.codePointAt(end) == second.codePointAt(end)) {
      end += Character.charCount(first.codePointAt(end));
    }
    return KeyRange.prefix(first.substring(0, end));
  }
}
