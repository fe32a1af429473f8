package raftkv.cli.sync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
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
        arguments("a.env.example", "A='1\r\n2' # c\nB=$(id) $$x", "{A=1\r\n2, B=$(id) $x}"),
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
        arguments("a.json", "{\"a\": 1} /*\n", 1, "never closed"),
        arguments("a.json", "{\"a/b\": 1,\n\"a\": {\"b\": 2}}", 2, "also set in line 1"),
        arguments("a.json", "{\"a\": \"\\ud800\"}", 1, "surrogate"),
        arguments("a.json", "[{\"key\": \"a\", \"value\": \"MQ==\"}]", 1, "--format consul"),
        arguments("a.json", "{\"header\": {\"cluster_id\": 1}}", 1, "--format etcd"),
        arguments("a.yaml", "a: {x: 1}\na: {y: 1}", 2, "also set in line 1"),
        arguments("a.yaml", "a: 1\n---\nb: 1", 2, "second document"),
        arguments("a.yaml", "a: &a 1\nb: &a [*a]", 2, "anchor"),
        arguments("a.yaml", "a: !secret x", 1, "!secret"),
        arguments("a.yaml", "a: {{ x }}", 1, "quotes"),
        arguments("a.yaml", "a:\n\tb: 1", 2, "indentation"),
        arguments("a.yaml", "a: 1\nb: \033", 2, "control character"),
        arguments("a.yaml", "a:\n\u00a0 b: 1", 2, "NO-BREAK SPACE"),
        arguments("a.yaml", "A=1", 1, "single value"),
        arguments("a", "\\{export}\n\\{prefix}old\nold/a\t1\n\\{end}", 3, "--strip-prefix old/"),
        arguments("a", "\\{export}\n\\{prefix}old/\nOld/a\t1\n\\{end}", 3, "not under"),
        arguments("a", "\\{export}\n\\{prefix}\na\u200b\t1\n\\{end}", 3, "misread"));
  }

  @ParameterizedTest(name = "{index} {3}")
  @MethodSource
  void refused(String name, String text, int line, String advice) {
    assertThatThrownBy(() -> read(name, text))
        .hasMessageStartingWith("line " + line + " of " + directory.resolve(name))
        .hasMessageContaining(advice);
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

  private static Map<String, String> read(Path path) throws IOException {
    SourceOptions options =
        CommandLine.populateCommand(new SourceOptions(), "--from", path.toString());
    RevertPlan.State state =
        options
            .read(InputStream.nullInputStream(), "", LoadEntry.Limits.LARGEST, warning -> {})
            .state();
    Map<String, String> entries = new LinkedHashMap<>();
    for (KvEntry entry = state.next(); entry != null; entry = state.next()) {
      entries.put(entry.key(), entry.value().toText());
    }
    return entries;
  }
}
