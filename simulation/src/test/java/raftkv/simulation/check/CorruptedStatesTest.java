package raftkv.simulation.check;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import raftkv.ports.Fence;
import raftkv.ports.StateHash;
import raftkv.raft.NodeId;
import raftkv.simulation.findings.Violations;

class CorruptedStatesTest {
  private final NodeId node = new NodeId(1);
  private final CorruptedStates states = new CorruptedStates(new Violations(), 3);

  @Test
  void aFenceReturnsWithItsVolume() {
    states.flipped(node);
    states.fenced(node, new Fence(7, new StateHash(1, 1), StateHash.EMPTY));
    states.fenceEnds(node);
    assertFalse(states.isFenced(node));

    states.fenceFound(node);

    assertTrue(states.isFenced(node));
  }

  @Test
  void aFenceThatWasNeverRaisedExcusesNothing() {
    states.fenceFound(node);

    assertFalse(states.isFenced(node));
  }
}
