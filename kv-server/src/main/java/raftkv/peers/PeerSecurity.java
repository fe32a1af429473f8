package raftkv.peers;

import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import raftkv.tls.ClusterSecret;

/**
 * What a node needs to authenticate its peers, besides TLS. The suppliers are called on the loop.
 *
 * @param secret null if the node has none
 * @param isSecretOptional whether peers without a secret are accepted, while it is introduced
 * @param nonces a cryptographically strong generator
 * @param isAuthEnabled whether authentication is on in the applied state
 * @param isReplaying whether entries that the log had at startup are still unapplied
 */
public record PeerSecurity(
    @Nullable ClusterSecret secret,
    boolean isSecretOptional,
    RandomGenerator nonces,
    BooleanSupplier isAuthEnabled,
    BooleanSupplier isReplaying) {}
