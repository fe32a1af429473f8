package raftkv.e2e.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A fenced code block of the manual.
 *
 * @param id page and section, such as {@code tls#set-up-tls}; the section's second block has the
 *     suffix {@code /2}, and so on
 */
record Block(String id, String text) {
  /** Fills in a placeholder, as a reader would. */
  Block with(String placeholder, String value) {
    Matcher found =
        Pattern.compile("(?<!\\w)" + Pattern.quote(placeholder) + "(?!\\w)").matcher(text);
    assertThat(found.find()).as("%s contains %s", id, placeholder).isTrue();
    return withText(found.replaceAll(Matcher.quoteReplacement(value)));
  }

  /** Adapts an example for node 1 to another node. */
  Block onNode(int node) {
    return withText(with("--id 1", "--id " + node).text.replace("/node1", "/node" + node));
  }

  /** Splits a list of alternatives. The count makes sure that a new one is not overlooked. */
  List<Block> alternatives(int count) {
    List<Block> lines = text.lines().map(this::withText).toList();
    assertThat(lines).as(id).hasSize(count);
    return lines;
  }

  /** Keeps only the lines that match. */
  Block only(String regex) {
    String kept =
        text.lines().filter(line -> line.matches(regex)).collect(Collectors.joining("\n"));
    assertThat(kept).as("lines of %s that match %s", id, regex).isNotEmpty();
    return withText(kept);
  }

  Block withText(String other) {
    return new Block(id, other);
  }
}
