package raftkv.cli;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.AtExit;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.advice.FailureReporter;
import raftkv.cli.common.cluster.BulkRequests;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.input.Input;
import raftkv.cli.common.options.DurationText;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.ResultPrinter;
import raftkv.cli.load.LoadEntry;
import raftkv.cli.load.LoadFile;
import raftkv.cli.load.LoadRun;
import raftkv.cli.load.LoadUndo;
import raftkv.client.KvException;
import raftkv.client.KvValue;
import raftkv.client.Lifetime;
import raftkv.client.PutResult;
import raftkv.client.WriteOptions;
import raftkv.client.session.Outcome;

/** Stores one value, or all entries of a file. */
@Command(
    name = "put",
    description = "Store a value under a key, or many from a file.",
    customSynopsis = {
      "kv-cli put [options] KEY VALUE",
      "       kv-cli put [options] KEY -              (value from stdin)",
      "       kv-cli put [options] --from FILE|-      (lines of key, space, value)",
    },
    footer = {
      "",
      "With --from, --timeout applies to each line. A timeout or unknown outcome"
          + " stops the command; a rejected line is reported and skipped. As with 'load', a"
          + " doubtful file is refused, and the undo is printed.",
    })
final class PutCommand implements Subcommand {
  /** The file of --from is held in memory. The rest of the heap is for the copies in flight. */
  private static final long MAX_FROM_BYTES = Runtime.getRuntime().maxMemory() / 4;

  private static final int ENTRY_OVERHEAD_BYTES = 128;

  @ParentCommand private @Nullable RootCommand root;
  @Mixin private WriteFlags flags = new WriteFlags();

  @Option(
      names = "--from",
      paramLabel = "FILE",
      description = "Store each line of the file: key, space, value; - for stdin.")
  private @Nullable String from;

  @Option(
      names = "--from-file",
      hidden = true,
      paramLabel = "FILE",
      description = "The same as 'load FILE': with escapes, progress and resuming.")
  private @Nullable String fromFile;

  @Option(names = "--force", description = "With --from: accept doubtful lines and an empty file.")
  private boolean force;

  @Option(
      names = "--ttl",
      paramLabel = "TIME",
      converter = DurationText.class,
      description = "Expire the key after this time, such as 30s. A later put replaces the TTL.")
  private @Nullable Duration ttl;

  @Option(
      names = "--lease",
      paramLabel = "ID",
      description = "Attach the key to this lease; see 'kv-cli help lease'.")
  private @Nullable Long lease;

  @Parameters(arity = "0..2", paramLabel = "KEY VALUE", description = "The value may be -.")
  private List<String> words = List.of();

  @Override
  public boolean changesCluster() {
    return true;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    RootCommand shared = Objects.requireNonNull(root);
    String load = fromFile;
    if (load != null) {
      if (!words.isEmpty() || from != null || ttl != null || lease != null) {
        throw new UsageError("--from-file cannot be combined with a key, --from, --ttl or --lease");
      }
      return new LoadRun(
              shared, load, new LoadRun.Options(LoadEntry.Style.ESCAPED, "", force, false))
          .run(flags.loadClientId(), flags.sessionStart());
    }
    WriteOptions options = flags.options();
    String file = from;
    if (file != null) {
      if (!words.isEmpty() || flags.hasId()) {
        throw new UsageError("--from cannot be combined with a key, a value or a request id");
      }
      return putAll(shared, valuesOf(file, shared), options);
    }
    if (force) {
      throw new UsageError("--force requires --from");
    }
    if (words.size() != 2) {
      throw new UsageError(ArgumentErrors.notKeyAndValue(words));
    }
    KvValue value = shared.terminal().value(words.get(1));
    String key = shared.key(words.get(0));
    return end(shared, key, () -> shared.client().put(key, value, lifetime(), options));
  }

  private Lifetime lifetime() {
    Duration time = ttl;
    Long id = lease;
    if (time != null && id != null) {
      throw new UsageError("--ttl and --lease cannot be combined");
    }
    if (time != null) {
      return new Lifetime.Ttl(time);
    }
    return id == null ? Lifetime.UNLIMITED : new Lifetime.OfLease(id);
  }

  /**
   * Reads the keys and values of a file; "-" means stdin. A key may occur only once, because the
   * order of concurrent writes to a key is undefined.
   *
   * @throws UsageError if a line is invalid or doubtful
   */
  private Map<String, KvValue> valuesOf(String file, RootCommand shared) throws IOException {
    Map<String, KvValue> values = new LinkedHashMap<>();
    InputStream in = Input.of(file, shared.terminal().in());
    String name = Input.isStdin(file) ? "stdin" : file;
    long heldBytes = 0;
    try (LoadFile.Lines lines =
        new LoadFile.Lines(in, name, LoadEntry.Style.RAW, LoadEntry.Limits.NONE)) {
      for (LoadEntry entry = lines.next(); entry != null; entry = lines.next()) {
        heldBytes += ENTRY_OVERHEAD_BYTES + entry.bytes();
        if (heldBytes > MAX_FROM_BYTES) {
          throw new UsageError(
              name
                  + " is too large for --from: use 'kv-cli load --raw', or raise -Xmx in KV_JAVA_OPTS");
        }
        if (!force) {
          lines.refuseIfDoubtful(LoadFile.OR_FORCE);
        }
        if (values.put(entry.key(), entry.value()) != null) {
          throw lines.mistake("duplicate key '" + entry.key() + "'");
        }
      }
    }
    if (values.isEmpty() && !force) {
      throw LoadFile.noEntries(name);
    }
    return values;
  }

  /**
   * Stores all entries and reports each in the order of the file. Returns the most severe exit
   * code.
   */
  private int putAll(RootCommand shared, Map<String, KvValue> values, WriteOptions options) {
    ResultPrinter printer = shared.printer();
    AtomicInteger stored = new AtomicInteger();
    AtomicInteger unknown = new AtomicInteger();
    BulkRequests writes = new BulkRequests(BulkRequests.SMALL_RESPONSES);
    LoadUndo undo = new LoadUndo(shared, ttl != null || lease != null);
    AtExit interrupt = new AtExit(undo::print);
    int code;
    try {
      values.forEach((key, value) ->
          writes.send(() -> {
            var put = send(shared, key, value, options, undo);
            return () -> {
              int ended = end(shared, key, () -> Futures.on(put));
              stored.addAndGet(ended == ExitCode.DONE ? 1 : 0);
              unknown.addAndGet(ended == ExitCode.UNKNOWN ? 1 : 0);
              return ended;
            };
          }));
      code = writes.end(printer);
    } finally {
      interrupt.forget();
    }
    if (!printer.isJson()) {
      String more = unknown.get() == 0 ? "" : ", and perhaps " + unknown + " more";
      shared.terminal().out().println(stored + " of " + values.size() + " keys stored" + more);
    }
    undo.print();
    return code;
  }

  /** Sends an entry of a file. The undo learns its index at once: results arrive in any order. */
  private CompletableFuture<PutResult> send(
      RootCommand shared, String key, KvValue value, WriteOptions options, LoadUndo undo) {
    undo.cover(key);
    return shared
        .client()
        .async()
        .put(key, value, lifetime(), options)
        .thenApply(result -> {
          undo.storedAfter(result.modIndex() - 1);
          return result;
        });
  }

  /** Waits for a put, reports its result and returns the exit code. */
  private int end(RootCommand shared, String key, Supplier<PutResult> put) {
    try {
      PutResult result = put.get();
      print(shared.printer(), key, result);
      return ExitCode.DONE;
    } catch (KvException failure) {
      int code = new FailureReporter(shared).report("put '" + key + "'", failure);
      return failure.outcome() == Outcome.APPLIED ? ExitCode.DONE : code;
    }
  }

  /** Prints the index and the version, and whether the request was a duplicate. */
  private void print(ResultPrinter printer, String key, PutResult result) {
    String sentence =
        key
            + " stored at index "
            + result.modIndex()
            + ", version "
            + result.version()
            + flags.duplicateMark(result.by());
    Json json =
        new Json()
            .withKey("key", key)
            .with("mod_index", result.modIndex())
            .with("create_index", result.createIndex())
            .with("version", result.version())
            .with("deduplicated", result.by().deduplicated())
            .with("node", result.by().nodeId())
            .with("applied_index", result.by().appliedIndex());
    printer.print(sentence, ResultPrinter.withLease(json, result.leaseId()));
  }
}
