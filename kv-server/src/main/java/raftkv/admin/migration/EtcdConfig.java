package raftkv.admin.migration;

import java.math.BigDecimal;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import raftkv.address.NodeAddress;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;

/** The settings of one etcd member, by the names of their flags. Reading one marks it as taken. */
public final class EtcdConfig {
  private final Map<String, String> values = new TreeMap<>();
  private final Map<String, String> remaining;

  /** An empty value stands for the default, as in etcd's sample file. */
  EtcdConfig(Map<String, String> settings) {
    settings.forEach((name, value) -> {
      if (value.strip().codePoints().anyMatch(Character::isISOControl)) {
        throw error("etcd's " + name + " contains a line break or another control character");
      }
      if (!value.isBlank()) {
        values.put(name, value.strip());
      }
    });
    remaining = new TreeMap<>(values);
  }

  String text(String name, String otherwise) {
    remaining.remove(name);
    return values.getOrDefault(name, otherwise);
  }

  String text(String name) {
    return text(name, "");
  }

  List<String> list(String name, String otherwise) {
    return NodeAddress.items(List.of(text(name, otherwise)));
  }

  /** Accepts the spellings of Go's flags and of YAML. */
  boolean isOn(String name) {
    return switch (text(name, "false").toLowerCase(Locale.ROOT)) {
      case "true", "t", "1", "yes", "y", "on" -> true;
      case "false", "f", "0", "no", "n", "off" -> false;
      default -> throw invalid(name, "true or false");
    };
  }

  /** Accepts Go's integers, and exponents such as 8.589934592e+09, which templates write. */
  long number(String name, long otherwise) {
    String text = text(name, Long.toString(otherwise)).replace("_", "");
    try {
      boolean isFloat = text.matches("[0-9]+([.][0-9]+)?[eE][+]?[0-9]{1,2}|[0-9]+[.]0+");
      return isFloat ? new BigDecimal(text).longValueExact() : Long.decode(text);
    } catch (NumberFormatException | ArithmeticException malformed) {
      throw invalid(name, "a whole number");
    }
  }

  /** Takes settings that need no translation. */
  void skip(String... names) {
    List.of(names).forEach(remaining::remove);
  }

  /** The settings that nobody has taken. */
  SortedMap<String, String> remaining() {
    return new TreeMap<>(remaining);
  }

  StorageFailure invalid(String name, String expected) {
    return error("etcd's " + name + " is '" + values.get(name) + "', but must be " + expected);
  }

  static StorageFailure error(String sentence) {
    return new StorageFailure(ExitCode.USAGE, sentence);
  }
}
