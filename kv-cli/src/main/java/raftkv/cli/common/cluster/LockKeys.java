package raftkv.cli.common.cluster;

import raftkv.client.KvEntry;

/** Recognizes the keys of locks and elections. */
public final class LockKeys {
  private LockKeys() {}

  /** Whether the entry is a holder's or a waiter's: its key ends in its own lease. */
  public static boolean isLockKey(KvEntry entry) {
    long lease = entry.leaseId();
    // etcd's clients write a negative id with a sign, and kv-client without.
    return lease != 0
        && (entry.key().endsWith("/" + Long.toString(lease, 16))
            || entry.key().endsWith("/" + Long.toHexString(lease)));
  }
}
