package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CleanEnvironment;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.Program;

/**
 * Tests which arguments the launchers in {@code bin} pass to Java, for different environments and
 * directories. Most tests replace Java by a script that prints its arguments. Text outside of ASCII
 * is made by printf, because the locale of this test changes what Java passes to a process.
 */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "these launchers need sh, which Windows lacks")
class LaunchersIT {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final String TELLS =
      """
      #!/bin/sh
      case $* in *DefaultHeap*) all=$*; set -- ${all#*DefaultHeap}; echo "${NEEDED_HEAP:-$1}"; exit ;; esac
      echo "$LC_ALL/$LANGUAGE caller ${KV_CALLER_LC_ALL-unset}/${KV_CALLER_LANGUAGE-unset}"
      for word; do echo "$word"; done
      """;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private Path telling;

  @BeforeEach
  void putAScriptInJavasPlace() throws IOException {
    telling = Files.createDirectories(directory.resolve("java"));
    Path script = Files.createDirectories(telling.resolve("bin")).resolve("java");
    Files.writeString(script, TELLS);
    assertThat(script.toFile().setExecutable(true)).isTrue();
    // The same build, so that its archives fit.
    Files.copy(Path.of(System.getProperty("java.home"), "release"), telling.resolve("release"));
  }

  @Tag("long")
  @Test
  void textIsKeptWhenTheLocaleIsNotInstalled() {
    Map<String, String> missing = Map.of("LC_ALL", "", "LANG", "xx_XX.UTF-8");
    try (Cluster cluster = Cluster.of(1, directory)) {
      cluster.startAll();
      cluster.awaitLeader();
      String port = Integer.toString(cluster.node(1).port());
      String put = "\"$0\" --port " + port + " put \"$(printf 'schl\\303\\%sssel')\" %s";

      assertThat(shell("sh", "kv-cli", put.formatted("274", "a"), missing).exitCode()).isZero();
      assertThat(shell("sh", "kv-cli", put.formatted("266", "b"), missing).exitCode()).isZero();
      Program listed = shell("sh", "kv-cli", "\"$0\" --port " + port + " list", missing);

      assertThat(listed.out()).isEqualTo("schlössel\tb\nschlüssel\ta\n");
    }
  }

  @Test
  void argumentThatIsNotUtf8IsRefused() {
    for (String program : List.of("kv-cli", "kv-server")) {
      Program refused = shell("sh", program, "\"$0\" get \"$(printf 'schl\\374ssel')\"", Map.of());

      assertThat(refused.exitCode()).as("%s", refused).isEqualTo(2);
      assertThat(refused.err().lines()).as("%s", refused).hasSize(1);
      assertThat(refused.err()).contains("UTF-8");
    }
  }

  @Test
  void javaRunsInEnglishAndGetsTheCallersLocale() {
    Map<String, String> german = Map.of("LC_ALL", "de_DE.UTF-8", "LANGUAGE", "de");
    for (String program : List.of("kv-cli", "kv-server")) {
      List<String> output = javaArguments(Installation.launcher(program), german);

      assertThat(output.get(0)).matches("(C|en_US)\\.UTF-8/C caller de_DE\\.UTF-8/de");
    }
  }

  @Test
  void warningsOfJavaStayOutOfTheOutput() {
    // Java warns of a selection that matches none of its messages.
    Map<String, String> warning = Map.of("KV_JAVA_OPTS", "-Xlog:gc+jni+cds:file=unused.log");
    for (String program : List.of("kv-cli", "kv-server")) {
      Program version = shell("sh", program, "\"$0\" --version", warning);

      assertThat(version.out().lines()).singleElement().asString().startsWith(program);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"KV_JAVA_OPTS", "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS"})
  void ownLogOfJavaIsKept(String variable) {
    assertThat(shell("sh", "kv-server", "\"$0\" --version", Map.of(variable, "-Xlog:gc")).out())
        .contains("Using G1");
  }

  @Test
  void youngGenerationFitsTheInitialHeapOfANewerJava() throws IOException {
    Files.writeString(telling.resolve("release"), "JAVA_VERSION=27\nJAVA_RUNTIME_VERSION=27+1\n");
    Map<String, String> environment = Map.of("KV_HEAP", "1g", "KV_JAVA_OPTS", "");

    assertThat(javaArguments(Installation.launcher("kv-server"), environment))
        .contains("-Xms48m", "-XX:NewSize=48m");
  }

  @Test
  void inliningIsLimitedUnlessOverridden() {
    Map<String, String> environment = Map.of("KV_JAVA_OPTS", "-XX:MaxInlineLevel=15");

    assertThat(javaArguments(Installation.launcher("kv-server"), environment))
        .containsSubsequence("-XX:MaxInlineLevel=6", "-XX:MaxInlineLevel=15");
  }

  /** A copy of the launcher that reads the machine's memory and cgroups from {@link #describe}. */
  private Path launcherOnMachine() throws IOException {
    Path launcher = copied("kv-server", directory.resolve("copy"));
    Path machine = directory.resolve("machine");
    return Files.writeString(
        launcher,
        Files.readString(launcher)
            .replace("/proc/meminfo", machine + "/meminfo")
            .replace("/proc/self/cgroup", machine + "/cgroup")
            .replace("/sys/fs/cgroup", machine.toString()));
  }

  private void describe(String name, Object line) throws IOException {
    Path file = directory.resolve("machine").resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, line + "\n");
  }

  private void describeMemory(int mib) throws IOException {
    describe("meminfo", "MemTotal: " + mib * 1_024 + " kB");
  }

  @Test
  void defaultSizesFitTheMachineOrContainer() throws IOException {
    Path launcher = launcherOnMachine();
    int[][] memoryHeapDirect = {
      {384, 160, 64},
      {512, 256, 96},
      {960, 480, 256},
      {1_500, 750, 375},
      {4_096, 1_024, 1_024},
      {16_384, 2_048, 4_096},
      {131_072, 8_192, 4_096}
    };
    for (int[] row : memoryHeapDirect) {
      describeMemory(row[0]);

      Program node = launched(launcher, Map.of(), "--id");

      assertThat(node.out().lines())
          .contains("-Xmx" + row[1] + "m", "-XX:MaxDirectMemorySize=" + row[2] + "m");
      assertThat(node.err()).isEmpty();
    }

    describe("cgroup", "0::/group/child");
    describe("group/memory.max", 1_500L << 20);
    assertThat(javaArguments(launcher, Map.of())).contains("-Xmx750m");
    assertThat(launched(launcher, Map.of("KV_HEAP", "1g"), "--id").err())
        .contains("may be killed", "1559 MiB", "has 1500 MiB");
  }

  @Test
  void smallDefaultHeapGivesWayToExistingDataAndToTools() throws IOException {
    Path launcher = launcherOnMachine();
    describeMemory(512);
    assertThat(javaArguments(launcher, Map.of())).contains("-Xmx256m", "-Draftkv.smallHeap=true");
    assertThat(javaArguments(launcher, Map.of("KV_JAVA_OPTS", "-Xms512m"))).contains("-Xmx512m");

    for (String answer : List.of("512", "a crash")) {
      Program node = launched(launcher, Map.of("NEEDED_HEAP", answer), "--id");

      assertThat(node.out().lines()).contains("-Xmx512m", "-XX:MaxDirectMemorySize=256m");
      assertThat(node.err()).contains("stays at 512m", "default of 256m", "may be killed");
    }
    assertThat(launched(launcher, Map.of(), "--config=/dev/fd/63").out()).contains("-Xmx512m");
    Program tool = launched(launcher, Map.of(), "verify");
    assertThat(tool.out().lines()).contains("-Xmx512m");
    assertThat(tool.err()).isEmpty();
  }

  /** The help creates every command. Two threads that initialize the same classes can deadlock. */
  @Test
  void onlyTheSecondThreadLoadsGrpcWhileTheArgumentsAreParsed() throws IOException {
    String log = "-Xlog:class+init:file=classes.log:tid";
    assertThat(shell("sh", "kv-cli", "\"$0\" --help", Map.of("KV_JAVA_OPTS", log)).exitCode())
        .isZero();

    List<String> lines = Files.readAllLines(directory.resolve("classes.log"));
    String main =
        lines.stream().filter(line -> line.contains("'raftkv/cli/Main'")).findFirst().orElseThrow();
    String mainThread = main.substring(0, main.indexOf(']') + 1);
    assertThat(
            lines.stream().filter(line -> line.matches(".* Initializing '(io/grpc|com/google)/.*")))
        .anyMatch(line -> line.contains("/NettyClientHandler'"))
        .noneMatch(line -> line.startsWith(mainThread));
  }

  @ParameterizedTest
  @CsvSource({
    "backup f, '', true",
    "export a/, '', false",
    "export a/, ca.crt, true",
    "--tls-ca=ca.crt list, '', true",
    "load f --tls-ca ca.crt, '', true",
    "member list, ca.crt, false",
    "get k, ca.crt, false"
  })
  void cliUsesTheSecondCompilerOnlyForMuchCryptography(String words, String ca, boolean usesC2) {
    Map<String, String> environment =
        Map.of("JAVA_HOME", telling.toString(), "KV_JAVA_OPTS", "", "KV_TLS_CA", ca);
    Program java = shell("sh", "kv-cli", "\"$0\" " + words, environment);

    assertThat(java.out()).contains("raftkv.cli.Main");
    assertThat(java.out().contains("-XX:TieredStopAtLevel=1")).isEqualTo(!usesC2);
  }

  @Test
  void quotaBelowOneCoreTurnsOffTheSecondCompiler() throws IOException {
    Path launcher = launcherOnMachine();
    Map<String, String> plain = Map.of("KV_JAVA_OPTS", "");
    String firstOnly = "-XX:TieredStopAtLevel=1";
    describeMemory(4_096);
    describe("cgroup", "0::/group/child");
    describe("group/child/cpu.max", "max 100000");
    describe("group/cpu.max", "100000 100000");
    assertThat(javaArguments(launcher, plain)).doesNotContain(firstOnly);
    describe("group/cpu.max", "99000 100000");
    assertThat(javaArguments(launcher, plain)).contains(firstOnly);

    describe("cgroup", "3:cpuset:/\n2:cpu,cpuacct:/old");
    describe("cpu/old/cpu.cfs_period_us", 100_000);
    describe("cpu/old/cpu.cfs_quota_us", -1);
    assertThat(javaArguments(launcher, plain)).doesNotContain(firstOnly);
    describe("cpu/old/cpu.cfs_quota_us", 25_000);
    assertThat(javaArguments(launcher, plain)).contains(firstOnly);
  }

  @Test
  void heapIsElasticUnlessItIsSmallOrTheUserSizesIt() {
    Path launcher = Installation.launcher("kv-server");
    for (String heap : List.of("512m", "2G", "1048576k", "1073741824", "0900m", "1t")) {
      assertThat(javaArguments(launcher, Map.of("KV_HEAP", heap, "KV_JAVA_OPTS", "")))
          .contains("-Xms16m", "-Xmx" + heap, "-XX:MaxNewSize=128m");
    }
    assertThat(javaArguments(launcher, Map.of("KV_HEAP", "511m", "KV_JAVA_OPTS", "")))
        .contains("-Xms511m", "-Xmx511m")
        .noneMatch(argument -> argument.contains("NewSize"));
    for (String own : List.of("-Xms1g", "-Xmn1g", "-XX:-UseG1GC")) {
      assertThat(javaArguments(launcher, Map.of("KV_HEAP", "2g", "KV_JAVA_OPTS", own)))
          .containsSubsequence("-XX:+UseG1GC", "-Xms2g", own)
          .noneMatch(argument -> argument.contains("NewSize"));
    }
  }

  /** Only the build for the long tests makes archives. */
  @Test
  @Tag("long")
  void archiveIsUsedWhileItsJarKeepsItsTimeStamp() throws IOException {
    for (String program : List.of("kv-cli", "kv-server")) {
      Path home = directory.resolve(program + " copy");
      Path copy = copied(program, home);
      assertThat(javaArguments(copy, Map.of())).anyMatch(LaunchersIT::isArchive);

      changeTimeStamp(program, home);

      assertThat(javaArguments(copy, Map.of())).isNotEmpty().noneMatch(LaunchersIT::isArchive);
    }
  }

  /** Packages give every version's jar the same time stamp, and Java compares no more than that. */
  @Test
  void cacheIsUsedOnlyByANodeAndOnlyWithItsOwnJar() throws IOException {
    Path home = directory.resolve("installed");
    copy(Installation.home().resolve("bin"), home.resolve("bin"));
    Path launcher = home.resolve("bin/kv-server");
    Path jar = Files.createDirectory(home.resolve("lib")).resolve("raftkv.jar");
    FileTime packaged = FileTime.fromMillis(1_000_000_000_000L);
    Files.setLastModifiedTime(Files.writeString(jar, "version 1"), packaged);
    String name =
        "home=$0; . \"$0/bin/find-java.sh\"; find_java; find_jar x; name_cache; echo $cache";
    Program named = run(Map.of("JAVA_HOME", telling.toString()), "sh", "-c", name, home.toString());
    String option = "-XX:AOTCache=" + Files.createFile(Path.of(named.out().strip()));

    assertThat(launched(launcher, Map.of(), "--id=1").out()).contains(option);
    assertThat(launched(launcher, Map.of(), "verify").out()).doesNotContain(option);
    for (String variable : List.of("KV_JAVA_OPTS", "JAVA_TOOL_OPTIONS")) {
      for (String own : List.of("-Xshare:off", "@file", "-XX:StartFlightRecording")) {
        assertThat(launched(launcher, Map.of(variable, own), "--id=1").out())
            .doesNotContain(option);
      }
    }
    assertThat(launched(launcher, Map.of("KV_HEAP", "32g"), "--id=1").out()).doesNotContain(option);
    Files.setLastModifiedTime(jar, FileTime.fromMillis(2_000_000_000_000L));
    assertThat(launched(launcher, Map.of(), "--id=1").out()).doesNotContain("AOTCache");
    Files.setLastModifiedTime(Files.writeString(jar, "version 2"), packaged);
    assertThat(launched(launcher, Map.of(), "--id=1").out()).doesNotContain("AOTCache");
  }

  @Test
  void clusterStartsBeforeItsArchivesAreMadeAndEndsThatJobToo() throws IOException {
    Path home = directory.resolve("home");
    Path output = directory.resolve("output");
    Path job = directory.resolve("job");
    Files.createDirectories(home.resolve("kv-cli/target"));
    Path launcher = fakeCluster(home, 0);
    Files.writeString(
        home.resolve("bin/make-archives"), "#!/bin/sh\necho $$ >job\nexec sleep 600\n");
    Process cluster = start(launcher, output);
    try {
      awaitWords(output, "Ctrl-C stops them all");
      await().atMost(LIMIT).until(() -> Files.exists(job) && Files.readString(job).endsWith("\n"));
    } finally {
      cluster.destroy();
    }
    long id = Long.parseLong(Files.readString(job).strip());
    await()
        .atMost(LIMIT)
        .until(() -> ProcessHandle.of(id).flatMap(it -> it.info().command()).isEmpty());
  }

  /**
   * The caller's environment names a cluster that does not exist, and a directory for temporary
   * files.
   */
  @Test
  @Tag("long")
  @Tag("release")
  void archivesAreMadeForACopyAndNothingElseIsLeft() throws IOException {
    Path home = directory.resolve("a path");
    copied("kv-server", home);
    Path makes = copied("kv-cli", home).resolveSibling("make-archives");
    changeTimeStamp("kv-server", home);
    changeTimeStamp("kv-cli", home);
    Path temporary = Files.createDirectory(directory.resolve("temporary"));
    Map<String, String> environment =
        Map.of("TMPDIR", temporary.toString(), "KV_ENDPOINTS", "localhost:1", "KV_OUTPUT", "none");

    Program made =
        Program.run(
            directory,
            environment,
            Duration.ofMinutes(5),
            List.of(makes.toString(), "--if-missing"));

    assertThat(made.exitCode()).as("%s", made).isZero();
    assertThat(made.err()).isEmpty();
    for (String program : List.of("kv-cli", "kv-server")) {
      assertThat(javaArguments(makes.resolveSibling(program), Map.of()))
          .anyMatch(LaunchersIT::isArchive);
    }
    Path archives = home.resolve("lib");
    FileTime madeAt = Files.getLastModifiedTime(archives);
    assertThat(run(environment, makes.toString(), "--if-missing").exitCode()).isZero();
    assertThat(Files.getLastModifiedTime(archives)).isEqualTo(madeAt);
    assertThat(temporary).isEmptyDirectory();
    Stream<String> running =
        ProcessHandle.allProcesses().flatMap(process -> process.info().commandLine().stream());
    assertThat(running).noneMatch(command -> command.contains(home.toString()));
  }

  /** The build must not fail on a machine that is too slow to make the archives. */
  @Test
  void failedArchiveGivesOneWarningAndNoError() throws IOException {
    copied("kv-server", directory.resolve("copy"));
    Path copy = copied("kv-cli", directory.resolve("copy"));
    changeTimeStamp("kv-cli", directory.resolve("copy"));
    Files.writeString(telling.resolve("bin/java"), "#!/bin/sh\necho no >&2\nexit 1\n");

    Program made =
        run(
            Map.of("JAVA_HOME", telling.toString()),
            copy.resolveSibling("make-archives").toString());

    assertThat(made.exitCode()).as("%s", made).isZero();
    assertThat(made.err().lines()).hasSize(1);
    assertThat(made.err()).contains("will start more slowly");
    Files.writeString(telling.resolve("bin/java"), TELLS);
    assertThat(javaArguments(copy, Map.of())).isNotEmpty().noneMatch(LaunchersIT::isArchive);
  }

  @Test
  void programsRunFromAPathWithBlanks() throws IOException {
    for (String program : List.of("kv-cli", "kv-server")) {
      Path copy = copied(program, directory.resolve("a path"));

      Program version = run(Map.of(), copy.toString(), "--version");

      assertThat(version.exitCode()).as("%s", version).isZero();
      assertThat(version.out()).startsWith(program + " ");
      assertThat(version.err()).isEmpty();
    }
  }

  /** With CDPATH, {@code cd} prints the directory, and may choose another one of that name. */
  @ParameterizedTest
  @ValueSource(strings = {"kv-cli", "kv-server", "kv-cluster", "make-archives"})
  void relativePathWorksWithCdpath(String script) throws IOException {
    Files.createDirectory(directory.resolve("bin"));
    Map<String, String> environment =
        Map.of("CDPATH", directory + ":.", "JAVA_HOME", telling.toString());

    Program help =
        Program.run(
            Installation.home(), environment, LIMIT, List.of("sh", "bin/" + script, "--help"));

    assertThat(help.exitCode()).as("%s", help).isZero();
    assertThat(help.err()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  void clusterKeepsRunningIfItsStatusTimesOutOrNeedsALogin(int exitCode) throws IOException {
    Path output = directory.resolve("output");
    Process cluster = startFakeCluster(directory.resolve("home"), output, exitCode);
    try {
      awaitWords(output, "Ctrl-C stops them all");
      assertThat(output).content().contains("Status page: http://localhost:19001\n");
    } finally {
      cluster.destroy();
    }
  }

  @Test
  @Tag("long")
  void clusterStartsThoughAStatusPortIsInUse() throws IOException {
    Files.createFile(directory.resolve("busy"));
    Path output = directory.resolve("output");
    Process cluster = startFakeCluster(directory.resolve("home"), output, 0);
    try {
      awaitWords(output, "Ctrl-C stops them all");
      String printed = Files.readString(output);
      assertThat(printed)
          .contains("node 1 has no status page", "Status page: http://localhost:19002\n");
      assertThat(printed.replaceAll("(?s).*nodes 1, 2 and 3: ([0-9 ]+).*", "$1").split(" ", -1))
          .hasSize(3)
          .allMatch(id -> ProcessHandle.of(Long.parseLong(id)).isPresent());
    } finally {
      cluster.destroy();
    }
  }

  @Test
  void firstBuildReportsItsStepsAndWhatFailed() throws IOException {
    Path bin = directory.resolve("source/bin");
    copy(Installation.home().resolve("bin"), bin);
    Path maven = telling.resolve("bin/mvn");
    Files.writeString(
        maven,
        """
        #!/bin/sh
        echo '[INFO] Downloading from central: one'
        echo '[INFO] Downloading from central: two'
        echo '[INFO] Building raft core 1.0      [1/2]'
        echo '[INFO] Building jar: raft.jar'
        echo '[INFO] Building kv-server 1.0      [2/2]'
        echo '[ERROR] no compiler'
        exit 1
        """);
    assertThat(maven.toFile().setExecutable(true)).isTrue();
    String path = maven.getParent() + ":" + System.getenv("PATH");

    Program built =
        run(
            Map.of("JAVA_HOME", telling.toString(), "PATH", path, "TMPDIR", directory.toString()),
            bin.resolve("kv-cluster").toString());

    assertThat(built.exitCode()).as("%s", built).isEqualTo(1);
    assertThat(built.out().lines().skip(1).map(line -> line.replace(".", "").strip()))
        .containsExactly("downloading libraries", "[1/2] raft core", "[2/2] kv-server");
    assertThat(built.err()).startsWith("[ERROR] no compiler\n").contains("the build failed");
    assertThat(Path.of(built.err().replaceAll("(?s).*full log is ", "").strip()))
        .content()
        .contains("raft.jar");
  }

  @Test
  @Tag("long")
  void clusterSaysHowToStartALostNodeFromAnyDirectory() throws IOException {
    Path home = directory.resolve("a path");
    Path server = home.resolve("bin/kv-server");
    Path output = directory.resolve("output");
    Process cluster = startFakeCluster(home, output, 0);
    try {
      awaitWords(output, "Ctrl-C stops them all");
      String ids = Files.readString(output).replaceAll("(?s).*nodes 1, 2 and 3: ([0-9 ]+).*", "$1");
      ProcessHandle.of(Long.parseLong(ids.split(" ", -1)[1])).orElseThrow().destroy();

      awaitWords(
          output,
          "node 2 has exited; restart it with: '%s' --id 2 --port 9002 --peers 9001,9003 --data-dir %s/data/node2 --cluster-secret-file %<s/data/cluster.secret --http-port 19002\n"
              .formatted(server, directory));
      Path secret = directory.resolve("data/cluster.secret");
      assertThat(Files.readString(secret)).matches("[A-Za-z0-9+/]{43}=\n");
      assertThat(Files.getPosixFilePermissions(secret))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
      assertThat(Files.readString(output)).doesNotContainPattern("[\\p{Cntrl}&&[^\n]]");
    } finally {
      cluster.destroy();
    }
  }

  private Process startFakeCluster(Path home, Path output, int cliExitCode) throws IOException {
    return start(fakeCluster(home, cliExitCode), output);
  }

  /**
   * Installs kv-cluster with scripts in place of the nodes and kv-cli, so no port is used. A file
   * named {@code busy} makes the first status port unusable.
   */
  private Path fakeCluster(Path home, int cliExitCode) throws IOException {
    Files.writeString(
        telling.resolve("bin/java"),
        """
        #!/bin/sh
        case $* in
          *'--http-port 19001') [ ! -e busy ] || { echo '--http-port 19001 cannot be used'; exit 3; } ;;
        esac
        case $* in
          *kv-server.jar*) echo ' ready: '; exec sleep 60 ;;
          *kv-cli.jar*) exit %d ;;
        esac
        """
            .formatted(cliExitCode));
    copied("kv-cli", home);
    return copied("kv-server", home).resolveSibling("kv-cluster");
  }

  private Process start(Path launcher, Path output) throws IOException {
    ProcessBuilder builder = CleanEnvironment.process(launcher.toString());
    builder.environment().put("JAVA_HOME", telling.toString());
    builder.directory(directory.toFile()).redirectErrorStream(true);
    return builder.redirectOutput(output.toFile()).start();
  }

  private static void awaitWords(Path output, String words) {
    await(words)
        .atMost(LIMIT)
        .untilAsserted(() -> assertThat(Files.readString(output)).contains(words));
  }

  private static boolean isArchive(String word) {
    return word.startsWith("-XX:SharedArchiveFile=");
  }

  /** Copies a program with the time stamps of its files and returns the launcher of the copy. */
  private static Path copied(String program, Path to) throws IOException {
    copy(Installation.home().resolve("bin"), to.resolve("bin"));
    copy(Installation.home().resolve(program).resolve("target"), to.resolve("lib"));
    return to.resolve("bin").resolve(program);
  }

  /** Gives the jar and its archive the same new time stamp, as reproducible image builds do. */
  private static void changeTimeStamp(String program, Path home) throws IOException {
    try (var files = Files.newDirectoryStream(home.resolve("lib"), program + "*.{jar,jsa}")) {
      for (Path file : files) {
        Files.setLastModifiedTime(file, FileTime.fromMillis(1_000_000_000_000L));
      }
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    Files.createDirectories(to);
    try (Stream<Path> files = Files.list(from)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Files.copy(
            file,
            to.resolve(file.getFileName()),
            StandardCopyOption.COPY_ATTRIBUTES,
            StandardCopyOption.REPLACE_EXISTING);
      }
    }
  }

  /** Runs a launcher and returns what Java gets: the locale, then each argument. */
  private List<String> javaArguments(Path launcher, Map<String, String> environment) {
    return launched(launcher, environment, "--version").out().lines().toList();
  }

  private Program launched(Path launcher, Map<String, String> environment, String argument) {
    Map<String, String> all = new HashMap<>(environment);
    all.put("JAVA_HOME", telling.toString());
    Program output = run(all, launcher.toString(), argument);
    assertThat(output.exitCode()).as("%s", output).isZero();
    return output;
  }

  private Program shell(
      String shell, String program, String script, Map<String, String> environment) {
    return run(environment, shell, "-c", script, Installation.launcher(program).toString());
  }

  private Program run(Map<String, String> environment, String... command) {
    return Program.run(directory, environment, LIMIT, List.of(command));
  }
}
