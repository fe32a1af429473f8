package raftkv.api;

import java.util.Set;
import raftkv.address.NodeAddress;
import raftkv.raft.NodeId;

/** Validates the fields of a membership change, for both APIs. */
public final class MemberFields {
  /** A node may listen on these, but nobody can reach it there. */
  private static final Set<String> WILDCARDS = Set.of("0.0.0.0", "::");

  private MemberFields() {}

  /** Whether a member can have this id. */
  public static boolean isNodeId(long id) {
    return id >= 1 && id <= NodeId.MAX;
  }

  /**
   * Returns the address as {@code host:port}, without a scheme.
   *
   * @throws InvalidRequest if a member cannot have it
   */
  public static String address(String text) {
    NodeAddress address;
    try {
      address = NodeAddress.parse(text);
    } catch (IllegalArgumentException malformed) {
      throw invalidAddress(String.valueOf(malformed.getMessage()));
    }
    if (WILDCARDS.contains(address.host())) {
      throw invalidAddress(
          address + " is a wildcard: give the address that other members connect to");
    }
    return address.toString();
  }

  private static InvalidRequest invalidAddress(String sentence) {
    return new InvalidRequest("ENDPOINT_INVALID", "endpoint", sentence);
  }
}
