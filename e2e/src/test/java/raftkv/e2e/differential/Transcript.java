package raftkv.e2e.differential;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A program with the answers to each of its steps.
 *
 * @param answers for each step, one line for each field of its answer, or one for its error
 */
record Transcript(Program program, List<List<String>> answers) {
  private static final String INDENT = "    ";
  private static final Pattern ERROR = Pattern.compile("([A-Z_]{4,}): .*");

  /** Reads what {@link #toString} wrote. Lines that are empty or begin with # are left out. */
  static Transcript parse(String text) {
    List<Step> steps = new ArrayList<>();
    List<List<String>> answers = new ArrayList<>();
    for (String line : text.lines().toList()) {
      if (line.startsWith(INDENT)) {
        answers.getLast().add(line.strip());
      } else if (!line.isBlank() && !line.startsWith("#")) {
        steps.add(Step.parse(line));
        answers.add(new ArrayList<>());
      }
    }
    return new Transcript(new Program(steps, true), answers);
  }

  /** For each step its method and status, such as {@code Put NOT_FOUND}. */
  List<String> outcomes() {
    List<String> outcomes = new ArrayList<>();
    for (int i = 0; i < answers.size(); i++) {
      Matcher error = ERROR.matcher(answers.get(i).isEmpty() ? "" : answers.get(i).get(0));
      outcomes.add(
          program.steps().get(i).method() + " " + (error.matches() ? error.group(1) : "OK"));
    }
    return outcomes;
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < answers.size(); i++) {
      text.append(program.steps().get(i)).append('\n');
      answers.get(i).forEach(line -> text.append(INDENT).append(line).append('\n'));
    }
    return text.toString();
  }
}
