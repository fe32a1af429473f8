package raftkv.cli.common.options;

import raftkv.cli.common.UsageError;

/** Reads the id of a lease from an argument. */
public final class LeaseId {
  private LeaseId() {}

  public static long parse(String text) {
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException notANumber) {
      throw new UsageError(
          "invalid lease id '"
              + text
              + "': expected a decimal number; convert an id from etcdctl with 'printf %d 0xID'");
    }
  }
}
