package raftkv.state.model;

/** Gives a command access to the leases while it is applied. */
public interface Leases {
  /** Creates a lease. */
  void grant(long lease, long ttlMillis, long index) throws Rejection;

  /** Removes a lease and its keys. Returns the number of keys. */
  long revoke(long lease) throws Rejection;

  /**
   * Removes a lease and its keys. Does nothing if it is not of that grant (safety rule 10.1).
   *
   * @return the number of keys
   */
  long end(long lease, long grantIndex);

  /** Stores what is left of a lease of that grant. */
  void left(long lease, long grantIndex, long millis);

  /** Counts down all silent leases, in constant time. */
  void tick(long elapsedMillis);

  /** The number of silent leases: those stored with less than their full TTL. */
  int silentCount();
}
