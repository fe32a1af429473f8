package raftkv.cli.sync;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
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
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import raftkv.cli.common.UsageError;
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
        arguments("a.properties", "a 1\n\tb\\ c\\\n  = <html>", "{a=1, b c=<html>}"),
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
        arguments("a.properties", "<!DOCTYPE html>\n<style>\ncolor: red;", 1, "web page"),
        arguments("a.properties", "-----BEGIN AGE ENCRYPTED FILE-----\nYWdlLQ==", 1, "encrypted"),
        arguments("a.properties", "U2FsdGVkX1+abc\nYWdlLQ==", 1, "encrypted"),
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
  @ValueSource(ints = {0, 1, 8_189, 8_190, 8_191, 20_000})
  void firstUndecodableLineIsNamed(int emptyLines) throws IOException {
    for (Charset charset : List.of(UTF_8, UTF_16BE)) {
      Path file = directory.resolve(".env");
      Files.writeString(file, "\ufeff#\ufffd\n" + "\n".repeat(emptyLines), charset);
      Files.write(file, new byte[] {(byte) 0xdc, '\n', '\n', '\n'}, StandardOpenOption.APPEND);

      assertThatThrownBy(() -> read(file))
          .hasMessageContainingAll("line " + (emptyLines + 2) + " of", "not UTF-8 text");
    }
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
        "l: [a, b]|l[]: x|would not override",
        "l: [a, b]|l.0: x|would not override",
        "a: 1|~~|blank",
        "a: 1|# b: 2|blank",
        "{}|{}|no keys"
      })
  void filesThatProgramsWouldMergeDifferentlyAreRefused(
      String base, String override, String cause) {
    assertThatThrownBy(() -> merge(base, override)).hasMessageContainingAll("1.yaml", cause);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "env|A=1;B=2|B=3;C=${A}${B}|{A=1, B=3, C=13}",
        "env|A=1;B=${A}|A=2;B=${A}|{A=2, B=2}",
        "env|A=1;B=${A}|A=1|{A=1, B=1}",
        "env|A=1;B=${A};B=x|A=2|{A=2, B=x}",
        "env|A=1;B=${A};A=2|C=3;D=${C};C=4|{A=2, B=1, C=4, D=3}",
        "env|P=a;P=${P}b|P=${P}c|{P=abc}",
        "env|a_b=1;l[0]=1;l[1]=2|A_B=2;l[0]=3|{A_B=2, a_b=1, l[0]=3, l[1]=2}",
        "env|A=1|# none|{A=1}",
        "properties|a=1;b=2|b=;c=3|{a=1, b=, c=3}",
        "properties|a=1\\|b=2|{a=1, b=2}",
        "properties|l[0]=a;l[1]=b;ll[0]=c;l.size=2|l[0]=x|{l.size=2, l[0]=x, ll[0]=c}",
        "properties|l[0].a=1;l[0].b=2;l[1].a=3|l[0].a=4|{l[0].a=4}",
        "properties|l[0]=a;l[1]=b;m=a,b|l=x,y;m[0]=z|{l=x,y, m[0]=z}",
        "properties|m[404]=a;m[k]=b|m[500]=c;m[j]=d|{m[404]=a, m[500]=c, m[j]=d, m[k]=b}",
        "properties|m[4][0]=a;m[4][1]=b;m[5][0]=c|m[4][0]=d|{m[4][0]=d, m[5][0]=c}",
        "properties|m[404]=a|m[0]=b;m[404]=a|{m[0]=b, m[404]=a}",
        "properties|l[0].m[404]=a|l[0].x=b|{l[0].x=b}",
        "properties|l[]=a;m[]=b|l[]=c;n[]=d|{l[]=c, m[]=b, n[]=d}",
        "properties|s.0=a;s.1=b|s.1=c|{s.0=a, s.1=c}",
        "properties|s.0=a;s.1=b;e.404=c|s.0=d;s.1=e;e=f|{e=f, e.404=c, s.0=d, s.1=e}"
      })
  void laterLinesOverrideEarlierOnes(String format, String base, String override, String entries)
      throws IOException {
    for (String end : List.of("\n", "\r\n")) {
      assertThat(mergeAs(format, base.replace(";", end), "\ufeff" + override.replace(";", end)))
          .hasToString(entries);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      value = {
        "properties|db.max-size=1|db.maxSize=2|'db.maxSize' would not override 'db.max-size'",
        "properties|m[k]=1|m.k=2|would not override 'm[k]'",
        "properties|my-l[0]=a;my-l[1]=b|myL[0]=c|'myL[0]' would not override",
        "properties|l[0]=a;l[1]=b|l[1]=c|a part of the list 'l'",
        "properties|l=a,b|l[1]=c|a part of the list 'l'",
        "properties|l.0=a;l.1=b|l.0=c|would not override 'l.1'",
        "properties|l[0]=a;l[1]=b|l.0=c|would not override",
        "properties|l.0=a|l=c|would not override",
        "properties|a=1|b=2;spring.config.activate.on-profile=prod|line 2 of",
        "properties|l[0]=a|l[]=b,c|'l[]' would not override 'l[0]'",
        "properties|l[]=a,b|l[0]=c|'l[0]' would not override 'l[]'",
        "properties|l=a|l[]=b|'l[]' would not override 'l'",
        "properties|m[404]=a|m[0]=b|would remove 'm[404]'",
        "properties|m[404].text=a|m=b|would remove 'm[404].text'",
        "properties|m[404]=a;m[405]=b|m[0]=c;m[404]=a|would remove 'm[405]'",
        "properties|a=1|$ANSIBLE_VAULT,1.1,AES256;6231;3633|no line has the form KEY=VALUE",
        "properties|a=1|# a=2;Bad Gateway;<b>Error:</b>|no line has the form KEY=VALUE",
        "env|H=dev;URL=pg://${H}/x|H=prod|'URL' was expanded with the earlier ${H}",
        "env|H=dev|URL=pg://${H}/x;H=prod|'URL' was expanded with the earlier ${H}",
        "env|H=dev;URL=${H};URL=${URL}/x|H=prod|'URL' was expanded with the earlier ${H}",
        "env|H=dev;URL=${H}|H=prod;URL=${URL}/x|'URL' was expanded with the earlier ${H}",
        "env|A=1;B=${A};C=${B}|A=2;B=${A}|'C' was expanded with the earlier ${B}",
        "properties|a=1|;|blank",
        "env|A=1|;|blank",
        "env|A=1|;B=${C}|line 2 of"
      })
  void linesThatCannotOverrideAreRefused(
      String format, String base, String override, String cause) {
    assertThatThrownBy(() -> mergeAs(format, base.replace(';', '\n'), override.replace(';', '\n')))
        .hasMessageContainingAll("1." + format, cause);
  }

  @Test
  void expansionIsCheckedAgainstEveryLaterFile() {
    assertThatThrownBy(() -> mergeAs("env", "A=1", "B=${A}", "# none", "C=1\nA=2"))
        .hasMessageContainingAll("line 2 of", "3.env", "set 'B' in full after this line");
    assertThatCode(() -> mergeAs("env", "A=1\nB=${A}", "A=2", "A=3\nB=${A}"))
        .doesNotThrowAnyException();
  }

  @Test
  void onlyFilesOfOneKindAreMerged() throws IOException {
    Path yaml = Files.writeString(directory.resolve("a.yaml"), "{a: 1, b: 1, c: 1}");
    Path json = Files.writeString(directory.resolve("a.json"), "{\"b\": 2, \"c\": 2}");
    Path last = Files.writeString(directory.resolve("b.yaml"), "c: 3");
    Path env = Files.writeString(directory.resolve(".env"), "a=2");

    assertThat(read("", List.of(yaml, json, last))).hasToString("{a=1, b=2, c=3}");
    for (Path other : List.of(env, directory)) {
      assertThatThrownBy(() -> read("", List.of(yaml, other))).hasMessageContaining("only JSON");
    }
    Path properties = Files.writeString(directory.resolve("a.properties"), "a=2");
    assertThatThrownBy(() -> read("", List.of(env, properties))).hasMessageContaining("only JSON");
  }

  @Test
  @Tag("long")
  void limitsApplyToTheSumOfTheFiles() throws IOException {
    String keys = "a: [\n" + "1,\n".repeat(ConfigFormat.MAX_KEYS / 2) + "]";
    assertThat(merge(keys, keys)).hasSize(ConfigFormat.MAX_KEYS / 2);
    assertThatThrownBy(() -> merge(keys, keys, "b: 1")).hasMessageContaining("100000 keys");
    String lines =
        IntStream.range(0, ConfigFormat.MAX_KEYS / 2)
            .mapToObj(i -> "a[" + i + "]=1\n")
            .collect(Collectors.joining());
    assertThat(mergeAs("properties", lines, lines)).hasSize(ConfigFormat.MAX_KEYS / 2);
    assertThatThrownBy(() -> mergeAs("env", lines, lines, "b=1"))
        .hasMessageContaining("100000 keys");
    String deepest = "a" + "[0]".repeat(Source.MAX_DEPTH);
    assertThat(mergeAs("properties", "a=1", deepest + "=1")).containsOnlyKeys(deepest);
    assertThatThrownBy(() -> mergeAs("properties", "a=1", deepest + "[0]=1"))
        .hasMessageContaining("64 levels");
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

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void folderThatIsUpdatedMeanwhileIsReadWholeOrNamedAsUpdated() throws Exception {
    swapTo(0);
    Files.createSymbolicLink(directory.resolve("a"), Path.of("..data/a"));
    Files.createSymbolicLink(directory.resolve("b"), Path.of("..data/b"));
    FutureTask<Void> updates =
        new FutureTask<>(() -> {
          for (int version = 1; version <= 1_000; version++) {
            swapTo(version);
            for (String name : List.of("a", "b", "")) {
              Files.delete(directory.resolve(".." + (version - 1)).resolve(name));
            }
          }
          return null;
        });
    new Thread(updates).start();

    try {
      while (!updates.isDone()) {
        try {
          Map<String, String> files = read(directory);
          assertThat(files).hasSize(2).containsEntry("a", files.get("b"));
        } catch (UsageError updated) {
          assertThat(updated).hasMessageContaining("updated while it was read");
        }
      }
    } finally {
      updates.get();
    }
  }

  private void swapTo(int version) throws IOException {
    Path state = Files.createDirectory(directory.resolve(".." + version));
    Files.writeString(state.resolve("a"), "v" + version);
    Files.writeString(state.resolve("b"), "v" + version);
    Path link = Files.createSymbolicLink(directory.resolve("..new"), state.getFileName());
    Files.move(link, directory.resolve("..data"), StandardCopyOption.ATOMIC_MOVE);
  }

  @ParameterizedTest
  @CsvSource({
    ".htpasswd,            refused, true",
    "www/.well-known/a,    refused, true",
    ".env,                 refused, true",
    ".gitignore,           skipped, true",
    ".github/a,            skipped, true",
    "www/.DS_Store,        skipped, true",
    ".editorconfig,        skipped, true",
    ".a.conf.swp,          skipped, true",
    ".#a.conf,             skipped, true",
    ".idea/a,              skipped, true",
    ".git/config,          skipped, false",
    "www/.git,             skipped, false",
    "..2027/a,             skipped, false"
  })
  void dotFileIsNeverLostSilently(String name, String byDefault, boolean canBeKept)
      throws IOException {
    Files.writeString(directory.resolve("a"), "1");
    Files.createDirectories(directory.resolve(name).getParent());
    Files.writeString(directory.resolve(name), "2");

    if (byDefault.equals("refused")) {
      assertThatThrownBy(() -> read(directory))
          .hasMessageContainingAll(name.replace("/a", ""), "--dot-files keep", "--dot-files skip");
    } else {
      assertThat(read(directory)).containsOnlyKeys("a");
    }
    assertThat(read("", List.of(directory), "--dot-files=SKIP")).containsOnlyKeys("a");
    assertThat(read("", List.of(directory), "--dot-files=KEEP"))
        .containsOnlyKeys(canBeKept ? List.of("a", name) : List.of("a"));
    assertThatThrownBy(() -> read("", List.of(directory.resolve("a")), "--dot-files=KEEP"))
        .hasMessageContaining("no folder");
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
    return mergeAs("yaml", documents);
  }

  private Map<String, String> mergeAs(String format, String... documents) throws IOException {
    List<Path> files = new ArrayList<>();
    for (String document : documents) {
      files.add(Files.writeString(directory.resolve(files.size() + "." + format), document));
    }
    return read("", files);
  }

  private static Map<String, String> read(Path path) throws IOException {
    return read("", List.of(path));
  }

  private static Map<String, String> read(String prefix, List<Path> paths, String... options)
      throws IOException {
    String[] arguments =
        Stream.concat(paths.stream().map(path -> "--from=" + path), Stream.of(options))
            .toArray(String[]::new);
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
