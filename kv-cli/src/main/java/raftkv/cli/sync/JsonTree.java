package raftkv.cli.sync;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import raftkv.cli.common.input.Input;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.exc.UnexpectedEndOfInputException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonReadFeature;

/** Reads JSON with comments. A number stays as it is written. */
final class JsonTree {
  private static final JsonFactory PARSERS =
      JsonFactory.builder()
          .enable(JsonReadFeature.ALLOW_JAVA_COMMENTS)
          .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxStringLength(Input.MAX_BYTES)
                  .maxNameLength(Input.MAX_BYTES)
                  .maxNumberLength(Input.MAX_BYTES)
                  .build())
          .build();

  private final Source source;
  private final JsonParser json;
  private long nodes;

  JsonTree(SourceText text, Source source) {
    this.source = source;
    this.json = PARSERS.createParser(ObjectReadContext.empty(), text.reader());
  }

  /** Returns {@link Tree#NULL} for a text that has only comments. */
  static Tree read(SourceText text, Source source) {
    JsonTree reader = new JsonTree(text, source);
    return reader.document(json -> json.hasCurrentToken() ? reader.value() : Tree.NULL);
  }

  /**
   * Checks that nothing follows the first value, and reports errors of syntax.
   *
   * @param parser reads the value that starts with the current token
   */
  <T> T document(Function<JsonParser, T> parser) {
    // Jackson's messages are for programmers, and quote the text, which may be a secret.
    String advice = "use double quotes, \\\\ for a backslash, and commas only between items";
    try {
      json.nextToken();
      T result = parser.apply(json);
      advice = "remove what follows the first document";
      if (json.nextToken() == null) {
        return result;
      }
    } catch (UnexpectedEndOfInputException truncated) {
      advice = "it ends too early: complete it";
    } catch (StreamConstraintsException tooLong) {
      advice = "more than " + Input.MAX_BYTES + " characters in one string: shorten it";
    } catch (StreamReadException malformed) {
      // The advice so far fits.
    }
    throw source.mistake(json.currentLocation().getLineNr(), "invalid JSON: " + advice);
  }

  /** The line of the current token. */
  int line() {
    return json.currentTokenLocation().getLineNr();
  }

  /** Reads the value that starts with the current token. */
  Tree value() {
    nodes = 0;
    return value(0);
  }

  private Tree value(int depth) {
    source.checkNode(line(), depth, nodes++);
    if (!json.currentToken().isStructStart()) {
      return json.hasToken(JsonToken.VALUE_NULL) ? Tree.NULL : Tree.scalar(json.getString());
    }
    boolean isMap = json.isExpectedStartObjectToken();
    List<Tree.Member> members = new ArrayList<>();
    while (!json.nextToken().isStructEnd()) {
      int line = line();
      String name = isMap ? json.currentName() : Integer.toString(members.size());
      if (isMap) {
        json.nextToken();
      }
      members.add(new Tree.Member(line, name, value(depth + 1)));
    }
    return isMap ? Tree.map(members, source) : Tree.list(members);
  }
}
