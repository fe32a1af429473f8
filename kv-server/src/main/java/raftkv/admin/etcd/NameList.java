package raftkv.admin.etcd;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/** Counts names for a message, and keeps the first few in printable form. */
final class NameList {
  private static final int MAX_NAMES = 20;
  private static final int MAX_NAME_BYTES = 100;

  private final List<String> first = new ArrayList<>();
  private long count;

  void add(String name) {
    add(name.getBytes(StandardCharsets.UTF_8));
  }

  void add(byte[] name) {
    if (++count <= MAX_NAMES) {
      first.add(printable(name));
    }
  }

  boolean isEmpty() {
    return count == 0;
  }

  /** Returns the title, the count and the names, such as {@code users (2): alice, root}. */
  String describe(String title) {
    String more = count > MAX_NAMES ? " and " + (count - MAX_NAMES) + " more" : "";
    return title + " (" + count + "): " + String.join(", ", first) + more;
  }

  private static String printable(byte[] name) {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < Math.min(name.length, MAX_NAME_BYTES); i++) {
      if (name[i] >= ' ' && name[i] <= '~') {
        text.append((char) name[i]);
      } else {
        text.append("\\x").append(HexFormat.of().toHexDigits(name[i]));
      }
    }
    return name.length > MAX_NAME_BYTES ? text + "..." : text.toString();
  }
}
