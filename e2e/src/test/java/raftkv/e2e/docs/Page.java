package raftkv.e2e.docs;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * The parts of a Markdown page that tests check.
 *
 * @param anchors the targets that its headings offer to links, as GitHub forms them
 * @param spans the inline code outside of blocks
 */
record Page(Set<String> anchors, List<Block> blocks, List<String> spans) {
  /** A fenced block, which may be indented in a list; a heading; or inline code. */
  private static final Pattern PART =
      Pattern.compile("(?ms)^ *(```|~~~)[^\\n]*\\n(.*?)\\n *\\1$|^#+ ([^\\n]+)|`([^`]+)`");

  private static final int CODE = 2;
  private static final int HEADING = 3;
  private static final int SPAN = 4;

  /** Parses a page. Its name starts the ids of its blocks. */
  static Page parse(String name, String markdown) {
    Page page = new Page(new HashSet<>(), new ArrayList<>(), new ArrayList<>());
    String section = "";
    int blocksInSection = 0;
    for (MatchResult part : PART.matcher(markdown).results().toList()) {
      if (part.group(HEADING) != null) {
        section = page.addAnchor(part.group(HEADING));
        blocksInSection = 0;
      } else if (part.group(CODE) != null) {
        blocksInSection++;
        String id = name + "#" + section + (blocksInSection == 1 ? "" : "/" + blocksInSection);
        page.blocks.add(new Block(id, part.group(CODE).stripIndent()));
      } else {
        page.spans.add(part.group(SPAN).replace('\n', ' '));
      }
    }
    return page;
  }

  private String addAnchor(String heading) {
    String plain = heading.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-');
    String anchor = plain;
    for (int repeats = 1; !anchors.add(anchor); repeats++) {
      anchor = plain + "-" + repeats;
    }
    return anchor;
  }
}
