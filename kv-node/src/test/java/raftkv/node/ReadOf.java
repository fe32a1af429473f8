package raftkv.node;

import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;

/** A read of one key. Reads the state machine at the moment of the answer. */
public final class ReadOf extends Answer<Outcome<Long>> {
  private final KvNode node;
  private final String key;
  private @Nullable String value;

  ReadOf(KvNode node, String key) {
    this.node = node;
    this.key = key;
  }

  @Override
  public void accept(Outcome<Long> given) {
    super.accept(given);
    if (given.isDone()) {
      value = node.value(key);
    }
  }

  boolean isServed() {
    return isThere() && get().isDone();
  }

  public @Nullable String value() {
    return value;
  }
}
