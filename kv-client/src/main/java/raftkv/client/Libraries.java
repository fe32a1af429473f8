package raftkv.client;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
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
    // gRPC's artifacts use each other's internals, so the API must be as new as the transport. In a
    // merged jar, all packages report the application's version.
    String found = api.getPackage().getImplementationVersion();
    String transportVersion = transport.getPackage().getImplementationVersion();
    if (found == null || found.equals(transportVersion)) {
      return null;
    }
    if (transportVersion != null && isOlderMinor(found, transportVersion)) {
      return ("kv-client needs one version for all gRPC artifacts, but the class path has grpc-api %s"
              + " and grpc-netty-shaded %s. Import io.grpc:grpc-bom:%s or later in your dependency"
              + " management.")
          .formatted(found, transportVersion, transportVersion);
    }
    return isBelow(found, GRPC) ? tooOld("gRPC", GRPC, "io.grpc:grpc-bom") : null;
  }

  /** Patch releases keep the internals, so 1.85.0 works with 1.85.1. */
  private static boolean isOlderMinor(String version, String other) {
    Matcher minor = Pattern.compile("\\d+\\.\\d+").matcher(other);
    return minor.lookingAt() && isBelow(version, minor.group());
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
