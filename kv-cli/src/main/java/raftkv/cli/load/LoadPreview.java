package raftkv.cli.load;

import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import raftkv.cli.common.BulkRequests;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Futures;
import raftkv.cli.common.ResultPrinter;
import raftkv.cli.common.RootCommand;
import raftkv.cli.common.UsageError;
import raftkv.client.GetResult;
import raftkv.client.KvEntry;
import raftkv.client.KvException;
import raftkv.client.KvValue;
import raftkv.client.ReadMode;

/**
 * Compares the entries of a file with the cluster, in order, before any is stored. It holds only
 * the entries whose reads are in flight.
 */
public final class LoadPreview {
  /** What storing an entry would do to the current value. */
  enum Effect {
    CREATE,
    UPDATE,
    UNCHANGED
  }

  private final RootCommand root;
  private final BiConsumer<String, Effect> listener;
  private final BulkRequests reads = new BulkRequests(BulkRequests.LARGE_RESPONSES);

  LoadPreview(RootCommand root, BiConsumer<String, Effect> listener) {
    this.root = root;
    this.listener = listener;
  }

  /**
   * Returns the preview for a file with warnings. Its methods throw a {@link UsageError} at the
   * first entry that would replace a value, or whose key the user may not read.
   */
  public static LoadPreview refusingOverwrites(RootCommand root) {
    return new LoadPreview(
        root,
        (key, effect) -> {
          if (effect == Effect.UPDATE) {
            throw refusal(key);
          }
        });
  }

  /** The error for a file with warnings that would replace the value of this key. */
  static UsageError refusal(String key) {
    return new UsageError(
        ("the file has warnings, and would overwrite '" + key + "': ")
            + "correct it, or add --force (nothing was stored)");
  }

  /** Starts to compare an entry. */
  public void add(String key, KvValue value) {
    reads.send(
        () -> {
          CompletableFuture<GetResult> read = root.client().async().get(key, ReadMode.LINEARIZABLE);
          return () -> {
            listener.accept(key, effect(key, value, read));
            return ExitCode.DONE;
          };
        });
  }

  /** Waits until all entries are compared. */
  public void finish() {
    reads.end(new ResultPrinter(root));
  }

  private static Effect effect(String key, KvValue value, CompletableFuture<GetResult> read) {
    KvEntry current;
    try {
      current = Futures.on(read).entry();
    } catch (KvException failure) {
      if (!failure.reason().equals(KvException.PERMISSION_DENIED)) {
        throw failure;
      }
      throw new UsageError(
          ("cannot tell whether '" + key + "' would be overwritten, without READ permission; ")
              + "--force stores the file unchecked (nothing was stored)");
    }
    if (current == null) {
      return Effect.CREATE;
    }
    return current.value().equals(value) ? Effect.UNCHANGED : Effect.UPDATE;
  }
}
