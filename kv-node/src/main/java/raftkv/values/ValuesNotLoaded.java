package raftkv.values;

import java.util.List;

/** The loop needs values that are only on disk. Nothing was changed: load them and try again. */
public final class ValuesNotLoaded extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final transient List<ValueHandle> handles;

  public ValuesNotLoaded(List<ValueHandle> handles) {
    super("a value is not in memory", null, false, false);
    this.handles = handles;
  }

  public List<ValueHandle> handles() {
    return handles;
  }
}
