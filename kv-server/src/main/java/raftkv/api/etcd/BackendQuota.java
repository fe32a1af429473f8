package raftkv.api.etcd;

import raftkv.node.contract.NodeStatus;
import raftkv.state.model.Limit;
import raftkv.state.model.OnlineLimits;

/** What stands for etcd's {@code --quota-backend-bytes}, in its status and its metrics. */
public final class BackendQuota {
  private BackendQuota() {}

  /**
   * The live size at which the store or its disk is full, if the sizes of keys and values stay as
   * they are.
   *
   * @param liveBytes the size of keys and values, in memory and on disk
   * @param dataBytes the size of keys and values in memory
   */
  public static long project(
      NodeStatus status, OnlineLimits limits, long liveBytes, long dataBytes, long freeDiskBytes) {
    double livePerIndexByte = liveBytes <= dataBytes ? 1 : (double) liveBytes / dataBytes;
    double byHeap = livePerIndexByte * status.store().maxIndexBytes();
    // Space that history and garbage take in value files is reclaimed as the disk fills.
    long usable = Math.max(0, freeDiskBytes - status.values().reservedBytes());
    double byDisk = (double) Math.max(liveBytes, status.values().fileBytes()) + usable;
    return Math.min(limits.bound(Limit.DATA_BYTES), (long) Math.min(byHeap, byDisk));
  }
}
