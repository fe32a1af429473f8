package raftkv.bench.pressure;

/** Stores keys for the scripts of e2e. The arguments are ENDPOINT, KEYS and VALUE_BYTES. */
public final class Fill {
  private Fill() {}

  /** Overwrites the keys of an earlier run. Throws if a write fails. */
  public static void main(String[] arguments) {
    try (EtcdConnection node = new EtcdConnection(arguments[0])) {
      int keys = Integer.parseInt(arguments[1]);
      Bulk.fill(node, KeyRange.prefix("k"), keys, Integer.parseInt(arguments[2]));
    }
  }
}
