package raftkv.cli.sync;

import java.io.BufferedReader;
import java.io.FilterReader;
import java.io.IOException;
import java.io.Reader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.events.AliasEvent;
import org.yaml.snakeyaml.events.CollectionStartEvent;
import org.yaml.snakeyaml.events.Event;
import org.yaml.snakeyaml.events.NodeEvent;
import org.yaml.snakeyaml.events.ScalarEvent;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.parser.Parser;
import org.yaml.snakeyaml.parser.ParserImpl;
import org.yaml.snakeyaml.reader.StreamReader;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.input.Input;
import raftkv.cli.common.input.InvisibleCharacters;
import raftkv.cli.load.ConfigFormat;

/**
 * Reads YAML from SnakeYAML's events. No scalar is converted, no object is constructed, and the
 * limits apply before the memory is spent. No message quotes an anchor or a tag, which may be a
 * password that lacks its quotes.
 */
final class YamlTree {
  /** SnakeYAML's time grows with the square of a line's length. */
  static final int MAX_LINE_BYTES = 1 << 20;

  private static final Set<String> NULLS = Set.of("~", "null", "Null", "NULL");

  /** Tags that leave the text's meaning as it is. */
  private static final Pattern PLAIN_TAG =
      Pattern.compile(
          "!|" + Pattern.quote(Tag.PREFIX) + "(str|int|float|bool|null|timestamp|seq|map|merge)");

  private final Source source;
  private final StreamReader in;
  private final Parser parser;
  private final Map<String, Tree> anchors = new HashMap<>();
  private long nodes;

  /** The characters read since the last value began, in {@link #lastLine}. */
  private long pending;

  private int lastLine = 1;

  private YamlTree(SourceText text, Source source) {
    LoaderOptions options = new LoaderOptions();
    options.setCodePointLimit(ConfigFormat.MAX_BYTES);
    this.source = source;
    this.in = new StreamReader(new ValueLimit(text.reader()));
    this.parser = new ParserImpl(in, options);
  }

  /** SnakeYAML collects a whole scalar before it reports it, in several times its size. */
  private final class ValueLimit extends FilterReader {
    ValueLimit(Reader text) {
      super(text);
    }

    @Override
    public int read(char[] into, int offset, int length) throws IOException {
      source.checkLimit(lastLine, pending, Input.MAX_BYTES, "characters in one value or comment");
      pending += length;
      return super.read(into, offset, length);
    }
  }

  static Tree read(SourceText text, Source source) throws IOException {
    text.checkLineLengths(MAX_LINE_BYTES, source);
    checkCharacters(text, source);
    YamlTree reader = new YamlTree(text, source);
    try {
      return reader.document();
    } catch (MarkedYAMLException invalid) {
      Mark start = invalid.getContextMark();
      String context =
          start == null ? "" : " " + invalid.getContext() + " from line " + (start.getLine() + 1);
      String problem = invalid.getProblem().replaceFirst("(?s)((?<=handle)|, but found:).*", "");
      throw invalid(source, invalid.getProblemMark().getLine(), problem + context);
    } catch (YAMLException | NumberFormatException invalid) {
      throw invalid(source, reader.in.getLine(), "a character or escape cannot be decoded");
    }
  }

  private static UsageError invalid(Source source, int linesBefore, String problem) {
    return source.mistake(
        linesBefore + 1L,
        "invalid YAML, " + problem + ": check the indentation, or put the value in single quotes");
  }

  /** SnakeYAML refuses these too, but names no line. */
  private static void checkCharacters(SourceText text, Source source) throws IOException {
    BufferedReader in = new BufferedReader(text.reader());
    long number = 1;
    for (String line = in.readLine(); line != null; line = in.readLine(), number++) {
      if (!StreamReader.isPrintable(line)) {
        throw source.mistake(
            number, "YAML allows no control character: remove it, or write \\xHH in double quotes");
      }
    }
  }

  /** Ignores empty documents, as after a final "---". */
  private Tree document() {
    Tree found = Tree.NULL;
    parser.getEvent();
    while (!parser.checkEvent(Event.ID.StreamEnd)) {
      int line = line();
      parser.getEvent();
      Tree next = value(0);
      parser.getEvent();
      if (found.equals(Tree.NULL)) {
        found = next;
      } else if (!next.equals(Tree.NULL)) {
        throw source.mistake(
            line,
            "a second document starts here: put each in a file of its own, and sync that of a Spring profile to "
                + source.prefixOf(
                    next.get("spring").get("config").get("activate").get("on-profile").text()));
      }
    }
    return found;
  }

  /** The line of the next event. */
  private int line() {
    return parser.peekEvent().getStartMark().getLine() + 1;
  }

  private Tree value(int depth) {
    int line = line();
    lastLine = line;
    pending = 0;
    source.checkNode(line, depth, nodes++);
    NodeEvent event = (NodeEvent) parser.getEvent();
    if (event instanceof AliasEvent) {
      return resolve(event.getAnchor(), line);
    }
    // An alias inside its own anchor must not find an earlier anchor of that name.
    anchors.remove(event.getAnchor());
    if (event instanceof ScalarEvent scalar) {
      checkTag(scalar.getTag(), line);
      if (scalar.getAnchor() != null && scalar.isPlain() && scalar.getValue().isEmpty()) {
        throw source.mistake(
            line,
            "& starts an anchor, so the value is empty: put it in single quotes, or write null after the anchor");
      }
      boolean isNull = hasType(scalar, Tag.NULL, NULLS);
      return anchored(event, isNull ? Tree.NULL : Tree.scalar(scalar.getValue()));
    }
    checkTag(((CollectionStartEvent) event).getTag(), line);
    return anchored(event, event.is(Event.ID.MappingStart) ? map(depth) : list(depth));
  }

  private static boolean hasType(ScalarEvent scalar, Tag type, Set<String> spellings) {
    return spellings.contains(scalar.getValue())
        && (scalar.getTag() == null ? scalar.isPlain() : scalar.getTag().equals(type.getValue()));
  }

  private Tree anchored(NodeEvent event, Tree value) {
    if (event.getAnchor() != null) {
      anchors.put(event.getAnchor(), value);
      nodes++;
    }
    return value;
  }

  private Tree resolve(String anchor, int line) {
    Tree value = anchors.get(anchor);
    if (value == null) {
      throw source.mistake(
          line,
          "* starts an alias, which follows no complete anchor: define it first, or quote the value");
    }
    return value;
  }

  private void checkTag(@Nullable String tag, int line) {
    if (tag != null && !PLAIN_TAG.matcher(tag).matches()) {
      throw source.mistake(
          line,
          "! starts a tag, which would be lost: remove it, or put it in quotes with the value");
    }
  }

  private Tree list(int depth) {
    List<Tree.Member> members = new ArrayList<>();
    while (!parser.checkEvent(Event.ID.SequenceEnd)) {
      members.add(new Tree.Member(line(), Integer.toString(members.size()), value(depth + 1)));
    }
    parser.getEvent();
    return Tree.list(members);
  }

  /** A map's own members override merged ones, and an earlier merge overrides a later one. */
  private Tree map(int depth) {
    List<Tree.Member> members = new ArrayList<>();
    Map<String, Tree.Member> merged = new LinkedHashMap<>();
    while (!parser.checkEvent(Event.ID.MappingEnd)) {
      int line = line();
      Event key = parser.getEvent();
      if (key instanceof ScalarEvent scalar && hasType(scalar, Tag.MERGE, Set.of("<<"))) {
        merge(value(depth + 1), merged, line);
      } else {
        members.add(new Tree.Member(line, name(key, line), value(depth + 1)));
      }
    }
    parser.getEvent();
    members.forEach(own -> merged.remove(own.name()));
    members.addAll(merged.values());
    return Tree.map(members, source);
  }

  private String name(Event key, int line) {
    if (key instanceof ScalarEvent scalar) {
      checkTag(scalar.getTag(), line);
      // Indentation that was copied from a web page would become part of the name.
      String hidden = scalar.isPlain() ? InvisibleCharacters.inValue(scalar.getValue()) : null;
      if (hidden != null) {
        throw source.mistake(line, "the name has a " + hidden + ": remove it, or quote the name");
      }
      return anchored(scalar, Tree.scalar(scalar.getValue())).text();
    }
    Tree named = key instanceof AliasEvent alias ? resolve(alias.getAnchor(), line) : null;
    if (named == null || named.kind() != Tree.Kind.SCALAR) {
      throw source.mistake(
          line, "a list or map is used as a name, as in {{ template }}: put it in quotes");
    }
    return named.text();
  }

  private void merge(Tree from, Map<String, Tree.Member> merged, int line) {
    List<Tree> maps =
        from.kind() == Tree.Kind.LIST
            ? from.members().stream().map(Tree.Member::value).toList()
            : List.of(from);
    for (Tree map : maps) {
      if (map.kind() != Tree.Kind.MAP) {
        throw source.mistake(line, "<< merges only maps: give it one, or a list of them");
      }
      nodes += 1 + map.members().size();
      source.checkNode(line, 0, nodes);
      map.members().forEach(member -> merged.putIfAbsent(member.name(), member));
    }
  }
}
