package raftkv.bench.clients;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.InputStreamReader;

/** The protocol of this package's programs: commands on standard input, and reports on output. */
interface Commands {
  void obey(String[] words) throws Exception;

  /** Obeys all commands, and ends the process. */
  static void serve(Commands program) throws Exception {
    // The libraries' threads would keep a broken process alive.
    Thread.currentThread()
        .setUncaughtExceptionHandler((thread, failure) -> {
          thread.getThreadGroup().uncaughtException(thread, failure);
          System.exit(1);
        });
    BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = commands.readLine(); line != null; line = commands.readLine()) {
      program.obey(line.split(" ", -1));
      System.out.println("done");
    }
    System.exit(0);
  }

  static void report(String name, String what, Object detail) {
    String text = detail.toString().replace('\n', ' ');
    System.out.println(System.currentTimeMillis() + " " + name + " " + what + " " + text);
  }
}
