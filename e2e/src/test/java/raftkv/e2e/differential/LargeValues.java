package raftkv.e2e.differential;

import com.google.protobuf.ByteString;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps large values out of programs and transcripts. The placeholder {@code <70000 bytes>} stands
 * for its own text, repeated to that length, so placeholders sort like their values.
 */
final class LargeValues {
  private static final Pattern PLACEHOLDER = Pattern.compile("<(\\d{4,7}) bytes>");
  private static final int SMALLEST = 1_000;

  private LargeValues() {}

  static ByteString placeholder(int size) {
    return ByteString.copyFromUtf8("<" + size + " bytes>");
  }

  /** Returns the value that a placeholder stands for; any other value unchanged. */
  static ByteString expand(ByteString value) {
    Matcher found = PLACEHOLDER.matcher(value.toStringUtf8());
    if (!found.matches()) {
      return value;
    }
    int size = Integer.parseInt(found.group(1));
    return ByteString.copyFromUtf8(found.group().repeat(size / value.size() + 1))
        .substring(0, size);
  }

  /** Reverses {@link #expand}, and checks every byte. */
  static ByteString abbreviate(ByteString value) {
    if (value.size() < SMALLEST) {
      return value;
    }
    ByteString placeholder = placeholder(value.size());
    return expand(placeholder).equals(value)
        ? placeholder
        : ByteString.copyFromUtf8("corrupt ").concat(placeholder);
  }
}
