package raftkv.simulation.net;

import raftkv.ports.FormatLevel;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.RaiseLevel;

/**
 * The version that a node runs. An older one is today's code with lower levels: it writes the old
 * data that an upgrade starts from.
 *
 * @param servedLevel the level to which it raises at once, and which its peers must support
 * @param limits what its raises propose
 */
public record Program(int servedLevel, int newestLevel, ModelLimits limits) {
  /** This version. */
  public static final Program CURRENT = serving(FormatLevel.SERVED.number());

  private static final long HISTORY_BYTES = 1 << 20;

  /** A program that serves only this level. */
  public static Program serving(int level) {
    return of(level, level);
  }

  /** A program whose raises propose the default limits. */
  public static Program of(int servedLevel, int newestLevel) {
    int level = Math.max(newestLevel, FormatLevel.HISTORY.number());
    return new Program(
        servedLevel, newestLevel, RaiseLevel.withDefaults(level, HISTORY_BYTES).limits());
  }
}
