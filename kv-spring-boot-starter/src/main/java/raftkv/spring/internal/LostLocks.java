package raftkv.spring.internal;

import java.util.concurrent.atomic.LongAdder;

/** Counts for the whole process, so that registries and leaders need not be beans. */
public final class LostLocks {
  public static final LongAdder COUNT = new LongAdder();

  private LostLocks() {}
}
