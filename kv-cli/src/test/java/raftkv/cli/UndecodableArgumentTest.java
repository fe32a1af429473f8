package raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** An argument that Java could not decode must not become a key. */
class UndecodableArgumentTest {
  private static final Charset WESTERN = Charset.forName("windows-1252");

  @Test
  void findsReplacementCharacters() {
    assertThat(UndecodableArgument.in("put", "schl\uFFFD\uFFFDssel", "v")).contains("schl");
    assertThat(UndecodableArgument.in("put", "half\uD83D", "v")).contains("half");
  }

  @Test
  void refusesWhatTheWindowsCodePageHasReplaced() {
    assertThat(UndecodableArgument.onWindows(WESTERN, "put 東京 b", "put", "??", "b"))
        .contains("windows-1252");
    assertThat(UndecodableArgument.onWindows(WESTERN, "put Łódź b", "put", "Lódz", "b"))
        .contains("windows-1252");
    assertThat(UndecodableArgument.onWindows(WESTERN, null, "put", "??", "b"))
        .contains("kv-cli.cmd");
  }

  @Test
  void acceptsWhatTheWindowsCodePageHasKept() {
    assertThat(UndecodableArgument.onWindows(WESTERN, "put ü why?", "put", "ü", "why?")).isNull();
    assertThat(UndecodableArgument.onWindows(WESTERN, null, "put", "ü", "b")).isNull();
    assertThat(UndecodableArgument.onWindows(StandardCharsets.UTF_8, null, "get", "why?")).isNull();
  }

  @Test
  void acceptsAllLanguages() {
    assertThat(UndecodableArgument.in()).isNull();
    assertThat(UndecodableArgument.in("put", "schlüssel", "鍵 \uD83D\uDD11", "", "why?")).isNull();
  }
}
