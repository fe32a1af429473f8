package raftkv.bench.report;

import com.google.gson.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The program behind {@code bench/report.sh}. */
public final class Summary {
  private static final int USAGE = 2;
  private static final String MARK = "comparison";

  private Summary() {}

  /** Reads the results in a directory, writes tables beside them, and prints the tables. */
  public static void main(String[] arguments) throws IOException {
    boolean into = arguments.length == 3 && arguments[1].equals("--into");
    if (arguments.length != 1 && !into) {
      end("needs a directory with results, as bench/results/NAME, and may have --into FILE");
    }
    Path results = Path.of(arguments[0], "levels.jsonl").toAbsolutePath();
    List<JsonObject> levels =
        Files.isRegularFile(results) ? JsonLines.read(results, Summary::warn) : List.of();
    if (levels.isEmpty()) {
      end("no results in " + results.getParent());
    }
    List<String> tables = new Comparison(levels).tables();
    if (into) {
      Path document = Path.of(arguments[2]);
      Files.write(document, filled(Files.readAllLines(document), tables));
    } else {
      Files.write(results.resolveSibling(MARK + ".md"), tables);
      tables.forEach(System.out::println);
    }
  }

  /** Returns the document with the tables between its two marks. */
  static List<String> filled(List<String> document, List<String> tables) {
    int begin = document.indexOf("<!-- " + MARK + ": begin -->");
    int end = document.indexOf("<!-- " + MARK + ": end -->");
    if (begin < 0 || end < begin) {
      throw new IllegalArgumentException("the document has no marks for the comparison");
    }
    List<String> filled = new ArrayList<>(document.subList(0, begin + 1));
    filled.add("");
    filled.addAll(tables);
    filled.add("");
    filled.addAll(document.subList(end, document.size()));
    return filled;
  }

  private static void warn(String what) {
    System.err.println("report: " + what);
  }

  private static void end(String why) {
    warn(why);
    System.exit(USAGE);
  }
}
