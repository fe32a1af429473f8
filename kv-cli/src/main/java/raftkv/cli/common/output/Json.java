package raftkv.cli.common.output;

import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import raftkv.client.Keys;
import raftkv.export.ExportFormat;

/**
 * Builds a JSON object on one line. Members keep their order. Unlike Gson's writer, it escapes all
 * characters that a terminal would interpret.
 */
public final class Json {
  private static final int TYPICAL_LENGTH = 256;

  private final StringBuilder text = new StringBuilder(TYPICAL_LENGTH).append('{');

  public Json with(String name, @Nullable String value) {
    name(name);
    if (value == null) {
      text.append("null");
    } else {
      quote(value);
    }
    return this;
  }

  public Json with(String name, long value) {
    name(name);
    text.append(value);
    return this;
  }

  /** Adds a number with three decimals. */
  public Json withDecimal(String name, double value) {
    name(name);
    text.append(String.format(Locale.ROOT, "%.3f", value));
    return this;
  }

  public Json with(String name, boolean value) {
    name(name);
    text.append(value);
    return this;
  }

  public Json with(String name, List<Json> values) {
    name(name);
    text.append('[');
    String separator = "";
    for (Json value : values) {
      text.append(separator).append(value);
      separator = ",";
    }
    text.append(']');
    return this;
  }

  public Json with(String name, Json value) {
    name(name);
    text.append(value);
    return this;
  }

  /** Adds a key or prefix. A binary one is base64 in the field NAME_bytes, as in the gRPC API. */
  public Json withKey(String name, String key) {
    return Keys.isBinary(key)
        ? with(name + "_bytes", Base64.getEncoder().encodeToString(Keys.toBytes(key)))
        : with(name, key);
  }

  public Json withStrings(String name, List<String> values) {
    name(name);
    text.append('[');
    String separator = "";
    for (String value : values) {
      text.append(separator);
      quote(value);
      separator = ",";
    }
    text.append(']');
    return this;
  }

  /** Returns a text as a JSON string. */
  public static String string(String value) {
    Json json = new Json();
    json.quote(value);
    return json.text.substring(1);
  }

  private void name(String name) {
    if (text.length() > 1) {
      text.append(',');
    }
    quote(name);
    text.append(':');
  }

  private void quote(String value) {
    text.append('"');
    int plain = 0;
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      if (c == '"' || c == '\\' || ExportFormat.isHidden(c)) {
        text.append(value.substring(plain, i)).append('\\');
        plain = i + 1;
        switch (c) {
          case '"', '\\' -> text.append(c);
          case '\n' -> text.append('n');
          case '\r' -> text.append('r');
          case '\t' -> text.append('t');
          default -> text.append('u').append(HexFormat.of().toHexDigits(c));
        }
      }
    }
    text.append(value.substring(plain)).append('"');
  }

  @Override
  public String toString() {
    return text + "}";
  }
}
