package raftkv.html;

import java.util.Locale;

/** How urgent something is. Each tone has its own icon, so that color is never the only cue. */
public enum Tone {
  /** A check mark in a circle. */
  GOOD("M8 1.5a6.5 6.5 0 1 0 0 13a6.5 6.5 0 0 0 0-13M5.1 8.2l2 2l3.8-4.2"),
  /** An exclamation mark in a triangle. */
  WARNING("M8 1.9l6.7 12H1.3zM8 6.5v3.1M8 11.7v.1"),
  /** A cross in an octagon. */
  BAD("M5.3 1.5h5.4l3.8 3.8v5.4l-3.8 3.8H5.3l-3.8-3.8V5.3zM5.8 5.8l4.4 4.4M10.2 5.8l-4.4 4.4"),
  /** A dash in a circle. */
  NEUTRAL("M8 1.5a6.5 6.5 0 1 0 0 13a6.5 6.5 0 0 0 0-13M5.3 8h5.4");

  /** The icon as an SVG path, 16 units square. */
  final String outline;

  Tone(String outline) {
    this.outline = outline;
  }

  /** The CSS class that sets the tone's colors. */
  public String style() {
    return name().toLowerCase(Locale.ROOT);
  }
}
