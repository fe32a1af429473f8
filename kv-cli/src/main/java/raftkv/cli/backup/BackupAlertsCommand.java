package raftkv.cli.backup;

import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.cluster.BackupReports;
import raftkv.cli.common.options.DurationText;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.proto.kv.v1.ReportBackupRequest;

/** Tells the cluster which backups to expect. */
@Command(
    name = "backup-alerts",
    description = "Set when the cluster warns about missing backups.",
    footer = {"", "'kv-cli status' shows the last backup, the archive's lag and the warnings."})
public final class BackupAlertsCommand implements Subcommand {
  @ParentCommand private @Nullable RootCommand root;

  @Option(
      names = "--max-age",
      paramLabel = "TIME|off",
      description =
          "Warn if the last backup is older. Until this is set, the limit is 26h, and an"
              + " up-to-date archive satisfies it too.")
  private @Nullable String maxAge;

  @Option(
      names = "--retire-archiver",
      description =
          "Stop expecting 'backup --follow' and its off-site copies. An archiver that is running"
              + " registers again, with the copy that it makes now.")
  private boolean retiresArchiver;

  @Override
  public boolean changesCluster() {
    return true;
  }

  @Override
  public Integer call() {
    RootCommand shared = Objects.requireNonNull(root);
    String age = maxAge;
    if (retiresArchiver == (age != null)) {
      throw new UsageError("use either --max-age or --retire-archiver");
    }
    ReportBackupRequest.Builder report = ReportBackupRequest.newBuilder();
    String text;
    if (age == null) {
      report.setArchiveIndex(0);
      text = "the cluster no longer expects an archiver";
    } else if (age.equals("off")) {
      report.setMaxAgeMs(0);
      text = "the cluster no longer warns about old backups";
    } else {
      report.setMaxAgeMs(Math.max(1, DurationText.parse(age).toMillis()));
      text = "the cluster warns if the last backup is older than " + age;
    }
    Duration timeout = shared.timeoutOr(BackupReports.TIMEOUT);
    BackupReports.send(shared.cluster(), 0, report.build(), timeout);
    shared.print(
        text,
        age == null
            ? new Json().with("archiver_retired", true)
            : new Json().with("max_age_ms", report.getMaxAgeMs()));
    return ExitCode.DONE;
  }
}
