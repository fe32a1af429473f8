package raftkv.simulation.planted;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import raftkv.simulation.Scenario;

/** Parses the file of a {@link Bug}. */
final class BugParser {
  private static final Pattern FIELD = Pattern.compile("[a-z]+: ");

  private final String name;
  private final List<String> lines;
  private int next;

  private Bug.Breaks breaks = Bug.Breaks.SAFETY;
  private String rule = "";
  private String test = "";
  private List<String> checkers = List.of();
  private boolean members;
  private boolean users;
  private boolean recovery;
  private final StringBuilder words = new StringBuilder();
  private Path file = Path.of("");
  private final List<Bug.Change> changes = new ArrayList<>();

  BugParser(String name, List<String> lines) {
    this.name = name;
    this.lines = lines;
  }

  Bug parse(String bugName) {
    while (next < lines.size()) {
      takeLine(lines.get(next++));
    }
    if (changes.isEmpty() || rule.isEmpty() || words.isEmpty()) {
      throw new IllegalArgumentException(name + ": needs a rule, a description and a change");
    }
    return new Bug(
        bugName,
        breaks,
        rule,
        checkers,
        new Scenario(members, users, recovery),
        words.toString(),
        test,
        List.copyOf(changes));
  }

  private void takeLine(String line) {
    if (line.equals("<<<<")) {
      String before = block("====");
      changes.add(new Bug.Change(file, before, block(">>>>")));
      return;
    }
    int colon = line.indexOf(": ");
    String value = colon < 0 ? "" : line.substring(colon + 2).strip();
    switch (colon < 0 ? "" : line.substring(0, colon)) {
      case "breaks" -> breaks = Bug.Breaks.valueOf(value.toUpperCase(Locale.ROOT));
      case "rule" -> rule = value;
      case "test" -> test = value;
      case "checker" -> checkers = List.of(value.split(", ", -1));
      case "members" -> members = Boolean.parseBoolean(value);
      case "users" -> users = Boolean.parseBoolean(value);
      case "recovery" -> recovery = Boolean.parseBoolean(value);
      case "file" -> file = Path.of(value);
      default -> describe(line);
    }
  }

  private void describe(String line) {
    if (FIELD.matcher(line).lookingAt()) {
      throw new IllegalArgumentException(name + ": unknown field in the line '" + line + "'");
    }
    words.append(words.isEmpty() || line.isBlank() ? "" : " ").append(line.strip());
  }

  /**
   * Reads the lines up to the end mark. The last line break is left out, so that a change can
   * replace part of a line.
   */
  private String block(String end) {
    StringBuilder block = new StringBuilder();
    while (!lines.get(next).equals(end)) {
      block.append(block.isEmpty() ? "" : "\n").append(lines.get(next++));
    }
    next++;
    return block.toString();
  }
}
