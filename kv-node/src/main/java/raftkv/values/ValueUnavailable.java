package raftkv.values;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;

/** A value could not be read from this node's disk. */
public final class ValueUnavailable extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Errors travel in HTTP/2 trailers, which are small. */
  private static final int MAX_KEY_BYTES = 200;

  private final boolean damaged;
  private final String key;

  public ValueUnavailable(String message, boolean damaged) {
    this(message, damaged, "");
  }

  private ValueUnavailable(@Nullable String message, boolean damaged, String key) {
    super(message, null, false, false);
    this.damaged = damaged;
    this.key = key;
  }

  /** The same failure, for the value of this key. */
  public ValueUnavailable ofKey(byte[] name) {
    int length = Math.min(name.length, MAX_KEY_BYTES);
    String text = new String(name, 0, length, StandardCharsets.UTF_8);
    return new ValueUnavailable(getMessage(), damaged, length < name.length ? text + "..." : text);
  }

  /** The error for a client. It names no file. */
  public Refusal refusal() {
    return damaged ? Refusal.valueDamaged(key) : Refusal.notReady("a disk read has failed");
  }

  /** False if the request may simply be repeated, for example after a shortage of descriptors. */
  public boolean isDamaged() {
    return damaged;
  }
}
