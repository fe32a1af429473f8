package raftkv.cli.load;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The formats of the files that sync reads, and the limits that all of them have. */
public enum ConfigFormat {
  ENV,
  JSON,
  YAML,
  PROPERTIES,
  EXPORT,
  CONSUL,
  ETCD;

  /** Of a file, and of its keys and values after expansion. Both fit the heap of 128 MiB. */
  public static final int MAX_BYTES = 16 << 20;

  public static final int MAX_KEYS = 100_000;

  /** Returns the format that a file's name implies, or null. */
  public static @Nullable ConfigFormat ofName(String path) {
    String name =
        path.substring(Math.max(path.lastIndexOf('/'), path.lastIndexOf('\\')) + 1)
            .toLowerCase(Locale.ROOT)
            .replaceFirst("\\.(example|sample|template|dist)$", "");
    return switch (name.substring(name.lastIndexOf('.') + 1)) {
      case "env" -> ENV;
      case "json", "jsonc" -> JSON;
      case "yaml", "yml" -> YAML;
      case "properties" -> PROPERTIES;
      default -> name.startsWith(".env.") ? ENV : null;
    };
  }
}
