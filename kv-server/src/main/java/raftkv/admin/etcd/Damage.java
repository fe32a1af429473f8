package raftkv.admin.etcd;

import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;

/** The error for a file that etcd cannot have written. */
final class Damage {
  private Damage() {}

  static StorageFailure at(long offset, String what) {
    return new StorageFailure(
        ExitCode.DAMAGED, "the etcd snapshot is damaged at offset " + offset + ": " + what);
  }

  static void unless(boolean holds, long offset, String what) {
    if (!holds) {
      throw at(offset, what);
    }
  }
}
