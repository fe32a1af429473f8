package raftkv.spring;

import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;

/**
 * An application event, published after imported properties have changed. The {@code Environment}
 * and {@link LiveConfig} already have the new values. Listeners run on the refresh thread, so a
 * slow one delays later changes, which are then reported together.
 *
 * @param keys the properties that were added, changed or removed, such as {@code greeting.text}
 * @param index the log index at which the new values were read
 */
public record ConfigChangedEvent(Set<String> keys, long index) {
  /** Copies and sorts the keys. */
  public ConfigChangedEvent {
    keys = Collections.unmodifiableSet(new TreeSet<>(keys));
  }
}
