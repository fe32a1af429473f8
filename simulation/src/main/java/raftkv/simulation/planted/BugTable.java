package raftkv.simulation.planted;

import java.util.List;

/** Generates the table in simulation/bugs/README.md from the bugs' files. */
final class BugTable {
  private static final String MARK = "<!-- The rest is written by simulation/plant. -->\n";

  private BugTable() {}

  /** Returns the page with a current table. */
  static String update(String page, List<Bug> bugs) {
    int mark = page.indexOf(MARK.strip());
    if (mark < 0) {
      throw new IllegalArgumentException("the page lacks the line " + MARK);
    }
    long rare = bugs.stream().filter(Bug::isRare).count();
    StringBuilder text = new StringBuilder(page.substring(0, mark)).append(MARK);
    text.append("The simulator catches " + (bugs.size() - rare) + " bugs, and tests " + rare);
    text.append(".\n\n| bug | mistake | rule | caught by |\n|---|---|---|---|\n");
    for (Bug bug : bugs) {
      String catcher = bug.isRare() ? "`" + bug.test() + "`" : String.join(", ", bug.checkers());
      text.append("| " + String.join(" | ", bug.name(), bug.words(), bug.rule(), catcher) + " |\n");
    }
    return text.toString();
  }
}
