package raftkv.state.model;

/** What a permission allows, or a request needs. The ordinals are stored, and are etcd's. */
public enum Access {
  READ,
  WRITE,
  READ_WRITE;

  public boolean includes(Access other) {
    return this == other || this == READ_WRITE;
  }
}
