package raftkv.admin.restore;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EntryDescriptionTest {
  @ParameterizedTest
  @ValueSource(ints = {0x1b, 0x85, 0x2028, 0x2029, 0x202e, 0x2066, 0xfeff})
  void aCharacterThatActsOnATerminalIsReplaced(int character) {
    assertThat(EntryDescription.printable("ä" + Character.toString(character))).isEqualTo("ä?");
  }
}
