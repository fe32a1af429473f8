package raftkv.cli.sync;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;
import raftkv.cli.load.ConfigFormat;
import raftkv.cli.load.LoadEntry;
import raftkv.cli.undo.RevertPlan;
import raftkv.client.KvEntry;

/** What each reader makes of a source, and what it refuses. */
@Timeout(60)
class SourcesTest {
  @TempDir Path directory;

  static Stream<Arguments> readable() {
    return Stream.of(
        arguments(
            ".env", "\ufeff# c\r\nexport T = Night Shift # c\r\nU=a#b", "{T=Night Shift, U=a#b}"),
        arguments(".env.local", "S=x\nC=\"${S}/\\${S}\\n\"\nS='${S}'", "{C=x/${S}\n, S=${S}}"),
        arguments("a.env.example", "A='1\r\n2' # c\nB=$(id) 5$", "{A=1\r\n2, B=$(id) 5$}"),
        arguments(".env", "A='a$$b'\nB=\"a\\$\\$b\"\nC='# c'", "{A=a$$b, B=a$$b, C=# c}"),
        arguments("a.yaml", "a: '&b'\nb: &b null\nc: &c ''", "{a=&b, b=, c=}"),
        arguments("a.properties", "a=\"x\" # y\nb 1\\n2\nc", "{a=\"x\" # y, b=1\n2, c=}"),
        arguments(
            "a.json",
            "{\"a\": [1234567890123456789012, 1.10, -0, 1E3]}",
            "{a/0=1234567890123456789012, a/1=1.10, a/2=-0, a/3=1E3}"),
        arguments(
            "a.JSON",
            "// \"\n{/*/ **/\"u\": \"\\\"//x\\\\\", \"t\": true} //",
            "{t=true, u=\"//x\\}"),
        arguments("a.json", "{\"n\": null, \"l\": [], \"m\": {}}", "{l=, n=}"),
        arguments(
            "a.yml",
            "---\non: [NO, 1.10, 0755, ~, 'null']\n---\n",
            "{on/0=NO, on/1=1.10, on/2=0755, on/3=, on/4=null}"),
        arguments(
            "a.yaml",
            "a: &a {x: 1, y: {p: 1}}\nb: {y: 2, <<: [*a, {x: 3, z: 4}]}",
            "{a/x=1, a/y/p=1, b/x=1, b/y=2, b/z=4}"),
        arguments("a.yaml", "'<<': !!str null\nt: |\n  a\n  b\n", "{<<=null, t=a\nb\n}"),
        arguments("a.yaml", "a: " + "😀".repeat(2_000), "{a=" + "😀".repeat(2_000) + "}"),
        arguments("a.yaml", "a: !!null x\nb: !!null ~", "{a=x, b=}"),
        arguments("a.properties", "a.b=0\na.b : x\\\n  y", "{a.b=xy}"),
        arguments("a.txt", "\\{export}\n\\{prefix}old/\nold/a\t1\n\\{end}\n", "{a=1}"));
  }

  @ParameterizedTest(name = "{index} {0}")
  @MethodSource
  void readable(String name, String text, String entries) throws IOException {
    assertThat(read(name, text)).hasToString(entries);
  }

  static Stream<Arguments> refused() {
    return Stream.of(
        arguments(".env", "A=1\nB=${PATH}", 2, "earlier line"),
        arguments(".env", "A=1\nB=${A:-x}", 2, "single quotes"),
        arguments(".env", "A=pa$sword", 1, "single quotes"),
        arguments(".env", "A='\n'\nPATH", 3, "NAME=VALUE"),
        arguments(".env", "A=\"x\nB=1", 1, "never closed"),
        arguments(".env", "A='it''s'", 1, "follows the closing"),
        arguments(".env", "A=1\rB=2\r", 1, "bare CR"),
        arguments("a.json", "{\n\"a\": [1,2,]\n}", 2, "commas"),
        arguments("a.json", "{\"a\": 1}\n{}", 2, "first document"),
        arguments("a.json", "{\"a\":\n1", 2, "too early"),
        arguments("a.json", "{\"a\": 1} /*", 1, "too early"),
        arguments("a.json", "{\"a/b\": 1,\n\"a\": {\"b\": 2}}", 2, "also set in line 1"),
        arguments("a.json", "{\"a\": \"\\ud800\"}", 1, "surrogate"),
        arguments("a.json", "[{\"key\": \"a\", \"value\": \"MQ==\"}]", 1, "--format consul"),
        arguments("a.json", "{\"header\": {\"cluster_id\": 1}}", 1, "--format etcd"),
        arguments("a.yaml", "a: {x: 1}\na: {y: 1}", 2, "also set in line 1"),
        arguments("a.yaml", "a: 1\n---\nb: 1", 2, "second document"),
        arguments("a.yaml", "a: &a 1\nb: &a [*a]", 2, "anchor"),
        arguments("a.yaml", "a: !secret x", 1, "starts a tag"),
        arguments("a.yaml", "a: {{ x }}", 1, "quotes"),
        arguments("a.yaml", "a:\n\tb: 1", 2, "indentation"),
        arguments("a.yaml", "a: 1\nb: \033", 2, "control character"),
        arguments("a.yaml", "a:\n\u00a0 b: 1", 2, "NO-BREAK SPACE"),
        arguments("a.yaml", "A=1", 1, "single value"),
        arguments("a", "\\{export}\n\\{prefix}old\nold/a\t1\n\\{end}", 3, "--strip-prefix old/"),
        arguments("a", "\\{export}\n\\{prefix}old/\nOld/a\t1\n\\{end}", 3, "not under"),
        arguments("a", "\\{export}\n\\{prefix}\na\u200b\t1\n\\{end}", 3, "ZERO WIDTH SPACE"),
        arguments(".env", "A=1\nB= # c", 2, "line of its own"),
        arguments(".env", "A=1\t# c", 1, "line of its own"),
        arguments(".env", "A=1\u200b", 1, "ZERO WIDTH SPACE"),
        arguments(".env", "A=1\nB=\0", 2, "not UTF-8 text"),
        arguments("a.properties", "a=1\ndb:\n  host: x", 2, "nested YAML"),
        arguments("a.properties", "a=1 \r\n", 1, "trailing whitespace"),
        arguments("a.properties", "path=C:\\temp\\new", 1, "Windows path"));
  }

  @ParameterizedTest(name = "{index} {3}")
  @MethodSource
  void refused(String name, String text, int line, String advice) {
    assertThatThrownBy(() -> read(name, text))
        .hasMessageStartingWith("line " + line + " of " + directory.resolve(name))
        .hasMessageContaining(advice);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        ".env|A=ab$$secret",
        ".env|A=\"ab$$secret\"",
        ".env|A=ab${secret}",
        "a.yaml|a: &secret",
        "a.yaml|a: *secret",
        "a.yaml|a: !secret",
        "a.yaml|a: !secret!x",
        "a.yaml|a: \"\\Usecret12\"",
        "a.json|{\"a\": secret}"
      })
  void passwordWithoutItsQuotesIsRefusedAndNotShown(String name, String text) {
    assertThatThrownBy(() -> read(name, text))
        .hasMessageContainingAll("line 1 of", "quote")
        .hasMessageNotContaining("secret");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {".env|a=é😀", "a.yaml|a: é😀", "a.json|{\"a\": \"é😀\"}", "a.properties|a=é😀"})
  void byteOrderMarkSelectsTheEncoding(String name, String line) throws IOException {
    Path file = directory.resolve(name);
    for (Charset charset : List.of(UTF_8, UTF_16LE, UTF_16BE)) {
      Files.writeString(file, "\ufeff" + line + "\r\n", charset);
      assertThat(read(file)).isEqualTo(Map.of("a", "é😀"));
    }
    for (byte[] other :
        List.of(
            line.getBytes(UTF_16LE),
            ("\ufeff" + line).getBytes(Charset.forName("UTF-32LE")),
            Arrays.copyOf(("\ufeff" + line).getBytes(UTF_16LE), 7))) {
      assertThatThrownBy(() -> read(Files.write(file, other)))
          .hasMessageContaining("not UTF-8 text");
    }
    assertThatThrownBy(() -> read(Files.write(file, ("\n\n" + line).getBytes(ISO_8859_1))))
        .hasMessageContainingAll("line 3 of", "not UTF-8 text");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "app/|a.properties|a=1<LF>#---<LF>spring.config.activate.on-profile=prod<LF>a=2|app,prod/",
        "app/|a.yaml|a: 1<LF>---<LF>spring: {config: {activate: {on-profile: prod}}}|app,prod/",
        "app/|a.yaml|a: 1<LF>---<LF>a: 2|app,PROFILE/",
        "app/|a.yaml|spring.config: {activate: {onProfile: '!dev'}}|app,PROFILE/",
        "app,prod/|a.yaml|spring.config.activate.on-profile: [prod, dev]|app,dev/",
        "app,prod/|a.yaml|spring.config.activate.on-cloud-platform: prod|app,PROFILE/",
        "app,prod/|a.properties|spring.config.activate.on-profile=dev<LF>#---<LF>"
            + "spring.config.activate.on-profile=prod|app,dev/"
      })
  void conditionOfSpringIsRefused(String prefix, String name, String text, String advised)
      throws IOException {
    Path file = Files.writeString(directory.resolve(name), text.replace("<LF>", "\n"));

    assertThatThrownBy(() -> read(prefix, List.of(file))).hasMessageEndingWith("'" + advised + "'");
  }

  @Test
  void profileOfThePrefixMayBeNamed() throws IOException {
    String text = "spring: {config: {activate: {on-profile: prod}}}\na: 1";
    Path file = Files.writeString(directory.resolve("a.yaml"), text);

    assertThat(read("app,prod/", List.of(file))).containsEntry("app,prod/a", "1");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "db: {host: a, port: 1}|db: {host: b, user: c}|{db/host=b, db/port=1, db/user=c}",
        "l: [a, b, c]|l: [x]|{l/0=x}",
        "l: [{a: 1, b: 2}]|l: [{a: 3}]|{l/0/a=3}",
        "{l: [a], s: 1, n: 2}|{l: [], s: [x], n: null}|{l=, n=, s/0=x}",
        "db: {host: a}|{}|{db/host=a}",
        "{a: {}, b: {x: 1}}|{a: {x: 2}, b: {}}|{a/x=2, b/x=1}",
        "{a: &a {x: 1}, b: *a}|a: {x: 2}|{a/x=2, b/x=1}",
        "{P_X: 1, p_x: 2}|p_x: 3|{P_X=1, p_x=3}",
        "a.b: {x: 1}|a: {b: {y: 2}}|{a.b/x=1, a/b/y=2}"
      })
  void laterFileOverridesAnEarlierOne(String base, String override, String entries)
      throws IOException {
    assertThat(merge(base, override)).hasToString(entries);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      value = {
        "db: {host: a}|db:|'db' is no map here",
        "a: {db: {host: a}}|a: {db: [x]}|'a/db' is no map here",
        "db:|db: {host: a}|'db' is a map here",
        "a: 1|[1]|the document is no map",
        "db: {host: a}|db.host: b|'db.host' would not override 'db/host'",
        "a.l: [{x: 1}]|a: {l: [{y: 1}]}|'a/l' would not override 'a.l'",
        "maxSize: 1|max-size: 2|would not override",
        "l: [a, b]|l[0]: x|would not override",
        "{'l[0]': a, 'l[1]': b}|l[0]: x|'l[0]' would not override 'l'",
        "l: [a, b]|l.0: x|would not override",
        "a: 1|~~|blank",
        "a: 1|# b: 2|blank",
        "{}|{}|no keys"
      })
  void filesThatProgramsWouldMergeDifferentlyAreRefused(
      String base, String override, String cause) {
    assertThatThrownBy(() -> merge(base, override)).hasMessageContainingAll("1.yaml", cause);
  }

  @Test
  void onlyJsonAndYamlAreMerged() throws IOException {
    Path yaml = Files.writeString(directory.resolve("a.yaml"), "{a: 1, b: 1, c: 1}");
    Path json = Files.writeString(directory.resolve("a.json"), "{\"b\": 2, \"c\": 2}");
    Path last = Files.writeString(directory.resolve("b.yaml"), "c: 3");
    Path env = Files.writeString(directory.resolve(".env"), "a=2");

    assertThat(read("", List.of(yaml, json, last))).hasToString("{a=1, b=2, c=3}");
    for (Path other : List.of(env, directory)) {
      assertThatThrownBy(() -> read("", List.of(yaml, other))).hasMessageContaining("only JSON");
    }
  }

  @Test
  @Tag("long")
  void limitsApplyToTheSumOfTheFiles() throws IOException {
    String keys = "a: [\n" + "1,\n".repeat(ConfigFormat.MAX_KEYS / 2) + "]";
    assertThat(merge(keys, keys)).hasSize(ConfigFormat.MAX_KEYS / 2);
    assertThatThrownBy(() -> merge(keys, keys, "b: 1")).hasMessageContaining("100000 keys");
    String nodes = "a: [\n" + "{},\n".repeat(Source.MAX_NODES / 2) + "]";
    assertThatThrownBy(() -> merge(nodes, nodes)).hasMessageContaining("200000 values");
    Path half = directory.resolve("a.json");
    Files.writeString(half, "[1]" + " ".repeat(ConfigFormat.MAX_BYTES / 2));
    assertThatThrownBy(() -> read("", List.of(half, half))).hasMessageContaining("16777216 bytes");
  }

  @Test
  void emptyTruncatedAndUnknownSourcesAreRefused() {
    assertThatThrownBy(() -> read(directory)).hasMessageContaining("no keys");
    assertThatThrownBy(() -> read(Path.of(""))).hasMessageContaining("--from is empty");
    assertThatThrownBy(() -> read("a.yaml", "# c")).hasMessageContaining("no keys");
    assertThatThrownBy(() -> read("a.json", "[]")).hasMessageContaining("no keys");
    assertThatThrownBy(() -> read("a", "\\{export}\n\\{prefix}\na\t1\n"))
        .hasMessageContaining("truncated");
    assertThatThrownBy(() -> read("a.toml", "a=1")).hasMessageContaining("--format");
  }

  @Test
  @Tag("long")
  void limitsAreExact() throws IOException {
    String deepest = "[".repeat(Source.MAX_DEPTH) + 1 + "]".repeat(Source.MAX_DEPTH);
    for (String name : List.of("a.json", "a.yaml")) {
      assertThat(read(name, deepest)).hasSize(1);
      assertThatThrownBy(() -> read(name, "[" + deepest + "]")).hasMessageContaining("64 levels");
    }
    String keys = "[1" + ",1".repeat(ConfigFormat.MAX_KEYS - 1);
    assertThat(read("a.json", keys + "]")).hasSize(ConfigFormat.MAX_KEYS);
    assertThatThrownBy(() -> read("a.json", keys + ",1]")).hasMessageContaining("100000 keys");
    String nodes = "[1" + ",{}".repeat(Source.MAX_NODES - 1);
    assertThat(read("a.json", nodes + "]")).hasSize(1);
    assertThatThrownBy(() -> read("a.json", nodes + ",{}]")).hasMessageContaining("200000 values");
    String line = "a: 1" + " ".repeat(YamlTree.MAX_LINE_BYTES - 4);
    assertThatThrownBy(() -> read("a.yaml", line + " ")).hasMessageContaining("in one line");
    String block = "a: |\n" + (" " + "x".repeat(1_000) + "\n").repeat(5_000);
    assertThatThrownBy(() -> read("a.yaml", block)).hasMessageContaining("in one value");
    String bytes = "[1]" + " ".repeat(ConfigFormat.MAX_BYTES - 3);
    assertThat(read("a.json", bytes)).hasSize(1);
    assertThatThrownBy(() -> read("a.json", bytes + " ")).hasMessageContaining("16777216 bytes");
  }

  @Test
  @Tag("long")
  void expansionsEndAtTheLimits() {
    String doubling =
        IntStream.range(0, 40)
            .mapToObj(i -> "k%2$d: &k%2$d [*k%1$d, *k%1$d]\n".formatted(i, i + 1))
            .collect(Collectors.joining());
    assertThatThrownBy(() -> read("a.yaml", "k0: &k0 {}\n" + doubling))
        .hasMessageContaining("200000 values");
    assertThatThrownBy(() -> read("a.yaml", "k0: &k0 " + "x".repeat(9_999) + "\n" + doubling))
        .hasMessageContaining("bytes of keys and values");
    assertThatThrownBy(() -> read(".env", "A=x\n" + "A=${A}${A}\n".repeat(40)))
        .hasMessageContaining("the limit is");
  }

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void mountedConfigMapIsRead() throws IOException {
    Files.writeString(
        Files.createDirectories(directory.resolve("..2027/db")).resolve("host"), "a\r\n");
    Files.createSymbolicLink(directory.resolve("..data"), Path.of("..2027"));
    Files.createSymbolicLink(directory.resolve("db"), Path.of("..data/db"));

    assertThat(read(directory)).isEqualTo(Map.of("db/host", "a\r\n"));
  }

  @ParameterizedTest
  @DisabledOnOs(OS.WINDOWS)
  @CsvSource({"..,leaves", ".,loops", "link,loops", "missing,dangles"})
  void badLinkIsRefused(String target, String cause) throws IOException {
    Path folder = Files.createDirectory(directory.resolve("config"));
    Files.createSymbolicLink(folder.resolve("link"), Path.of(target));

    assertThatThrownBy(() -> read(folder)).hasMessageContainingAll("'link", cause);
  }

  private Map<String, String> read(String name, String text) throws IOException {
    return read(Files.writeString(directory.resolve(name), text));
  }

  private Map<String, String> merge(String... documents) throws IOException {
    List<Path> files = new ArrayList<>();
    for (String document : documents) {
      files.add(Files.writeString(directory.resolve(files.size() + ".yaml"), document));
    }
    return read("", files);
  }

  private static Map<String, String> read(Path path) throws IOException {
    return read("", List.of(path));
  }

  private static Map<String, String> read(String prefix, List<Path> paths) throws IOException {
    String[] arguments =
        paths.stream().flatMap(path -> Stream.of("--from", path.toString())).toArray(String[]::new);
    RevertPlan.State state =
        CommandLine.populateCommand(new SourceOptions(), arguments)
            .read(InputStream.nullInputStream(), prefix, LoadEntry.Limits.LARGEST)
            .state();
    Map<String, String> entries = new LinkedHashMap<>();
    for (KvEntry entry = state.next(); entry != null; entry = state.next()) {
      entries.put(entry.key(), entry.value().toText());
    }
    return entries;
  }
}
