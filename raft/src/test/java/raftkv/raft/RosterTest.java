package raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.raft.PaperNode.id;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RosterTest {
  private static final Roster ROSTER =
      new Roster(
          812,
          List.of(new Roster.Member(id(4), "b:2", true), new Roster.Member(id(1), "a:1", false)),
          List.of(new Roster.Removal(id(2), 7)));

  private static Bytes hex(String digits) {
    return Bytes.wrap(HexFormat.of().parseHex(digits.replace(" ", "")));
  }

  /** The bytes are stored and hashed, so they never change. */
  @Test
  void hasTheseBytes() {
    Bytes bytes = hex("01 000000000000032c 02 010003613a31 040103623a32 01 020000000000000007");

    assertThat(ROSTER.encode()).isEqualTo(bytes);
    assertThat(Roster.decode(bytes)).isEqualTo(ROSTER);
  }

  @Test
  void theLargestRosterHasTheStatedSize() {
    String address = "é".repeat(127) + "1";
    List<Roster.Member> all =
        IntStream.rangeClosed(1, NodeId.MAX)
            .mapToObj(number -> new Roster.Member(id(number), address, false))
            .toList();
    Roster largest = new Roster(Long.MAX_VALUE, all, List.of());

    assertThat(largest.encode().length()).isEqualTo(Roster.MAX_BYTES);
    assertThat(Roster.decode(largest.encode())).isEqualTo(largest);
    assertThatThrownBy(() -> new Roster.Member(id(1), address + "1", false))
        .isInstanceOf(Check.InvariantBroken.class);
  }

  @Test
  void rejectsEveryOtherLength() {
    byte[] whole = ROSTER.encode().toByteArray();
    for (int length = 0; length <= whole.length + 1; length++) {
      Bytes body = Bytes.wrap(Arrays.copyOf(whole, length));
      if (length != whole.length) {
        assertThatThrownBy(() -> Roster.decode(body)).isInstanceOf(MalformedBody.class);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "newer format,       02 0000000000000009 01 01000161 00",
    "index 0,            01 0000000000000000 01 01000161 00",
    "no members,         01 0000000000000009 00 00",
    "id 0,               01 0000000000000009 01 00000161 00",
    "unknown flag,       01 0000000000000009 01 01020161 00",
    "empty address,      01 0000000000000009 01 010000 00",
    "invalid UTF-8,      01 0000000000000009 01 010001ff 00",
    "unsorted,           01 0000000000000009 02 02000161 01000162 00",
    "listed twice,       01 0000000000000009 02 01000161 01000162 00",
    "listed and removed, 01 0000000000000009 01 01000161 01 010000000000000007"
  })
  void rejectsWhatItWouldNotWrite(String flaw, String digits) {
    assertThatThrownBy(() -> Roster.decode(hex(digits)), flaw).isInstanceOf(MalformedBody.class);
  }

  @Test
  void forgetsARemovalWhenTheIdIsAddedAgain() {
    Roster next = ROSTER.with(900, new Roster.Member(id(2), "c:3", false)).without(901, id(4));

    assertThat(next.removed()).containsExactly(new Roster.Removal(id(4), 901));
    assertThat(next.members()).extracting(Roster.Member::node).containsExactly(id(1), id(2));
  }
}
