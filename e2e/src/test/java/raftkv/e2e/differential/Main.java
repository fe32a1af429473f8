package raftkv.e2e.differential;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import raftkv.e2e.differential.Server.Protocol;

/** The command {@code e2e/differential}. Exit codes: 0 no difference, 1 a difference, 2 usage. */
final class Main {
  private static final String USAGE =
      """
      usage: e2e/differential [OPTION]...
        --left SERVER      what to compare with: etcd (default: starts one), or HOST:PORT
        --right SERVER     what to test: ours (default: starts one), etcd, or HOST:PORT
        --json             use HTTP/JSON instead of gRPC
        --users            add random users, roles and permissions; deletes all existing ones
        --watches          only watches that resume from headers, or are not waited for
        --new-store        only reads and watches of revision 1; the servers must be new
        --programs N       how many programs to run (default: 10000)
        --seed N           seed of the first one (default: 1)
        --jobs N           how many run at a time (default: 16)
        --without FILE     features that one of the servers refuses, one a line, such as LeaseGrant,
                           RangeRequest.min_mod_revision or CompareTarget.LEASE
        --write FILE       where to write what was found, with the answers of the left server\
      """;

  private static final Set<String> OPTIONS =
      Set.of("--left", "--right", "--programs", "--seed", "--jobs", "--without", "--write");
  private static final Set<String> FLAGS = Set.of("--json", "--users", "--watches", "--new-store");

  private Main() {}

  /** Runs the command. */
  public static void main(String[] words) throws IOException {
    Map<String, String> options = parse(words);
    if (options == null) {
      System.err.println(USAGE);
      System.exit(2);
    } else {
      System.exit(run(options) ? 0 : 1);
    }
  }

  private static @Nullable Map<String, String> parse(String[] words) {
    Map<String, String> options = new TreeMap<>();
    for (int i = 0; i < words.length; i++) {
      if (FLAGS.contains(words[i])) {
        options.put(words[i], "");
      } else if (OPTIONS.contains(words[i]) && i + 1 < words.length) {
        options.put(words[i], words[i + 1]);
        i++;
      } else {
        return null;
      }
    }
    return options;
  }

  private static LongFunction<Program> generator(Map<String, String> options) {
    if (options.containsKey("--users")) {
      return UserGenerator::generate;
    } else if (options.containsKey("--watches")) {
      return WatchGenerator::generate;
    } else if (options.containsKey("--new-store")) {
      return WatchGenerator::generateForNewStore;
    }
    return ProgramGenerator::generate;
  }

  private static boolean run(Map<String, String> options) throws IOException {
    long programs = Long.parseLong(options.getOrDefault("--programs", "10000"));
    long seed = Long.parseLong(options.getOrDefault("--seed", "1"));
    int jobs = Integer.parseInt(options.getOrDefault("--jobs", "16"));
    Protocol protocol = options.containsKey("--json") ? Protocol.JSON : Protocol.GRPC;
    Set<String> refused = new TreeSet<>();
    if (options.containsKey("--without")) {
      Files.readAllLines(Path.of(options.get("--without"))).stream()
          .map(String::strip)
          .filter(line -> !line.isEmpty() && !line.startsWith("#"))
          .forEach(refused::add);
    }
    try (Server left = Server.open(options.getOrDefault("--left", "etcd"));
        Server right = Server.open(options.getOrDefault("--right", "ours"))) {
      Difference found =
          new ServerComparison(left.over(protocol), right.over(protocol), refused)
              .search(generator(options), seed, programs, jobs);
      if (found == null) {
        System.out.println("no difference in " + programs + " programs from seed " + seed);
        return true;
      }
      System.out.println("the answers differ (< left, > right):\n" + found);
      if (options.containsKey("--write")) {
        Program alone = new Program(found.program().steps(), true);
        Files.writeString(Path.of(options.get("--write")), ProgramRun.of(left, alone).toString());
      }
      return false;
    }
  }
}
