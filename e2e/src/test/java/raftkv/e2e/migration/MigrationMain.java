package raftkv.e2e.migration;

import raftkv.bench.grpc.Channels;

/** Runs {@code fill ETCD MEGABYTES} or {@code compare ETCD NODE}. */
public final class MigrationMain {
  private MigrationMain() {}

  /** Prints a summary, or throws at the first difference. */
  public static void main(String[] arguments) {
    try (Channels channels = new Channels()) {
      Store etcd = new Store(channels, arguments[1]);
      System.out.println(
          switch (arguments[0]) {
            case "fill" -> new Filler(etcd).fill(Long.parseLong(arguments[2]) * 1_000_000);
            case "compare" -> new StoreComparison(etcd, new Store(channels, arguments[2])).run();
            default -> throw new IllegalArgumentException("unknown command: " + arguments[0]);
          });
    }
  }
}
