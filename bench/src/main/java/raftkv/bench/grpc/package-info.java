/** Plain gRPC connections and calls. Responses arrive on one thread, and nothing is retried. */
@NullMarked
package raftkv.bench.grpc;

import org.jspecify.annotations.NullMarked;
