package raftkv.client;

import org.jspecify.annotations.Nullable;

/**
 * Checks the versions of protobuf and gRPC. Maven prefers those of the dependency that is declared
 * first, and one that is too old would otherwise fail the first request with a LinkageError.
 */
final class Libraries {
  private static final String PROTOBUF = "4.32.1";
  private static final String GRPC = "1.83.0";
  private static final @Nullable String PROBLEM = findProblem();

  private Libraries() {}

  static void check() {
    if (PROBLEM != null) {
      throw new IllegalStateException(PROBLEM);
    }
  }

  private static @Nullable String findProblem() {
    String protobuf = protobufVersion();
    if (protobuf == null || isBelow(protobuf, PROTOBUF)) {
      return tooOld("protobuf-java", PROTOBUF, "com.google.protobuf:protobuf-bom");
    }
    Class<?> api = find("io.grpc.Channel");
    Class<?> transport = find("io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup");
    if (api == null || transport == null) {
      return tooOld("gRPC", GRPC, "io.grpc:grpc-bom");
    }
    // In a merged jar, all packages report the application's version.
    String version = api.getPackage().getImplementationVersion();
    if (version != null
        && !version.equals(transport.getPackage().getImplementationVersion())
        && isBelow(version, GRPC)) {
      return tooOld("gRPC", GRPC, "io.grpc:grpc-bom");
    }
    return null;
  }

  private static String tooOld(String library, String oldest, String bom) {
    return ("kv-client needs %s %s or later, but the class path has an older version, probably from"
            + " another dependency. Import %s:%s or later in your dependency management.")
        .formatted(library, oldest, bom, oldest);
  }

  /** Uses reflection, because the compiler would inline the constants. */
  private static @Nullable String protobufVersion() {
    Class<?> type = find("com.google.protobuf.RuntimeVersion");
    try {
      return type == null
          ? null
          : type.getField("MAJOR").get(null)
              + "."
              + type.getField("MINOR").get(null)
              + "."
              + type.getField("PATCH").get(null);
    } catch (ReflectiveOperationException hidden) {
      return PROTOBUF; // A native image or a shrinker may hide them, which proves nothing.
    }
  }

  private static boolean isBelow(String version, String oldest) {
    String[] found = version.split("[^0-9]+", -1);
    String[] needed = oldest.split("\\.", -1);
    for (int i = 0; i < needed.length && i < found.length && !found[i].isEmpty(); i++) {
      if (!found[i].equals(needed[i])) {
        return Double.parseDouble(found[i]) < Double.parseDouble(needed[i]);
      }
    }
    return false;
  }

  private static @Nullable Class<?> find(String name) {
    try {
      return Class.forName(name, false, Libraries.class.getClassLoader());
    } catch (ClassNotFoundException missing) {
      return null;
    }
  }
}
