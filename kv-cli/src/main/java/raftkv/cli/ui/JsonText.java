package raftkv.cli.ui;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.filter.FilteringParserDelegate;
import tools.jackson.core.filter.JsonPointerBasedFilter;
import tools.jackson.core.filter.TokenFilter;
import tools.jackson.core.json.JsonFactory;

/**
 * Checks and indents JSON. Jackson checks it. The tokens are then cut from the text, so that
 * numbers and escapes stay exactly as they are written.
 */
final class JsonText {
  private static final int MAX_DEPTH = 200;
  private static final int MAX_INDENTED_CHARS = 1 << 20;
  private static final int MAX_TOKENS = 300_000;

  private static final JsonFactory PARSERS =
      JsonFactory.builder()
          .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(MAX_DEPTH)
                  .maxNameLength(Integer.MAX_VALUE)
                  .maxNumberLength(Integer.MAX_VALUE)
                  .build())
          .build();

  private static final Pattern DOCUMENT = Pattern.compile("\\s*+[{\\[]");

  /** In valid JSON: a string, a number or literal, or punctuation. */
  private static final Pattern TOKEN =
      Pattern.compile("\"(?:[^\"\\\\]++|\\\\.)*+\"|[\\w.+-]++|\\S");

  /**
   * The tokens of a text.
   *
   * @param spaces the white space before each token, and after the last one
   */
  record Tokens(List<String> tokens, List<String> spaces) {}

  private JsonText() {}

  /** Whether the text is an object or an array. */
  static boolean isDocument(String text) {
    return DOCUMENT.matcher(text).lookingAt() && findError(text) == null;
  }

  /** Returns the line and column at which the text stops being JSON, or null if it is JSON. */
  static @Nullable String findError(String text) {
    JsonParser json = PARSERS.createParser(ObjectReadContext.empty(), text);
    TokenStreamLocation place;
    try (json) {
      if (json.nextToken() != null && json.skipChildren().nextToken() == null) {
        return null;
      }
      place = json.hasCurrentToken() ? json.currentTokenLocation() : json.currentLocation();
    } catch (JacksonException invalid) {
      boolean isPlaced = invalid.getLocation() != null && invalid.getLocation().getLineNr() > 0;
      place = isPlaced ? invalid.getLocation() : json.currentTokenLocation();
    }
    return "line " + place.getLineNr() + ", column " + place.getColumnNr();
  }

  /** Returns null unless the text is an object or array, and the result is within the limit. */
  static @Nullable String indent(String text) {
    if (!isDocument(text)) {
      return null;
    }
    StringBuilder out = new StringBuilder();
    int depth = 0;
    char previous = ' ';
    for (Matcher token = TOKEN.matcher(text); token.find(); ) {
      char first = text.charAt(token.start());
      boolean opens = previous == '{' || previous == '[';
      boolean closes = first == '}' || first == ']';
      depth += (opens ? 1 : 0) - (closes ? 1 : 0);
      if (previous == ',' || opens != closes) {
        out.append('\n').append("  ".repeat(depth));
      }
      out.append(previous == ':' ? " " : "").append(text, token.start(), token.end());
      if (out.length() > MAX_INDENTED_CHARS) {
        return null;
      }
      previous = first;
    }
    return out.toString();
  }

  /** Whether it has no white space between tokens, so that {@link #indent} loses nothing. */
  static boolean isCompact(String text) {
    return indent(text) != null && TOKEN.matcher(text).replaceAll("").isEmpty();
  }

  /** Returns null if the text is not JSON, or has too many tokens. */
  static @Nullable Tokens tokens(String text) {
    if (findError(text) != null) {
      return null;
    }
    Tokens all = new Tokens(new ArrayList<>(), new ArrayList<>());
    // Most are the same few strings.
    Map<String, String> known = new HashMap<>();
    int end = 0;
    for (Matcher token = TOKEN.matcher(text); token.find(); end = token.end()) {
      if (all.tokens.size() == MAX_TOKENS) {
        return null;
      }
      all.spaces.add(known.computeIfAbsent(text.substring(end, token.start()), same -> same));
      all.tokens.add(known.computeIfAbsent(token.group(), same -> same));
    }
    all.spaces.add(text.substring(end));
    return all;
  }

  /** Returns the string at a JSON pointer in a {@link #isDocument document}, or null. */
  static @Nullable String stringAt(String document, String pointer) {
    try (JsonParser found =
        new FilteringParserDelegate(
            PARSERS.createParser(ObjectReadContext.empty(), document),
            new JsonPointerBasedFilter(pointer),
            TokenFilter.Inclusion.ONLY_INCLUDE_ALL,
            false)) {
      return found.nextToken() == JsonToken.VALUE_STRING ? found.getString() : null;
    }
  }
}
