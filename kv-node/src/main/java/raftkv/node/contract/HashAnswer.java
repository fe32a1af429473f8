package raftkv.node.contract;

import raftkv.ports.StateHash;

/** The hash of this node's replicated state after that index. */
public record HashAnswer(long index, StateHash hash) {}
