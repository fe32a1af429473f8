package raftkv.node.contract;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.errors.Shortage;
import raftkv.node.contract.Condition.Kind;

class ConditionTest {
  /** Released nodes send these texts, and released clients match them. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          ""                                          | HEALTHY            | true
          store is full                               | STORE_FULL         | true
          values are damaged                          | VALUES_DAMAGED     | true
          disk full                                   | DISK_FULL          | true
          too many open files                         | OUT_OF_DESCRIPTORS | true
          out of memory                               | OUT_OF_MEMORY      | true
          disk hangs                                  | DISK_HANGS         | false
          no leader                                   | NO_LEADER          | false
          no contact with the leader                  | NO_CONTACT         | false
          recovering                                  | RECOVERING         | false
          recovering: entries 3 are lost: node 2 ...  | RECOVERING         | false
          waiting for a value                         | WAITING_FOR_VALUE  | false
          waiting for a checkpoint                    | CHECKPOINT_WAIT    | false
          diverged                                    | DIVERGED           | false
          comparing its state                         | COMPARING          | false
          fenced                                      | FENCED             | false
          forming: waiting for members 2, 3           | FORMING            | false
          this node's data is new: it does not count  | NEW_DATA           | false
          joining: catching up with the leader        | JOINING            | false
          suspended: node 4 was removed               | SUSPENDED          | false
          removed: node 3 was removed                 | REMOVED            | false
          stopping                                    | STOPPING           | false
          disk fuller than ever                       | UNKNOWN            | false
          a future condition: with a detail           | UNKNOWN            | false
          : only a detail                             | UNKNOWN            | false
          """)
  void textIsParsedWithoutLoss(String text, Kind kind, boolean isServing) {
    Condition condition = Condition.parse(text);

    assertThat(condition.kind()).isEqualTo(kind);
    assertThat(condition.isServing()).isEqualTo(isServing);
    assertThat(condition.text()).isEqualTo(text);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "HEALTHY")
  void peerRecognizesEveryKind(Kind kind) {
    Condition sent = new Condition(kind, "some: detail");

    assertThat(Condition.parse(sent.text())).isEqualTo(sent);
  }

  @ParameterizedTest
  @EnumSource
  void shortageHasTheSameNameInStatusAndLog(Shortage shortage) {
    assertThat(Condition.of(shortage).isShortage()).isTrue();
    assertThat(Condition.of(shortage).text()).isEqualTo(shortage.condition());
  }
}
