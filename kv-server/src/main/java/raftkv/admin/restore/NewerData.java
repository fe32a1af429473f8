package raftkv.admin.restore;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import raftkv.archive.FileName;
import raftkv.bucket.Contents;
import raftkv.bucket.SingleBackup;
import raftkv.command.Invocation;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;

/**
 * Words the refusal for {@link Contents#newer}, with a command for each choice.
 *
 * @param source the argument that names the bucket or directory
 */
record NewerData(Invocation call, String source) {
  /**
   * Throws if the operator has to choose.
   *
   * @param place the URL or path of a name
   */
  void refuse(Contents contents, ArchiveOptions options, Function<String, Object> place) {
    String newer = options.pointOption() == null ? contents.newer() : null;
    SingleBackup newest = contents.newestBackup();
    if (newer == null || newest == null) {
      return;
    }
    String problem;
    if (contents.hasBase()) {
      problem = "a single backup is newer than the archive";
    } else if (FileName.isDatedBackup(newer)) {
      problem = "a later backup has a lower or unreadable index, as after a rollback";
    } else {
      problem = place.apply(newer) + " is newer than every backup, but its base is missing";
    }
    SingleBackup rival = contents.rival();
    throw new StorageFailure(
        ExitCode.USAGE,
        (problem + ". Choose the data:")
            + (rival == null ? "" : choiceOf(rival, place))
            + (contents.hasBase() ? choiceOf(contents.archiveIndex()) : choiceOf(newest, place)));
  }

  private String choiceOf(SingleBackup backup, Function<String, Object> place) {
    String file = place.apply(backup.name()).toString();
    List<String> arguments = new ArrayList<>(isDrill() ? List.of(source) : call.arguments());
    // A file has only one cluster, and does not take this option.
    int cluster = arguments.indexOf(ArchiveOptions.CLUSTER);
    if (cluster >= 0) {
      arguments.subList(cluster, cluster + 2).clear();
    }
    arguments.removeIf(argument -> argument.startsWith(ArchiveOptions.CLUSTER + "="));
    arguments.replaceAll(argument -> argument.equals(source) ? file : argument);
    return choice(backup.isRead() ? "index " + backup.index() : "an unknown index", arguments);
  }

  private String choiceOf(long archiveIndex) {
    List<String> arguments = new ArrayList<>(List.of(ArchiveOptions.UNTIL, "" + archiveIndex));
    arguments.addAll(call.arguments());
    return isDrill() ? "" : choice("the archive's index " + archiveIndex, arguments);
  }

  /** It cannot choose a point, and its options do not apply to a single backup. */
  private boolean isDrill() {
    return call.command().getCommandSpec().findOption(ArchiveOptions.UNTIL) == null;
  }

  private String choice(String data, List<String> arguments) {
    return ("\n  for " + data + ":\n    kv-server " + call.command().getCommandName() + " ")
        + arguments.stream().map(NewerData::quoted).collect(Collectors.joining(" "));
  }

  private static String quoted(String word) {
    return word.matches("[\\w@%+=:,./-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
