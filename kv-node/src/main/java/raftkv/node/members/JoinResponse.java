package raftkv.node.members;

import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;

/**
 * The response to {@link Operation.Join}.
 *
 * @param formed whether the responding node belongs to a formed cluster (safety rule 13.24)
 * @param refusal null if the joiner is listed
 */
record JoinResponse(boolean formed, @Nullable Refusal refusal) {}
