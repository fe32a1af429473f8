package raftkv.cli.common.output;

import raftkv.cli.common.UsageError;

/** The output formats. */
public enum Format {
  /** Sentences and tables. */
  TEXT,
  /** One JSON object per line. */
  JSON,
  /** Values exactly as stored, without a newline at the end. */
  RAW;

  /** Parses KV_OUTPUT, which is empty if it is not set. */
  public static Format ofVariable(String variable) {
    if (variable.isEmpty()) {
      return TEXT;
    }
    for (Format known : values()) {
      if (known.name().equalsIgnoreCase(variable)) {
        return known;
      }
    }
    throw new UsageError("KV_OUTPUT: invalid format '" + variable + "': use text, json or raw");
  }
}
