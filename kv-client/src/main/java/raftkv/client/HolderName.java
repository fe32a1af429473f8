package raftkv.client;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The value that tells an operator who holds a lock or leads an election, such as {@code shop (pid
 * 4711 on web-1)}. It is meant for people, so do not parse it.
 */
public final class HolderName {
  private static final String PLACE =
      " (pid " + ProcessHandle.current().pid() + " on " + host() + ")";

  private HolderName() {}

  /** Names this process after its jar or main class. This is the default of locks and elections. */
  public static KvValue ofThisProcess() {
    return of(program(System.getProperty("sun.java.command", "")));
  }

  /** Names this process after an application. */
  public static KvValue of(String application) {
    return KvValue.of(application + PLACE);
  }

  /** Leaves out the directory, and the arguments, which may hold secrets. */
  static String program(String commandLine) {
    String first = commandLine.split(" ", 2)[0];
    String name = first.substring(Math.max(first.lastIndexOf('/'), first.lastIndexOf('\\')) + 1);
    return name.isEmpty() ? "java" : name;
  }

  /** Asks Linux directly, because the JDK's way waits for a DNS lookup. */
  private static String host() {
    Path kernel = Path.of("/proc/sys/kernel/hostname");
    try {
      return Files.isReadable(kernel)
          ? Files.readAllLines(kernel).stream().findFirst().orElse("")
          : InetAddress.getLocalHost().getHostName();
    } catch (IOException unknown) {
      return "an unknown host";
    }
  }
}
