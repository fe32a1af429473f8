package raftkv.cli.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status.Code;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.cli.CallFixture;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;
import raftkv.client.KvEntry;
import raftkv.client.KvValue;
import raftkv.client.fake.Refusal;
import raftkv.client.fake.Treatment;
import raftkv.proto.kv.v1.Entry;

/** Exports can be loaded again, and incomplete exports are refused. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ExportTest {
  private final CallFixture fixture = new CallFixture();
  private final CallFixture other = new CallFixture();
  @TempDir private Path directory;

  @AfterEach
  void close() {
    fixture.close();
    other.close();
  }

  /** Entries that line ends, blanks, escapes or other formats could corrupt. */
  private static Map<String, KvValue> hostile() {
    byte[] allBytes = new byte[256];
    StringBuilder allCharacters = new StringBuilder();
    for (int i = 0; i < 256; i++) {
      allBytes[i] = (byte) i;
      allCharacters.append((char) i);
    }
    Map<String, KvValue> entries = new LinkedHashMap<>();
    entries.put("\ufeffmark", KvValue.of("\ufefftoo"));
    entries.put("\u200ea\u00a0b\u2060", KvValue.of("\u00a0a\u00a0b\u200b"));
    entries.put("\u3000", KvValue.of("\u00ad"));
    entries.put("bytes", KvValue.of(allBytes));
    entries.put("bytes that are text", KvValue.of("a\tb ".getBytes(StandardCharsets.UTF_8)));
    entries.put("\001".repeat(300), KvValue.of("x".repeat(2_000) + "  indented"));
    entries.put("nearly JSON", KvValue.of("{\"a\": \"two\nlines\"}"));
    entries.put("no bytes", KvValue.of(new byte[0]));
    entries.put("no text", KvValue.of(""));
    entries.put("text", KvValue.of(allCharacters.toString()));
    entries.put("\\{export}", KvValue.of("\\{bytes}x"));
    entries.put("\\{end}", KvValue.of("\\{end}"));
    entries.put("other planes", KvValue.of("\ud83d\ude00\u2028\u202e\u0085 \u00e9"));
    for (String key :
        List.of(" ", "\t", "\n", "\r", "a b", "tab\t", "line\nend", "cr\r", "\\t", "#c", "# c")) {
      entries.put(key, KvValue.of("v"));
    }
    for (String value :
        List.of(" ", "\t", "\n", "\r", "cr\r", " a ", "two\nlines\n", "C:\\temp", "\\\\s\\t\\x")) {
      entries.put("v" + entries.size(), KvValue.of(value));
    }
    for (String key : List.of("a=b", "a: b", "{\"a\":1}", "a,b", "\"a\"", "- a", "export A=b")) {
      entries.put(key, KvValue.of("\"" + key + "\""));
    }
    return entries;
  }

  /** Returns keys and values without their indexes, which differ between clusters. */
  private static List<Entry> contents(CallFixture of) {
    return of.cluster().store().entries("").stream()
        .map(e -> e.toBuilder().clearModIndex().clearCreateIndex().clearVersion().build())
        .toList();
  }

  @Test
  void loadReadsWhatExportWrites() {
    hostile().forEach(fixture::store);

    Call export = fixture.call("export");
    other.stdin(export.rawOut().toByteArray());
    Call load = other.call("load", "-");

    assertThat(export.code()).isZero();
    assertThat(load.code()).as(load.err()).isZero();
    assertThat(contents(other)).isEqualTo(contents(fixture)).hasSize(hostile().size());
    assertThat(export.out().chars().filter(c -> c < ' ' && c != '\n' && c != '\t')).isEmpty();
  }

  /** The export does not search such values for other formats. */
  @Test
  void noKeyWithAnyValueAsBytesLooksLikeAnotherFormat() {
    for (String key : hostile().keySet()) {
      for (KvValue value : hostile().values()) {
        String line = LoadEntry.line(new KvEntry(key, KvValue.of(value.toBytes()), 1, 1, 1, 0));

        assertThat(OtherFormat.examine(line, LoadEntry.Style.ESCAPED, false)).as(line).isNull();
      }
    }
  }

  @Test
  void filteredExportLoadsEveryEntryOfItsPrefix() {
    hostile().values().forEach(value -> fixture.store("app/" + contents(fixture).size(), value));
    for (String value : List.of("C:\new", "\\srv\t", "a\nb", "{\"a\":\"\\n\"}", "= 1")) {
      fixture.store("app/" + contents(fixture).size(), KvValue.of(value));
    }
    String filtered =
        String.join(
            "\n",
            fixture.call("export").out().lines().filter(line -> line.startsWith("app/")).toList());
    other.stdin(filtered.getBytes(StandardCharsets.UTF_8));

    Call load = other.call("load", "-");

    assertThat(load.code()).as(load.err()).isZero();
    assertThat(contents(other)).isEqualTo(contents(fixture));
  }

  @Test
  void exportOfNothingAndTheMarkOfALockLoadNothing() {
    for (String lines : List.of("", "\\{leased}locks/job/7\n")) {
      other.stdin(
          ("\\{export}\n\\{prefix}\n" + lines + "\\{end}\n").getBytes(StandardCharsets.UTF_8));

      assertThat(other.call("load", "-").out()).isEqualTo("0 of 0 entries stored\n");
    }
  }

  @Tag("long")
  @Test
  void largestValuesAndManyPagesAreWhole() {
    fixture.store("large", KvValue.of("\\\n".repeat(1 << 19)));
    fixture.store("large bytes", KvValue.of(new byte[1 << 20]));
    fixture.stdin(lines(2_100));
    fixture.call("load", "-");

    Call export = fixture.call("export");
    other.stdin(export.rawOut().toByteArray());
    Call load = other.call("load", "-");

    assertThat(export.err()).contains("2102 entries exported, all as of index 2102");
    assertThat(load.out()).isEqualTo("2102 of 2102 entries stored\n");
    assertThat(contents(other)).isEqualTo(contents(fixture));
  }

  private static byte[] lines(int count) {
    StringBuilder lines = new StringBuilder();
    for (int i = 1; i <= count; i++) {
      lines.append("key").append(i).append(" v\n");
    }
    return lines.toString().getBytes(StandardCharsets.UTF_8);
  }

  @Test
  void prefixChoosesAndFormatStays() {
    fixture.call("put", "a/1", "x y");
    fixture.call("put", "b/1", "z");

    Call export = fixture.call("export", "a/", "-o", "json");

    assertThat(export.out()).isEqualTo("\\{export}\n\\{prefix}a/\na/1\tx y\n\\{end}\n");
  }

  /** The cases lose the end, all but the first line, and the beginning. */
  @ParameterizedTest
  @CsvSource({"0, 43", "0, 10", "10, 999"})
  void partOfAnExportIsRefused(int from, int to) throws IOException {
    fixture.call("put", "key1", "value1");
    fixture.call("put", "key2", "value2");
    byte[] export = fixture.call("export").rawOut().toByteArray();
    Path part = directory.resolve("part");
    Files.write(part, Arrays.copyOfRange(export, from, Math.min(to, export.length)));

    Call load = other.call("load", part.toString());

    assertThat(load.code()).isEqualTo(ExitCode.USAGE);
    assertThat(load.err()).contains("export it again", "nothing was stored");
    assertThat(contents(other)).isEmpty();
  }

  @Test
  void exportThatFailsHasNoEnd() {
    fixture.stdin(lines(1_001));
    fixture.call("load", "-");
    Treatment refusal =
        Treatment.refuse(Refusal.of(Code.INVALID_ARGUMENT, "BAD_PAGE_TOKEN", "NOT_APPLIED"));
    fixture.cluster().node(1).next(Treatment.answer(), Treatment.answer(), refusal);

    Call export = fixture.call("export", "-o", "json");

    assertThat(export.code()).isEqualTo(ExitCode.REFUSED);
    assertThat(export.out()).startsWith("\\{export}\n").endsWith("\tv\n").doesNotContain("{end}");
    assertThat(export.err()).contains("BAD_PAGE_TOKEN", "the export is incomplete");
  }

  /** Users may copy single lines of an export, and concatenate exports. */
  @Test
  void exportCanBeWorkedOnLineByLine() {
    fixture.call("put", "a", "1");
    fixture.call("put", "b", "2");
    String all = fixture.call("export").out();
    other.stdin((all + fixture.call("export", "b").out()).getBytes(StandardCharsets.UTF_8));

    assertThat(other.call("load", "-").out()).isEqualTo("3 of 3 entries stored\n");
    other.stdin("a\t3\n".getBytes(StandardCharsets.UTF_8));
    assertThat(other.call("load", "-").code()).isZero();
    assertThat(contents(other)).extracting(Entry::getValue).containsExactly("3", "2");
  }

  @Test
  void listSaysWhatItCannotShow() {
    fixture.call("put", "k", "two\nlines");
    fixture.call("put", "l", "C:\\temp");

    Call list = fixture.call("list");

    assertThat(list.code()).isZero();
    assertThat(list.out()).isEqualTo("k\ttwo\nlines\nl\tC:\\temp\n");
    assertThat(fixture.call("list", "k").err()).contains("would misread this list");
    assertThat(fixture.call("list", "--keys").err()).isEmpty();
    assertThat(fixture.call("list", "l").err()).contains("would misread this list");
    assertThat(fixture.call("list", "-o", "json").err()).isEmpty();
    assertThat(fixture.call("list", "x").err()).isEmpty();
    assertThat(fixture.call("list", "--limit", "0").err()).isEmpty();
  }

  @Test
  void listNeverPassesHalfAKeyForAKey() {
    fixture.call("put", "tmp/a", "1");
    fixture.call("put", "tmp/b\norders", "2");

    Call keys = fixture.call("list", "--keys");

    assertThat(keys.code()).isEqualTo(ExitCode.USAGE);
    assertThat(keys.out()).isEqualTo("tmp/a\n");
    assertThat(keys.err()).contains("'tmp/b\\norders' has a newline");
    assertThat(fixture.call("list", "--keys", "--escape-keys").out()).hasLineCount(2);
    assertThat(fixture.call("list", "-o", "json").out()).hasLineCount(2);
  }
}
