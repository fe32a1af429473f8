package raftkv.e2e.cluster;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import raftkv.os.OperatingSystem;

/** Finds the built programs and free ports. */
public final class Installation {
  private Installation() {}

  /** The root of the source tree. */
  public static Path home() {
    Path start = Path.of(System.getProperty("basedir", "")).toAbsolutePath();
    for (Path home = start; home != null; home = home.getParent()) {
      if (Files.isRegularFile(home.resolve("bin/kv-server"))) {
        restoreExecutableBits(home);
        return home;
      }
    }
    throw new IllegalStateException("no bin/kv-server above " + start);
  }

  /** A tree that was unpacked from a ZIP file may have none. */
  private static void restoreExecutableBits(Path home) {
    for (String script : List.of("kv-server", "kv-cli", "kv-cluster", "make-archives")) {
      File file = home.resolve("bin").resolve(script).toFile();
      if (!file.canExecute() && !file.setExecutable(true)) {
        throw new IllegalStateException("cannot make " + file + " executable");
      }
    }
  }

  /** Returns a launcher in {@code bin}. Fails if its jar has not been built. */
  public static Path launcher(String name) {
    Path jar = home().resolve(name).resolve("target").resolve(name + ".jar");
    if (!Files.isReadable(jar)) {
      throw new IllegalStateException(jar + " is missing: these tests run in mvn verify");
    }
    return home().resolve("bin").resolve(OperatingSystem.isWindows() ? name + ".cmd" : name);
  }

  /** Returns ports on which no program listens, in ascending order. */
  public static List<Integer> freePorts(int count) {
    return Stream.generate(Ports::take).limit(count).toList();
  }

  /** The version of this source tree, as its parent pom states it. */
  public static String version() throws IOException {
    String pom = Files.readString(home().resolve("pom.xml"));
    return Pattern.compile("<revision>(.+)</revision>")
        .matcher(pom)
        .results()
        .findFirst()
        .orElseThrow()
        .group(1);
  }
}
