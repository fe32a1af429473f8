package raftkv.admin.restore;

import static raftkv.command.UsageException.check;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import raftkv.admin.etcd.EtcdSnapshot;
import raftkv.bucket.BucketUrl;
import raftkv.command.CommandTree;
import raftkv.command.Invocation;
import raftkv.command.Surroundings;
import raftkv.command.Tool;
import raftkv.errors.ExitCode;
import raftkv.raft.NodeId;

/**
 * What {@code restore} is to do.
 *
 * @param source a backup, an archive, an etcd snapshot, or the data directory of a node
 * @param flags the options without a value
 * @param self the node whose directory is made
 * @param members all nodes of the new cluster
 * @param word tells the new cluster from others that are restored from the same source
 * @param directory the data directory to make
 * @param indexGap how far the new cluster's first index lies above the source's last
 * @param archive the options that only an archive takes
 */
public record RestoreRequest(
    Path source,
    Flags flags,
    NodeId self,
    SortedSet<NodeId> members,
    String word,
    Path directory,
    long indexGap,
    ArchiveOptions archive) {
  record Flags(
      boolean uncommitted,
      boolean skipDamaged,
      boolean withoutUsers,
      boolean noChecksum,
      boolean keepLeases) {
    /** Throws if one is set that only an etcd snapshot takes. */
    void rejectEtcdFlags() {
      check(!noChecksum, EtcdSnapshot.NO_CHECKSUM + " needs a snapshot written by etcd");
    }

    /** Throws if one is set that only a data directory takes. */
    void rejectDirectoryFlags() {
      check(!skipDamaged, SKIP_DAMAGED + " needs a data directory, not a backup");
    }
  }

  /** On by default: the last acknowledged write is rarely known to be committed. */
  static final String UNCOMMITTED = "--uncommitted";

  static final String REPLACE = "--replace";
  static final String AGAIN = "--again";
  static final String JOIN = "--join";
  static final String SKIP_DAMAGED = "--skip-damaged";
  static final String KEEP_LEASES = "--keep-leases";
  static final String INDEX_GAP = "--index-gap";

  /**
   * The default and minimum gap, unless the clock decides. The old cluster may have issued indexes
   * after the backup, as fencing tokens for example, and none of them may be issued again.
   */
  static final long DEFAULT_GAP = 1_000_000_000L;

  /** Leaves 10^15 indexes that are exact in clients that read them as doubles. */
  static final long MAX_FIRST_INDEX = 8_000_000_000_000_000L;

  private static final long MAX_GAP = MAX_FIRST_INDEX;

  /** The words after {@code kv-server restore}, as typed. A flag may be repeated. */
  @Command(
      name = "restore",
      header = "Creates a node's data directory for a new cluster, from earlier data.%n",
      customSynopsis = {
        "  kv-server restore FILE|URL --config CONF [--replace]",
        "  kv-server restore FILE|URL --id N --data-dir DIR",
        "  kv-server restore --join --config CONF",
        "  kv-server restore FILE --dry-run [OPTION...] [-- ETCD_FLAGS]",
        ""
      })
  public static final class Options implements Tool {
    @Parameters(
        paramLabel = "FILE|URL",
        hideParamSyntax = true,
        description =
            "A backup, an archive from 'kv-cli backup --follow', the s3:// URL of a copy, the data"
                + " directory of a stopped node, or an etcd snapshot from 'etcdctl snapshot save'.")
    List<String> sources = new ArrayList<>();

    @Option(
        names = "--config",
        paramLabel = "CONF",
        description =
            "The node's configuration file, for its id and data directory. Default: its variables.")
    @Nullable String config;

    @Option(
        names = REPLACE,
        description = "Once the restore has succeeded, move the old data into a subdirectory.")
    boolean replace;

    @Option(
        names = AGAIN,
        description = "This is a new restore, although the node has run since the same command.")
    boolean again;

    @Option(
        names = JOIN,
        description =
            "Without FILE, on the other nodes: only move the old data into a subdirectory, so that"
                + " the node joins the restored one.")
    boolean join;

    @Option(names = "--id", paramLabel = "N", description = "The node whose directory is created.")
    String id = "";

    @Option(
        names = "--members",
        paramLabel = "IDS",
        description =
            "The nodes that are restored. Default: only this one, which the others then join.")
    String members = "";

    @Option(
        names = "--cluster",
        paramLabel = "WORD",
        description =
            "For several members: the same on all, and different for each cluster restored from this"
                + " file.")
    @Nullable String word;

    @Option(names = "--data-dir", paramLabel = "DIR", description = "The node's data directory.")
    String directory = "";

    @Mixin ArchiveOptions.Words archive = new ArchiveOptions.Words();

    @Option(
        names = ArchiveOptions.END,
        paramLabel = "INDEX",
        description =
            "From an archive, take this as its end, so that members with longer copies agree. Users"
                + " and roles come from the end, and the index gap is counted from it.")
    @Nullable String end;

    @Option(
        names = KEEP_LEASES,
        description =
            "Keep the keys of all leases, whose TTLs start again; drop only the keys of locks and"
                + " elections. Default: keep keys with a TTL of their own, and those whose lease"
                + " has a TTL of an hour or more and holds no lock.")
    boolean[] keepLeases = {};

    @Option(
        names = UNCOMMITTED,
        description =
            "From a data directory, also apply the entries that it does not know to be committed;"
                + " they may include acknowledged writes. On by default; --uncommitted=false leaves"
                + " them out.")
    boolean[] uncommitted = {};

    @Option(
        names = SKIP_DAMAGED,
        description =
            "From a data directory, salvage what is intact, and list the lost and the uncertain"
                + " keys on stderr.")
    boolean[] skipDamaged = {};

    @Option(
        names = EtcdSnapshot.WITHOUT_USERS,
        description =
            "Drop all users and roles, and turn authentication off; every client can then read and"
                + " write all keys.")
    boolean[] withoutUsers = {};

    @Option(
        names = EtcdSnapshot.NO_CHECKSUM,
        description =
            "From etcd, accept a file without a checksum, such as the member/snap/db of a stopped"
                + " member.")
    boolean[] noChecksum = {};

    @Option(
        names = INDEX_GAP,
        paramLabel = "N",
        description =
            "Continue N indexes after the source; at least 1000000000, the same on all members."
                + " It is raised above all clusters and restores that are recorded beside the"
                + " source. Default: 1000000000, but a single member starts at the clock (100000"
                + " a second since 2026) if the source is below it.")
    @Nullable String gap;

    @Mixin DryRun.Words dryRun = new DryRun.Words();

    @Override
    public List<CommandTree.Group> groups() {
      return List.of(
          new CommandTree.Group("The node", "config|id|data-dir|replace|again|join"),
          new CommandTree.Group(
              "The new cluster", "members|cluster|keep-leases|without-users|index-gap"),
          new CommandTree.Group("From an archive", "until|end|from-cluster|scratch-dir"),
          new CommandTree.Group("From a data directory", "uncommitted|skip-damaged"),
          new CommandTree.Group("From etcd", "no-checksum|dry-run|etcd-config|accept"));
    }

    @Override
    public ExitCode run(Invocation call) throws IOException {
      if (DryRun.isAsked(call.arguments())) {
        return new DryRun(call, this).run();
      }
      validate(call.command(), call.surroundings().configuration());
      try (Downloads downloads = new Downloads(call)) {
        return new RestoreTool(call, downloads).run(this);
      }
    }

    /** Checks which options are given, and adds what the node's options say. */
    void validate(CommandLine command, Surroundings.Configuration configuration) {
      if (join) {
        check(sources.isEmpty(), JOIN + " takes no FILE or URL: only one node is restored");
      } else {
        CommandTree.onePath(sources, command);
      }
      check(!dryRun.isDryRun, DryRun.OPTION + " takes no value");
      check(dryRun.etcdConfig == null, "--etcd-config needs " + DryRun.OPTION);
      check(dryRun.accepted.isEmpty(), "--accept needs " + DryRun.OPTION);
      if (config != null || id.isBlank()) {
        complete(configuration.read(config));
      }
      check(!id.isBlank(), "--id is required, or --config");
      check(!directory.isBlank(), "--data-dir is required");
    }

    Flags flags() {
      return new Flags(
          uncommitted.length == 0 || isSet(uncommitted),
          isSet(skipDamaged),
          isSet(withoutUsers),
          isSet(noChecksum),
          isSet(keepLeases));
    }

    private void complete(Surroundings.@Nullable ConfiguredNode node) {
      if (node != null) {
        check(
            node.joins() || !node.hasPeers() || hasSeveralMembers(),
            "the node's configuration has 'peers' but no 'join', so empty nodes would not find the"
                + " restored one: on every node, add 'join' with the addresses in 'peers'");
        check(
            node.joins() || !join,
            "the node's configuration has no 'join', so the empty node would form a second cluster:"
                + " add 'join' with the address of the restored node");
        id = id.isBlank() ? Integer.toString(node.id()) : id;
        directory = directory.isBlank() ? node.directory().toString() : directory;
      }
    }

    boolean hasSeveralMembers() {
      return members.contains(",");
    }

    NodeId self() {
      return node("--id", id);
    }

    /** Whether a {@link Replacement} is used. A plain {@code --members} writes directly. */
    boolean isStaged() {
      return replace || join || config != null || members.isBlank();
    }
  }

  /** Checks the options. The source of a URL is still to be {@linkplain #reading resolved}. */
  static RestoreRequest of(Options options, long nowMillis) {
    String source = options.sources.get(0);
    NodeId self = options.self();
    SortedSet<NodeId> members = members(options.members.isBlank() ? options.id : options.members);
    check(members.contains(self), "--members does not contain --id " + self);
    // A single member has to agree with nobody, so each restore gives it a cluster of its own.
    String ownWord = members.size() == 1 ? "restored at " + nowMillis : "";
    String word = options.word == null ? ownWord : options.word;
    check(!word.isBlank(), "--cluster is required");
    return new RestoreRequest(
        Path.of(BucketUrl.isUrl(source) ? "" : source),
        options.flags(),
        self,
        members,
        word,
        Path.of(options.directory),
        options.gap == null ? DEFAULT_GAP : gap(options.gap),
        options.archive.parse(options.end == null ? 0 : end(options.end), nowMillis));
  }

  RestoreRequest reading(Downloads.Input input) {
    return new RestoreRequest(
        input.path(), flags, self, members, word, directory, indexGap, input.options());
  }

  RestoreRequest into(Path other) {
    return new RestoreRequest(source, flags, self, members, word, other, indexGap, archive);
  }

  RestoreRequest withGap(long gap) {
    return new RestoreRequest(source, flags, self, members, word, directory, gap, archive);
  }

  /** The file system of the new data directory, which need not exist yet. */
  Path defaultScratch() {
    Path existing = directory.toAbsolutePath();
    while (!Files.isDirectory(existing) && existing.getParent() != null) {
      existing = existing.getParent();
    }
    return existing;
  }

  private static boolean isSet(boolean[] flag) {
    return flag.length > 0 && flag[flag.length - 1];
  }

  private static SortedSet<NodeId> members(String list) {
    SortedSet<NodeId> members = new TreeSet<>();
    for (String each : Arrays.asList(list.split(",", -1))) {
      check(members.add(node("--members", each)), "--members lists node " + each + " twice");
    }
    return members;
  }

  private static long gap(String text) {
    long gap = text.matches("[0-9]{1,18}") ? Long.parseLong(text) : 0;
    check(
        gap >= DEFAULT_GAP && gap <= MAX_GAP,
        INDEX_GAP + ": '" + text + "' is not a number from " + DEFAULT_GAP + " to " + MAX_GAP);
    return gap;
  }

  private static long end(String text) {
    check(
        text.matches("[1-9][0-9]{0,17}"), ArchiveOptions.END + ": '" + text + "' is not an index");
    return Long.parseLong(text);
  }

  private static NodeId node(String option, String text) {
    boolean number = text.strip().matches("[0-9]{1,3}");
    int id = number ? Integer.parseInt(text.strip()) : 0;
    check(
        id >= 1 && id <= NodeId.MAX,
        option + ": '" + text + "' is not a node id from 1 to " + NodeId.MAX);
    return new NodeId(id);
  }
}
