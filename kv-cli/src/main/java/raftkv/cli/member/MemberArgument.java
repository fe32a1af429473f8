package raftkv.cli.member;

import raftkv.address.NodeAddress;
import raftkv.cli.common.UsageError;

/**
 * The member that a command names: {@code ID} or {@code ID=HOST:PORT}.
 *
 * @param address empty if the command takes none
 */
record MemberArgument(int id, String address) {
  private static final int MAX_ID = 255;

  static MemberArgument idOnly(String word) {
    return new MemberArgument(id(word), "");
  }

  static MemberArgument withAddress(String word) {
    int equals = word.indexOf('=');
    if (equals < 0) {
      throw new UsageError("expected ID=HOST:PORT, such as 4=kv4:9001, but got '" + word + "'");
    }
    int id = id(word.substring(0, equals));
    try {
      return new MemberArgument(id, NodeAddress.parse(word.substring(equals + 1)).toString());
    } catch (IllegalArgumentException malformed) {
      throw new UsageError(String.valueOf(malformed.getMessage()));
    }
  }

  private static int id(String digits) {
    int id = digits.matches("[0-9]{1,3}") ? Integer.parseInt(digits) : 0;
    if (id < 1 || id > MAX_ID) {
      throw new UsageError("invalid node id '" + digits + "': use a number from 1 to " + MAX_ID);
    }
    return id;
  }
}
