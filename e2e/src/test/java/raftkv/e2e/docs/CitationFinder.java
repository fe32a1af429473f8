package raftkv.e2e.docs;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Finds citations that a reader cannot look up. A safety rule is cited by the word "safety" and its
 * number, a section by the name of the paper or thesis and the section sign, and a decision by the
 * number of its page in docs/internals/adr. A citation may continue in the next line of a comment.
 */
final class CitationFinder {
  private static final String RULE = "\\d+\\.\\d+";
  private static final String SECTION = "\\u00a7\\s?\\d+(?:\\.\\d+)*";

  private static final Pattern LINE_BREAK = Pattern.compile("\\R[ \\t]*(?:\\*|//+|#+)?[ \\t]*");
  private static final Pattern NUMBERED_RULES =
      Pattern.compile("(?i)\\b(safety\\s+rules?|rules?:?|safety)\\s+(" + listOf(RULE) + ")");
  private static final Pattern SIGN = Pattern.compile("\\u00a7");
  private static final Pattern NAMED_SECTIONS =
      Pattern.compile("\\b(?:Raft|[Tt]hesis)\\s+" + listOf(SECTION));
  private static final Pattern DECISIONS = Pattern.compile("\\bADRs?\\s+(" + listOf("\\d+") + ")");
  private static final Pattern HAZARD = Pattern.compile("(?i)\\bhazards?\\s+\\d+");
  private static final Pattern PAGE = Pattern.compile("(?<![\\w./:-])[\\w.-][\\w./-]*\\.md\\b");
  private static final Pattern LINK = Pattern.compile("\\]\\((?![a-z]+:)([^)#\\s]+)[^)]*\\)");

  private final Set<String> rules;
  private final Set<Integer> decisions;
  private final Predicate<Path> exists;

  /**
   * Creates a finder for the given citable rules, decisions and files.
   *
   * @param rules the numbers of the safety rules, such as "5.3"
   * @param decisions the numbers of the pages in docs/internals/adr
   * @param exists whether the source tree has a file or directory at a path relative to its root
   */
  CitationFinder(Set<String> rules, Set<Integer> decisions, Predicate<Path> exists) {
    this.rules = rules;
    this.decisions = decisions;
    this.exists = exists;
  }

  private static String listOf(String item) {
    return item + "(?:(?:,|,?\\s+(?:and|or|to))\\s+" + item + ")*";
  }

  /**
   * Checks all citations in a text.
   *
   * @param file the path of the text in the source tree; relative links start there
   * @return one line for each wrong citation, with its line number and what is wrong
   */
  List<String> findIn(Path file, String text) {
    // This text keeps its length, so that an offset still leads to the right line.
    String joined =
        LINE_BREAK.matcher(text).replaceAll(found -> " ".repeat(found.group().length()));
    List<String> findings = new ArrayList<>();
    BiConsumer<MatchResult, String> finding =
        (place, what) -> findings.add(lineOf(text, place.start()) + ": " + what);
    // The patterns are slow, and most files lack the words that they require.
    String lower = text.toLowerCase(Locale.ROOT);
    if (lower.contains("rule") || lower.contains("safety")) {
      findRules(joined, finding);
    }
    if (text.contains("\u00a7")) {
      findSections(joined, finding);
    }
    if (text.contains("ADR")) {
      findDecisions(joined, finding);
    }
    if (lower.contains("hazard")) {
      find(HAZARD, joined, found -> finding.accept(found, "no page has " + found.group()));
    }
    if (text.contains(".md")) {
      findPages(file, joined, finding);
    }
    if (file.toString().endsWith(".md")) {
      findLinks(file, joined, finding);
    }
    return findings;
  }

  private void findRules(String text, BiConsumer<MatchResult, String> finding) {
    find(
        NUMBERED_RULES,
        text,
        found -> {
          if (!found.group(1).matches("(?i)safety\\s+rules?")) {
            finding.accept(found, "\"" + found.group() + "\" is not called a safety rule");
          }
          for (String number : numbersIn(found.group(2), RULE)) {
            if (!rules.contains(number)) {
              finding.accept(found, "there is no safety rule " + number);
            }
          }
        });
  }

  private static void findSections(String text, BiConsumer<MatchResult, String> finding) {
    List<MatchResult> named = NAMED_SECTIONS.matcher(text).results().toList();
    find(
        SIGN,
        text,
        sign -> {
          boolean isNamed =
              named.stream().anyMatch(n -> n.start() < sign.start() && sign.start() < n.end());
          if (!isNamed) {
            finding.accept(sign, "the section names neither Raft nor the thesis");
          }
        });
  }

  private void findDecisions(String text, BiConsumer<MatchResult, String> finding) {
    find(
        DECISIONS,
        text,
        found -> {
          for (String number : numbersIn(found.group(1), "\\d+")) {
            if (!decisions.contains(Integer.valueOf(number))) {
              finding.accept(found, "there is no ADR " + number);
            }
          }
        });
  }

  private void findPages(Path file, String text, BiConsumer<MatchResult, String> finding) {
    find(
        PAGE,
        text,
        found -> {
          if (!isPage(file, found.group())) {
            finding.accept(found, "there is no page " + found.group());
          }
        });
  }

  private void findLinks(Path file, String text, BiConsumer<MatchResult, String> finding) {
    find(
        LINK,
        text,
        found -> {
          if (!exists.test(file.resolveSibling(found.group(1)).normalize())) {
            finding.accept(found, "the link leads to no file: " + found.group(1));
          }
        });
  }

  /**
   * Whether a page exists. Its name may be relative to the root, to docs, or to the citing file.
   */
  private boolean isPage(Path file, String name) {
    return exists.test(Path.of(name))
        || exists.test(Path.of("docs", name))
        || exists.test(file.resolveSibling(name).normalize());
  }

  private static void find(Pattern pattern, String text, Consumer<MatchResult> to) {
    pattern.matcher(text).results().forEach(to);
  }

  private static List<String> numbersIn(String list, String number) {
    return Pattern.compile(number).matcher(list).results().map(MatchResult::group).toList();
  }

  private static long lineOf(String text, int offset) {
    return text.chars().limit(offset).filter(letter -> letter == '\n').count() + 1;
  }
}
