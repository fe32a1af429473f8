package raftkv.s3;

import java.util.Arrays;
import java.util.Map;

/** Environment variables. One that is blank counts as unset. */
record Variables(Map<String, String> values) {
  static final Variables SYSTEM = new Variables(System.getenv());

  /** The value of the first of these that is set; empty if none is. */
  String first(String... names) {
    return Arrays.stream(names)
        .map(name -> values.getOrDefault(name, "").strip())
        .filter(value -> !value.isEmpty())
        .findFirst()
        .orElse("");
  }
}
