package raftkv.client;

/** Whether a result includes the entries as they were before the change. */
public enum Previous {
  /** They are omitted. */
  IGNORED,
  /** They are included. */
  RETURNED
}
