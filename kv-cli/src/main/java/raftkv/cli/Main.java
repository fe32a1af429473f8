package raftkv.cli;

import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.output.Terminal;
import raftkv.os.OperatingSystem;

/** The entry point of the process. */
public final class Main {
  /** The bits for the file type in a POSIX mode. */
  private static final int FILE_TYPE = 0xf000;

  private static final int PIPE = 0x1000;
  private static final int SOCKET = 0xc000;

  private Main() {}

  /** Runs one command and exits with its code. */
  public static void main(String[] args) {
    Thread.setDefaultUncaughtExceptionHandler(Main::crash);
    GrpcStartup grpc = new GrpcStartup();
    if (!Cli.asksOnlyForVersion(args)) {
      grpc.start();
    }
    PrintStream out = utf8(FileDescriptor.out);
    PrintStream err = utf8(FileDescriptor.err);
    Terminal terminal = new Terminal(out, err, System.in, environment(), Main::isOutPipe);
    int code = run(terminal, grpc, args);
    out.flush();
    err.flush();
    grpc.await();
    System.exit(code);
  }

  /**
   * Ends the process after a throwable that nobody caught, on any thread. Java would exit with 1,
   * which means "condition not met", or continue without that thread. Shutdown hooks are skipped,
   * because they may wait for it. So the command of a lock is killed here.
   */
  private static void crash(Thread thread, Throwable failure) {
    try {
      ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
      // Only now, because a write to stderr can block.
      Cli.reportCrash(failure, utf8(FileDescriptor.err));
    } finally {
      Runtime.getRuntime().halt(ExitCode.UNKNOWN);
    }
  }

  private static int run(Terminal terminal, GrpcStartup grpc, String[] args) {
    if (OperatingSystem.isWindows()) {
      Charset codePage = Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"));
      String asTyped = terminal.environment().get(UndecodableArgument.AS_TYPED);
      String damaged = UndecodableArgument.onWindows(codePage, asTyped, args);
      if (damaged != null) {
        terminal.message("kv-cli: " + damaged);
        return ExitCode.USAGE;
      }
    }
    return new Cli(terminal, grpc).run(args);
  }

  /**
   * The launcher for Windows cannot tell whether a stream is a terminal. Java has a console there
   * if stdin and stdout both are, and stderr is then taken for one too.
   */
  private static Map<String, String> environment() {
    if (OperatingSystem.windowsConsole() == null) {
      return System.getenv();
    }
    Map<String, String> variables = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    variables.putAll(System.getenv());
    variables.putAll(Map.of("KV_STDIN_TTY", "1", "KV_STDOUT_TTY", "1", "KV_STDERR_TTY", "1"));
    return variables;
  }

  /**
   * Whether stdout is a pipe or a socket. The error message of a failed write cannot tell, because
   * it is in the user's language.
   */
  private static boolean isOutPipe() {
    try {
      int type = (int) Files.getAttribute(Path.of("/dev/stdout"), "unix:mode") & FILE_TYPE;
      return type == PIPE || type == SOCKET;
    } catch (IOException | UnsupportedOperationException | IllegalArgumentException unknown) {
      return false;
    }
  }

  private static PrintStream utf8(FileDescriptor descriptor) {
    return new PrintStream(
        new BufferedOutputStream(new FileOutputStream(descriptor)), false, StandardCharsets.UTF_8);
  }
}
