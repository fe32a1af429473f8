package raftkv.cli.sync;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import raftkv.cli.load.LoadEntry;
import raftkv.client.KvValue;

/**
 * A value of a JSON or YAML document. An alias shares its anchor's tree, so a small tree can stand
 * for very many keys.
 *
 * @param text a scalar as it was written; empty for null, a list or a map
 * @param members of a map, or of a list, where their names are 0, 1 and so on
 */
record Tree(Kind kind, String text, List<Member> members) {
  static final Tree NULL = scalar("");

  enum Kind {
    SCALAR,
    LIST,
    MAP
  }

  record Member(int line, String name, Tree value) {}

  static Tree scalar(String text) {
    return new Tree(Kind.SCALAR, text, List.of());
  }

  static Tree list(List<Member> members) {
    return new Tree(Kind.LIST, "", List.copyOf(members));
  }

  /** Refuses a name that occurs twice: parsers disagree on what that means. */
  static Tree map(List<Member> members, Source source) {
    Map<String, Member> seen = new HashMap<>();
    for (Member member : members) {
      Member earlier = seen.put(member.name(), member);
      if (earlier != null) {
        throw source.collision(member.line(), member.name(), earlier.line());
      }
    }
    return new Tree(Kind.MAP, "", List.copyOf(members));
  }

  boolean has(String name) {
    return members.stream().anyMatch(member -> member.name().equals(name));
  }

  /** Returns a member's value, or {@link #NULL}. */
  Tree get(String name) {
    return members.stream()
        .filter(member -> member.name().equals(name))
        .map(Member::value)
        .findFirst()
        .orElse(NULL);
  }

  /** Adds a key for each scalar and each empty list of this document. Returns its nodes' number. */
  long addTo(Source source) {
    if (!text.isEmpty()) {
      throw source.mistake(
          1, "the document is a single value: give it a name, or choose another --format");
    }
    Flattener flattener = new Flattener(source);
    flattener.addMembers(this, 1);
    return flattener.nodes;
  }

  private static final class Flattener {
    private final Source source;
    private final StringBuilder path = new StringBuilder();
    private long nodes;

    Flattener(Source source) {
      this.source = source;
    }

    void addMembers(Tree parent, int depth) {
      int length = path.length();
      for (Member member : parent.members()) {
        Tree value = member.value();
        path.append(member.name());
        source.checkNode(member.line(), depth, ++nodes);
        source.checkLimit(
            member.line(),
            path.length(),
            LoadEntry.Limits.LARGEST.maxKeyBytes(),
            "characters in one key");
        if (value.kind() == Kind.MAP || !value.members().isEmpty()) {
          path.append('/');
          addMembers(value, depth + 1);
        } else if (hasLoneSurrogate(path) || hasLoneSurrogate(value.text())) {
          throw source.mistake(
              member.line(), "a \\u escape is half of a surrogate pair: complete or remove it");
        } else {
          source.add(member.line(), path.toString(), KvValue.of(value.text()), false);
        }
        path.setLength(length);
      }
    }

    private static boolean hasLoneSurrogate(CharSequence text) {
      return text.codePoints().anyMatch(one -> Character.getType(one) == Character.SURROGATE);
    }
  }
}
