package raftkv.bench.controlplane;

import java.util.Locale;

/** The phases that {@link Settings} describes. */
enum Phase {
  COLD,
  IDLE,
  LOAD,
  UPDATES,
  REST;

  /** A phase and its duration, which phases with a fixed amount of work ignore. */
  record Step(Phase phase, int seconds) {}

  private static final int REST_SECONDS = 180;

  /** Parses {@code NAME} or {@code NAME:SECONDS}. */
  static Step parse(String text, int defaultSeconds) {
    for (Phase phase : values()) {
      if (text.equals(phase.label())) {
        return new Step(phase, phase == REST ? REST_SECONDS : defaultSeconds);
      }
      if (text.matches(phase.label() + ":[1-9]\\d{0,5}")) {
        return new Step(phase, Integer.parseInt(text.substring(text.indexOf(':') + 1)));
      }
    }
    throw new IllegalArgumentException("invalid phase '" + text + "'");
  }

  String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
