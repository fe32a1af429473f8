package raftkv.node;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A callback that may be called only once, and keeps the answer. */
public class Answer<T> implements Consumer<T> {
  private @Nullable T value;

  @Override
  public void accept(T given) {
    if (value != null) {
      throw new IllegalStateException("answered twice: " + value + ", then " + given);
    }
    value = given;
  }

  public boolean isThere() {
    return value != null;
  }

  public T get() {
    if (value == null) {
      throw new IllegalStateException("not answered");
    }
    return value;
  }

  @Override
  public String toString() {
    return String.valueOf(value);
  }
}
