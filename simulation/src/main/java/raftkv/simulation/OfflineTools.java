package raftkv.simulation;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.admin.Tools;
import raftkv.command.Surroundings;
import raftkv.simulation.client.BackupDownload;
import raftkv.simulation.node.SimNode;
import raftkv.state.model.KvEntry;

/** Runs the real {@code kv-server verify} and {@code restore} on copies of simulated disks. */
final class OfflineTools {
  private static final Pattern DAMAGED_KEY = Pattern.compile("DAMAGE key=(\\S+) .*use=current");
  private static final Pattern LOG_END = Pattern.compile("lastTerm=(\\d+) lastIndex=(\\d+)");
  private static final Pattern LOST_KEY = Pattern.compile("lost key: (\\S+)");
  private static final Pattern UNCERTAIN_KEY = Pattern.compile("uncertain key: (\\S+)");

  /** As high as in the clusters that release 1.8.0 has restored. */
  private static final long FIRST_INDEX = 1_800_000_000_000_000L;

  /** The tools' clock, by which a restored cluster begins at that index. */
  private static final long NOW_MILLIS =
      Instant.parse("2026-01-01T00:00:00Z").toEpochMilli() + FIRST_INDEX / 100;

  private final SimWorld world;

  /**
   * The result of a restore.
   *
   * @param entries what the restored cluster serves; null if the tool has failed
   */
  record Restored(String output, @Nullable List<KvEntry> entries) {
    SortedSet<String> lostKeys() {
      return matches(LOST_KEY, output);
    }

    SortedSet<String> uncertainKeys() {
      return matches(UNCERTAIN_KEY, output);
    }

    /** Whether the tool reports a loss for which it cannot name the keys. */
    boolean doubtsAllKeys() {
      return output.contains("lost keys:") || output.contains("uncertain keys:");
    }
  }

  private interface Job<T> {
    T run(Path directory) throws IOException;
  }

  private record TemporaryDirectory(Path path) implements AutoCloseable {
    @Override
    public void close() throws IOException {
      try (Stream<Path> paths = Files.walk(path)) {
        for (Path each : paths.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(each);
        }
      }
    }
  }

  OfflineTools(SimWorld world) {
    this.world = world;
  }

  /** The keys whose current value {@code verify} reports as damaged. */
  SortedSet<String> damagedKeys(SimNode node) {
    return matches(DAMAGED_KEY, verify(node));
  }

  /** The node whose log ends with the highest term, then index. */
  SimNode bestSurvivor() {
    SimNode best = world.nodes().get(0);
    long[] highest = {0, 0};
    for (SimNode node : world.nodes().size() == 1 ? List.<SimNode>of() : world.nodes()) {
      Matcher end = LOG_END.matcher(verify(node));
      long[] last =
          end.find()
              ? new long[] {Long.parseLong(end.group(1)), Long.parseLong(end.group(2))}
              : highest;
      if (Arrays.compare(last, highest) > 0) {
        best = node;
        highest = last;
      }
    }
    return best;
  }

  private static String verify(SimNode node) {
    return inTemporaryDirectory(root -> run(root, "verify", copy(node, root).toString()));
  }

  Restored salvage(SimNode node) {
    return inTemporaryDirectory(
        root -> restore(root, copy(node, root).toString(), "--skip-damaged"));
  }

  Restored restore(SimNode node) {
    return inTemporaryDirectory(root -> restore(root, copy(node, root).toString()));
  }

  Restored restore(BackupDownload backup) {
    return inTemporaryDirectory(
        root -> restore(root, Files.write(root.resolve("backup"), backup.bytes()).toString()));
  }

  private Restored restore(Path root, String... source) throws IOException {
    Path target = root.resolve("restored");
    List<String> words = new ArrayList<>(List.of("restore"));
    words.addAll(List.of(source));
    words.addAll(List.of("--id=1", "--members=1", "--cluster=new", "--data-dir=" + target));
    String output = run(root, words.toArray(String[]::new));
    return new Restored(output, output.contains("restored the state") ? serve(target) : null);
  }

  private List<KvEntry> serve(Path directory) throws IOException {
    SortedMap<String, byte[]> files = new TreeMap<>();
    try (Stream<Path> paths = Files.list(directory)) {
      for (Path path : paths.toList()) {
        files.put(String.valueOf(path.getFileName()), Files.readAllBytes(path));
      }
    }
    return new RestoredCluster(world, files).serve(FIRST_INDEX);
  }

  /** An observer whose methods do nothing. */
  static <T> T ignoring(Class<T> observer) {
    return observer.cast(
        Proxy.newProxyInstance(
            observer.getClassLoader(), new Class<?>[] {observer}, (proxy, method, with) -> null));
  }

  private static Path copy(SimNode node, Path root) throws IOException {
    Path directory = Files.createDirectory(root.resolve("node" + node.id()));
    for (String name : node.disk().names()) {
      ByteBuffer contents = node.disk().file(name).contents();
      byte[] bytes = new byte[contents.remaining()];
      contents.get(bytes);
      Files.write(directory.resolve(name), bytes);
    }
    return directory;
  }

  /** Returns all output, without the directory's random name. */
  private static String run(Path root, String... words) {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream printer = new PrintStream(output, true, StandardCharsets.UTF_8);
    Tools.run(words, printer, printer, () -> 0, NOW_MILLIS, task -> {}, Surroundings.NONE);
    // A seed's story must be the same in each run, so it has no real paths or times.
    return output
        .toString(StandardCharsets.UTF_8)
        .replace(root + File.separator, "")
        .replaceAll("(?m)^.*the last restored write is from .*\n", "");
  }

  private static SortedSet<String> matches(Pattern pattern, String output) {
    return new TreeSet<>(pattern.matcher(output).results().map(match -> match.group(1)).toList());
  }

  private static <T> T inTemporaryDirectory(Job<T> job) {
    try (TemporaryDirectory root = new TemporaryDirectory(Files.createTempDirectory("seed"))) {
      return job.run(root.path);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
