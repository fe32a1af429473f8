package raftkv.cli.common.cluster;

import java.util.List;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.proto.kv.v1.AdjustableLimits;

/** Reads the limits that an operator can change. Every user may do that. */
public final class ClusterLimits {
  private ClusterLimits() {}

  /** Returns the limits. Those that the cluster's release does not have are not set. */
  public static AdjustableLimits read(KvClient client) {
    try {
      return Futures.on(client.cluster().limits()).getLimits();
    } catch (KvException failure) {
      if (List.of("METHOD_UNKNOWN", "UNIMPLEMENTED").contains(failure.reason())) {
        return AdjustableLimits.getDefaultInstance();
      }
      throw failure;
    }
  }
}
