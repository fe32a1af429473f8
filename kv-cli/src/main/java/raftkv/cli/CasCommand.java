package raftkv.cli;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Stack;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.advice.FailureReporter;
import raftkv.cli.common.advice.ForgottenResult;
import raftkv.cli.common.options.DurationText;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.ResultPrinter;
import raftkv.client.Compare;
import raftkv.client.CompareAndSetResult;
import raftkv.client.Condition;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.KvException;
import raftkv.client.KvValue;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.client.TxnResult;

/** Stores a value if a condition holds. */
@Command(name = "cas", description = "Compare and set: store a value only if a condition holds.")
final class CasCommand implements Subcommand {
  @ParentCommand private @Nullable RootCommand root;
  @Mixin private WriteFlags flags = new WriteFlags();

  @Option(
      names = "--if-value",
      parameterConsumer = LiteralWord.class,
      paramLabel = "VALUE",
      description = "Require this current value.")
  private @Nullable String ifValue;

  @Option(
      names = "--if-index",
      paramLabel = "INDEX",
      description = "Require this mod_index, the index of the key's last change.")
  private @Nullable Long ifIndex;

  @Option(names = "--if-absent", description = "Require that the key does not exist.")
  private boolean ifAbsent;

  @Option(
      names = "--ttl",
      paramLabel = "TIME",
      converter = DurationText.class,
      description = "If the value is stored, expire the key after this time, such as 30s.")
  private @Nullable Duration ttl;

  @Parameters(index = "0", paramLabel = "KEY", description = "Key.")
  private String key = "";

  @Parameters(index = "1", paramLabel = "VALUE", description = "The new value; - for stdin.")
  private String value = "";

  @Override
  public boolean changesCluster() {
    return true;
  }

  @Override
  public Integer call() throws IOException {
    RootCommand shared = Objects.requireNonNull(root);
    key = shared.key(key);
    KvValue wanted = shared.terminal().value(value);
    try {
      CompareAndSetResult result = store(shared.client(), wanted);
      return print(shared.printer(), result);
    } catch (KvException failure) {
      int code = new FailureReporter(shared).report("cas '" + key + "'", failure);
      return ForgottenResult.exitCode(failure, code);
    }
  }

  private CompareAndSetResult store(KvClient client, KvValue wanted) {
    if (ttl == null) {
      return client.compareAndSet(key, condition(), wanted, flags.options());
    }
    // CompareAndSet has no TTL.
    TxnOperation put = TxnOperation.put(key, wanted).withTtl(ttl);
    TxnOperation get = TxnOperation.get(key);
    TxnResult result = client.txn(when(condition()).then(put, get).otherwise(get), flags.options());
    KvEntry entry = result.entry(result.results().size() - 1);
    return new CompareAndSetResult(result.succeeded(), result.index(), entry, result.by());
  }

  private Txn when(Condition condition) {
    if (condition instanceof Condition.ValueIs expected) {
      return Txn.when(Compare.value(key, Compare.Relation.EQUAL, expected.value()));
    }
    if (condition instanceof Condition.ModIndexIs expected) {
      // In a transaction, a missing key would match the index 0.
      return Txn.when(Compare.exists(key), Compare.modIndex(key, expected.modIndex()));
    }
    return Txn.when(Compare.absent(key));
  }

  private Condition condition() {
    List<Condition> given = new ArrayList<>();
    if (ifValue != null) {
      given.add(new Condition.ValueIs(KvValue.of(ifValue)));
    }
    if (ifIndex != null) {
      given.add(new Condition.ModIndexIs(ifIndex));
    }
    if (ifAbsent) {
      given.add(new Condition.Absent());
    }
    if (given.size() != 1) {
      throw new UsageError("cas requires exactly one of --if-value, --if-index and --if-absent");
    }
    return given.get(0);
  }

  private int print(ResultPrinter printer, CompareAndSetResult result) {
    Json json =
        new Json()
            .withKey("key", key)
            .with("succeeded", result.succeeded())
            .with("index", result.index())
            .with("deduplicated", result.by().deduplicated());
    KvEntry entry = result.entry();
    if (entry != null) {
      json.with("entry", ResultPrinter.entry(entry));
    }
    String duplicate = flags.duplicateMark(result.by());
    if (result.succeeded()) {
      printer.print(key + " stored at index " + result.index() + duplicate, json);
      return ExitCode.DONE;
    }
    printer.printNegative(
        "not stored, condition not met: " + ResultPrinter.shown(entry) + duplicate, json);
    return ExitCode.NOT_MET;
  }

  /** Accepts any word as the option's value, even one that is an option, such as -v. */
  static final class LiteralWord implements CommandLine.IParameterConsumer {
    @Override
    public void consumeParameters(
        Stack<String> words,
        CommandLine.Model.ArgSpec option,
        CommandLine.Model.CommandSpec command) {
      if (words.isEmpty()) {
        throw new CommandLine.ParameterException(
            command.commandLine(), "Missing value for " + option);
      }
      option.setValue(words.pop());
    }
  }
}
