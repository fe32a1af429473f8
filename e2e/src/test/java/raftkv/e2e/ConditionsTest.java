package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.cli.common.cluster.Conditions;
import raftkv.node.contract.Condition;
import raftkv.node.contract.Condition.Kind;

/** kv-cli shares no code with the node, but must read its conditions in the same way. */
class ConditionsTest {
  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "UNKNOWN")
  void cliAgreesWithTheNode(Kind kind) {
    Condition condition = new Condition(kind);
    String text = condition.text();

    assertThat(Conditions.isServing(text)).isEqualTo(condition.isServing());
    assertThat(Conditions.isRecovering(text)).isEqualTo(kind == Kind.RECOVERING);
    assertThat(Conditions.isRemoved(text))
        .isEqualTo(kind == Kind.REMOVED || kind == Kind.SUSPENDED);
  }
}
