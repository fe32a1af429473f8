package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class LeaderHistoryTest extends MemberCluster {
  @Test
  void aTimeoutThatCausedNoElectionIsNotTheStartOfALaterOne() {
    form(3);
    cutOff(node(3));
    pass(3_000);
    network.heal();
    pass(30_000);

    lead(node(2));

    assertThat(node(3).status().leaders().last().getFirst().lengthNanos())
        .isLessThan(1_000_000_000L);
  }
}
