package raftkv.service.activity;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import raftkv.state.model.KeyRange;

/** Formats a client's user and keys for the log. Each field starts with a space. */
public final class LogFields {
  static final int MAX_SHOWN_BYTES = 256;

  /** The keys are the end of a line, and follow a size. */
  private static final Pattern KEYS = Pattern.compile("(_bytes=[0-9]+) (?:key|prefix|from)=.*");

  private LogFields() {}

  /** Removes the keys from the lines about slow and refused requests. */
  public static String withoutKeys(String log) {
    return KEYS.matcher(log).replaceAll("$1");
  }

  /** Empty for an anonymous client. */
  public static String user(String user) {
    return user.isEmpty() ? "" : " user=" + quoted(user.getBytes(StandardCharsets.UTF_8));
  }

  /** Empty for a request without keys. */
  public static String keys(@Nullable KeyRange range) {
    if (range == null) {
      return "";
    }
    if (range.isOneKey()) {
      return " key=" + quoted(range.from());
    }
    if (range.isPrefix()) {
      return " prefix=" + quoted(range.from());
    }
    byte[] end = range.end();
    return " from=" + quoted(range.from()) + (end == null ? "" : " to=" + quoted(end));
  }

  /** Escapes all but visible ASCII, so that a client can forge neither a line nor a field. */
  private static String quoted(byte[] bytes) {
    StringBuilder text = new StringBuilder("\"");
    for (int i = 0; i < Math.min(bytes.length, MAX_SHOWN_BYTES); i++) {
      byte one = bytes[i];
      if (one > ' ' && one < 0x7f && one != '"' && one != '\\') {
        text.append((char) one);
      } else {
        text.append("\\x").append(HexFormat.of().toHexDigits(one));
      }
    }
    return text.append(bytes.length > MAX_SHOWN_BYTES ? "\"..." : "\"").toString();
  }
}
