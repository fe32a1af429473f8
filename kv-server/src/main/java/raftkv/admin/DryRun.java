package raftkv.admin;

import static raftkv.admin.ToolArguments.check;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import raftkv.admin.etcd.EtcdSnapshot;
import raftkv.admin.etcd.EtcdSurvey;
import raftkv.admin.migration.EtcdConfig;
import raftkv.admin.migration.EtcdConfigReader;
import raftkv.admin.migration.Plan;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.DiskFile;

/** {@code restore FILE --dry-run}: the check before a move from etcd. Only reads (ADR 100). */
record DryRun(PrintStream out, Consumer<String> notes, Progress progress) {
  static final String OPTION = "--dry-run";
  static final String USAGE =
      "kv-server restore FILE --dry-run [--data-dir DIR] [--etcd-config FILE] [--accept NAME]"
          + " [-- ETCD_FLAGS]";

  /** The options that only a dry run has. */
  static final class Words {
    @Option(
        names = OPTION,
        description =
            "from etcd, write nothing, and print the node's configuration, the heap and disk that it"
                + " needs, and all blockers; exits with 2 if there are any. Takes etcd's flags after"
                + " --, and no --id, --members or --cluster")
    boolean isDryRun;

    @Option(
        names = "--etcd-config",
        paramLabel = "FILE",
        description =
            "with --dry-run, etcd's configuration file, its environment file, or its pod's manifest")
    @Nullable String etcdConfig;

    @Option(
        names = "--accept",
        paramLabel = "NAME",
        split = ",",
        description =
            "with --dry-run, accept the risk of a blocker that offers this name; repeatable")
    Set<String> accepted = new HashSet<>();
  }

  private static final class Options {
    @Parameters List<String> sources = new ArrayList<>();
    @Mixin Words words = new Words();

    @Option(names = "--data-dir")
    String directory = "/var/lib/raftkv";

    @Option(names = EtcdSnapshot.NO_CHECKSUM)
    boolean noChecksum;

    @Option(names = EtcdSnapshot.WITHOUT_USERS)
    boolean withoutUsers;
  }

  static boolean isAsked(List<String> arguments) {
    return arguments.subList(0, endOfOptions(arguments)).contains(OPTION);
  }

  private static int endOfOptions(List<String> arguments) {
    return arguments.contains("--") ? arguments.indexOf("--") : arguments.size();
  }

  ExitCode run(List<String> arguments) throws IOException, ToolArguments.Wrong {
    int end = endOfOptions(arguments);
    Options options = ToolArguments.parse(new Options(), arguments.subList(0, end));
    Path source = ToolArguments.path(ToolArguments.onePath(options.sources, "FILE"));
    check(options.directory.matches("\\P{Cc}+"), "--data-dir needs the name of a directory");
    List<String> flags = arguments.subList(Math.min(end + 1, arguments.size()), arguments.size());
    EtcdConfig config = EtcdConfigReader.read(options.words.etcdConfig, flags);
    Plan plan = Plan.of(config, survey(source, options), options.directory, options.words.accepted);
    plan.lines().forEach(out::println);
    if (out.checkError()) {
      throw new StorageFailure(ExitCode.UNAVAILABLE, "the output cannot be written");
    }
    if (plan.blockers() > 0) {
      notes.accept("blockers: " + plan.blockers() + "; they are listed at the top of the output");
      return ExitCode.USAGE;
    }
    notes.accept("no blockers");
    return ExitCode.CLEAN;
  }

  private EtcdSurvey survey(Path source, Options options) throws IOException, ToolArguments.Wrong {
    ForeignInput.reject(source, progress);
    check(EtcdSource.recognizes(source, progress), OPTION + " needs a snapshot written by etcd");
    long heapBytes = Runtime.getRuntime().maxMemory();
    try (DiskFile file = EtcdSource.open(source, progress)) {
      return new EtcdSnapshot(file)
          .survey(
              new EtcdSnapshot.Options(options.noChecksum, options.withoutUsers, heapBytes),
              progress::begin);
    }
  }
}
