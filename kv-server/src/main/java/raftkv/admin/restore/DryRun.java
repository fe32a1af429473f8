package raftkv.admin.restore;

import static raftkv.command.UsageException.check;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;
import raftkv.admin.etcd.EtcdSnapshot;
import raftkv.admin.etcd.EtcdSurvey;
import raftkv.admin.migration.EtcdConfig;
import raftkv.admin.migration.EtcdConfigReader;
import raftkv.admin.migration.Plan;
import raftkv.command.CommandTree;
import raftkv.command.Invocation;
import raftkv.command.Progress;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.DiskFile;

/** {@code restore FILE --dry-run}: the check before a move from etcd. Only reads (ADR 100). */
record DryRun(Invocation call, RestoreRequest.Options options) {
  static final String OPTION = "--dry-run";
  private static final String DEFAULT_DIRECTORY = "/var/lib/raftkv";
  private static final Set<String> ALLOWED =
      Set.of(
          OPTION,
          "--etcd-config",
          "--accept",
          "--data-dir",
          EtcdSnapshot.NO_CHECKSUM,
          EtcdSnapshot.WITHOUT_USERS);

  /** The options that only a dry run has. */
  static final class Words {
    @Option(
        names = OPTION,
        description =
            "From etcd, write nothing, and print the node's configuration, the heap and disk that it"
                + " needs, and all blockers; exits with 2 if there are any. Takes etcd's flags after"
                + " --, and no --id, --members or --cluster.")
    boolean isDryRun;

    @Option(
        names = "--etcd-config",
        paramLabel = "FILE",
        description =
            "With --dry-run, etcd's configuration file, its environment file, or its pod's manifest.")
    @Nullable String etcdConfig;

    @Option(
        names = "--accept",
        paramLabel = "NAME",
        split = ",",
        description =
            "With --dry-run, accept the risk of a blocker that offers this name; repeatable.")
    Set<String> accepted = new HashSet<>();
  }

  /** True even where the flag is parsed as another option's value, so that no restore starts. */
  static boolean isAsked(List<String> arguments) {
    return arguments.subList(0, endOfOptions(arguments)).contains(OPTION);
  }

  private static int endOfOptions(List<String> arguments) {
    return arguments.contains("--") ? arguments.indexOf("--") : arguments.size();
  }

  ExitCode run() throws IOException {
    ParseResult parsed = call.command().getParseResult();
    for (OptionSpec option : parsed.matchedOptions()) {
      check(ALLOWED.contains(option.longestName()), OPTION + " takes no " + option.longestName());
    }
    List<String> arguments = call.arguments();
    int firstFlag = Math.min(endOfOptions(arguments) + 1, arguments.size());
    List<String> flags = arguments.subList(firstFlag, arguments.size());
    // The parser has added etcd's flags to the sources.
    List<String> sources = options.sources.subList(0, options.sources.size() - flags.size());
    Path source = Path.of(CommandTree.onePath(sources, call.command()));
    String directory = parsed.matchedOptionValue("--data-dir", DEFAULT_DIRECTORY);
    check(directory.matches("\\P{Cc}+"), "--data-dir needs the name of a directory");
    EtcdConfig config = EtcdConfigReader.read(options.dryRun.etcdConfig, flags);
    Plan plan = Plan.of(config, survey(source), directory, options.dryRun.accepted);
    plan.lines().forEach(call.out()::println);
    if (call.out().checkError()) {
      throw new StorageFailure(ExitCode.UNAVAILABLE, "the output cannot be written");
    }
    if (plan.blockers() > 0) {
      call.note("blockers: " + plan.blockers() + "; they are listed at the top of the output");
      return ExitCode.USAGE;
    }
    call.note("no blockers");
    return ExitCode.CLEAN;
  }

  private EtcdSurvey survey(Path source) throws IOException {
    Progress progress = call.progress();
    RestoreRequest.Flags flags = options.flags();
    ForeignInput.reject(source, progress);
    check(EtcdSource.recognizes(source, progress), OPTION + " needs a snapshot written by etcd");
    long heapBytes = Runtime.getRuntime().maxMemory();
    try (DiskFile file = EtcdSource.open(source, progress)) {
      return new EtcdSnapshot(file)
          .survey(
              new EtcdSnapshot.Options(flags.noChecksum(), flags.withoutUsers(), heapBytes),
              progress::begin);
    }
  }
}
