package raftkv.admin;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import raftkv.admin.etcd.EtcdSnapshot;
import raftkv.raft.NodeId;

/**
 * What {@code restore} is to do.
 *
 * @param source a backup, an etcd snapshot, or the data directory of a node
 * @param flags the options without a value
 * @param self the node whose directory is made
 * @param members all nodes of the new cluster
 * @param word tells the new cluster from others that are restored from the same source
 * @param directory the data directory to make
 * @param indexGap how far the new cluster's first index lies above the source's last
 */
record RestoreRequest(
    Path source,
    Set<String> flags,
    NodeId self,
    SortedSet<NodeId> members,
    String word,
    Path directory,
    long indexGap) {
  static final String USAGE =
      "kv-server restore FILE --id N --members 1,2,3 --cluster WORD --data-dir DIR";

  /** Takes the entries of a directory that are not known to be committed. */
  static final String UNCOMMITTED = "--uncommitted";

  static final String SKIP_DAMAGED = "--skip-damaged";

  private static final List<String> FLAGS =
      List.of(UNCOMMITTED, SKIP_DAMAGED, EtcdSnapshot.NO_CHECKSUM, EtcdSnapshot.WITHOUT_USERS);

  /**
   * The default and minimum gap. The old cluster may have issued indexes after the backup, as
   * fencing tokens for example, and none of them may be issued again.
   */
  static final long DEFAULT_GAP = 1_000_000_000L;

  /** Leaves indexes exact in clients that read them as doubles, even after many restores. */
  private static final long MAX_GAP = 1_000_000_000_000L;

  private static final String INDEX_GAP = "--index-gap";

  static final String OPTIONS_HELP =
      """

        FILE            a backup, the data directory of a stopped node, or an etcd
                        snapshot from 'etcdctl snapshot save'
        --uncommitted   from a data directory, also apply the entries that it does not
                        know to be committed; they may include acknowledged writes
        --skip-damaged  from a data directory, salvage what is intact, and list the
                        lost and the uncertain keys on stderr
        --without-users drop all users and roles, and turn authentication off;
                        every client can then read and write all keys
        --no-checksum   from etcd, accept a file without a checksum, such as the
                        member/snap/db of a stopped member
        --index-gap N   continue N indexes after the source; default and minimum
                        1000000000, the same on all members. When you restore a backup
                        again, raise it so that the new cluster starts above all
                        indexes and fencing tokens of the previous restore
      """;

  private static final List<String> REQUIRED =
      List.of("--id", "--members", "--cluster", "--data-dir");

  /** The arguments are wrong; the message says what. */
  static final class Wrong extends Exception {
    private static final long serialVersionUID = 1L;

    Wrong(String sentence) {
      super(sentence);
    }
  }

  /** Parses the arguments after the tool's name. */
  static RestoreRequest parse(List<String> arguments) throws Wrong {
    Map<String, String> options = new HashMap<>();
    String source = "";
    Set<String> flags = new HashSet<>();
    for (int i = 0; i < arguments.size(); i++) {
      String word = arguments.get(i);
      int equals = word.startsWith("--") ? word.indexOf('=') : -1;
      String name = equals < 0 ? word : word.substring(0, equals);
      if (REQUIRED.contains(name) || name.equals(INDEX_GAP)) {
        check(equals >= 0 || i + 1 < arguments.size(), name + " needs a value");
        String value = equals >= 0 ? word.substring(equals + 1) : arguments.get(++i);
        check(options.put(name, value) == null, name + " is given twice");
      } else if (FLAGS.contains(word)) {
        flags.add(word);
      } else {
        check(!word.startsWith("--"), "unknown option " + word);
        check(source.isEmpty(), "unexpected argument '" + word + "'");
        source = word;
      }
    }
    check(!source.isEmpty(), "FILE is required");
    for (String name : REQUIRED) {
      check(!options.getOrDefault(name, "").isBlank(), name + " is required");
    }
    NodeId self = node("--id", String.valueOf(options.get("--id")));
    SortedSet<NodeId> members = members(String.valueOf(options.get("--members")));
    check(members.contains(self), "--members does not contain --id " + self);
    return new RestoreRequest(
        path(source),
        flags,
        self,
        members,
        String.valueOf(options.get("--cluster")),
        path(String.valueOf(options.get("--data-dir"))),
        gap(options.getOrDefault(INDEX_GAP, Long.toString(DEFAULT_GAP))));
  }

  boolean has(String flag) {
    return flags.contains(flag);
  }

  private static SortedSet<NodeId> members(String list) throws Wrong {
    SortedSet<NodeId> members = new TreeSet<>();
    for (String each : Arrays.asList(list.split(",", -1))) {
      check(members.add(node("--members", each)), "--members lists node " + each + " twice");
    }
    return members;
  }

  private static long gap(String text) throws Wrong {
    long gap = text.matches("[0-9]{1,18}") ? Long.parseLong(text) : 0;
    check(
        gap >= DEFAULT_GAP && gap <= MAX_GAP,
        INDEX_GAP + ": '" + text + "' is not a number from " + DEFAULT_GAP + " to " + MAX_GAP);
    return gap;
  }

  private static NodeId node(String option, String text) throws Wrong {
    boolean number = text.strip().matches("[0-9]{1,3}");
    int id = number ? Integer.parseInt(text.strip()) : 0;
    check(
        id >= 1 && id <= NodeId.MAX,
        option + ": '" + text + "' is not a node id from 1 to " + NodeId.MAX);
    return new NodeId(id);
  }

  private static Path path(String text) throws Wrong {
    try {
      return Path.of(text);
    } catch (InvalidPathException wrong) {
      throw new Wrong(String.valueOf(wrong.getMessage()));
    }
  }

  private static void check(boolean right, String sentence) throws Wrong {
    if (!right) {
      throw new Wrong(sentence);
    }
  }
}
