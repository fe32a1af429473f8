package raftkv.bench.report;

import com.google.gson.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The program behind {@code bench/report.sh}. */
public final class Summary {
  private static final int USAGE = 2;
  private static final String REPORT = "comparison";

  private Summary() {}

  /** Reads the results in a directory, writes tables beside them, and prints the tables. */
  public static void main(String[] arguments) throws IOException {
    if (arguments.length != 1) {
      end("needs a directory with results, as bench/results/NAME");
    }
    Path results = Path.of(arguments[0], "levels.jsonl").toAbsolutePath();
    List<JsonObject> levels =
        Files.isRegularFile(results) ? JsonLines.read(results, Summary::warn) : List.of();
    if (levels.isEmpty()) {
      end("no results in " + results.getParent());
    }
    List<String> tables = new Comparison(levels).tables();
    Files.write(results.resolveSibling(REPORT + ".md"), tables);
    tables.forEach(System.out::println);
  }

  private static void warn(String what) {
    System.err.println("report: " + what);
  }

  private static void end(String why) {
    warn(why);
    System.exit(USAGE);
  }
}
