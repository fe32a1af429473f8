package raftkv.cli.sync;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import java.io.IOException;
import java.io.Reader;
import java.util.ArrayList;
import java.util.List;
import raftkv.cli.common.Input;

/**
 * Reads JSON with comments. Gson accepts those only in its lenient mode, which also invents a third
 * element in {@code [1,2,]}. So the comments are blanked, and Gson is strict.
 */
final class JsonTree {
  private final Source source;
  private final WithoutComments input;
  private final JsonReader json;
  private long nodes;

  /** Reads exactly one value. */
  interface Parser<T> {
    T parse(JsonReader json) throws IOException;
  }

  JsonTree(SourceText text, Source source) {
    this.source = source;
    this.input = new WithoutComments(text.reader(), source);
    this.json = new JsonReader(input);
    json.setStrictness(Strictness.STRICT);
  }

  static Tree read(SourceText text, Source source) {
    JsonTree reader = new JsonTree(text, source);
    return reader.document(json -> reader.next());
  }

  /** Runs a parser, checks that nothing follows its value, and reports errors of syntax. */
  <T> T document(Parser<T> parser) {
    String advice = "use double quotes, \\\\ for a backslash, and commas only between items";
    try {
      T result = parser.parse(json);
      advice = "remove what follows the first document";
      if (json.peek() == JsonToken.END_DOCUMENT) {
        return result;
      }
    } catch (IOException malformed) {
      // Gson's messages are for programmers: most of them recommend its lenient mode.
      advice = input.hasEnded ? "it ends too early: complete it" : advice;
    }
    throw source.mistake(line(), "invalid JSON: " + advice);
  }

  /** The line of the last token. */
  int line() {
    return input.line;
  }

  /** Reads the next value. */
  Tree next() throws IOException {
    nodes = 0;
    return value(0);
  }

  private Tree value(int depth) throws IOException {
    source.checkNode(line(), depth, nodes++);
    return switch (json.peek()) {
      case BEGIN_OBJECT -> map(depth);
      case BEGIN_ARRAY -> list(depth);
      case BOOLEAN -> Tree.scalar(Boolean.toString(json.nextBoolean()));
      case NULL -> {
        json.nextNull();
        yield Tree.NULL;
      }
      default -> Tree.scalar(json.nextString());
    };
  }

  private Tree map(int depth) throws IOException {
    List<Tree.Member> members = new ArrayList<>();
    json.beginObject();
    while (json.hasNext()) {
      members.add(new Tree.Member(line(), json.nextName(), value(depth + 1)));
    }
    json.endObject();
    return Tree.map(members, source);
  }

  private Tree list(int depth) throws IOException {
    List<Tree.Member> members = new ArrayList<>();
    json.beginArray();
    while (json.hasNext()) {
      members.add(new Tree.Member(line(), Integer.toString(members.size()), value(depth + 1)));
    }
    json.endArray();
    return Tree.list(members);
  }

  /** Hands over at most one line at a time, and so knows the line that Gson is reading. */
  private static final class WithoutComments extends Reader {
    private final Reader in;
    private final Source source;
    private int line = 1;
    private int last;
    private boolean hasEnded;
    private boolean isInString;
    private boolean isEscaped;
    private int stringLength;

    WithoutComments(Reader in, Source source) {
      this.in = in;
      this.source = source;
    }

    @Override
    public int read(char[] into, int offset, int length) throws IOException {
      int count = 0;
      while (count < length && (count == 0 || last != '\n')) {
        int next = next();
        if (next < 0) {
          hasEnded = count == 0;
          break;
        }
        into[offset + count++] = (char) next;
      }
      return hasEnded ? -1 : count;
    }

    private int next() throws IOException {
      int next = take();
      if (next == '/' && !isInString) {
        skipComment();
        return ' ';
      }
      isInString ^= next == '"' && !isEscaped;
      isEscaped = next == '\\' && !isEscaped;
      stringLength = isInString ? stringLength + 1 : 0;
      source.checkLimit(line, stringLength, Input.MAX_BYTES, "characters in one string");
      return next;
    }

    private void skipComment() throws IOException {
      int start = line;
      int kind = take();
      if (kind != '/' && kind != '*') {
        throw source.mistake(
            start, "invalid JSON: put text in double quotes, or start a comment with //");
      }
      for (int before = 0; take() >= 0; before = last) {
        if (kind == '/' ? last == '\n' || last == '\r' : before == '*' && last == '/') {
          return;
        }
      }
      if (kind == '*') {
        throw source.mistake(start, "the comment is never closed: add */");
      }
    }

    private int take() throws IOException {
      int next = in.read();
      line += last == '\n' && next >= 0 ? 1 : 0;
      last = next;
      return next;
    }

    @Override
    public void close() throws IOException {
      in.close();
    }
  }
}
