package raftkv.client.session;

/** Whether a write took effect. An unknown outcome is never reported as a failure to apply. */
public enum Outcome {
  /** It did not take effect and, unless it is sent again, never will. */
  NOT_APPLIED,
  /** It took effect, exactly once. */
  APPLIED,
  /** It may have taken effect, or may still do so. */
  UNKNOWN
}
