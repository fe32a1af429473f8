package raftkv.cli.common.output;

/** Shortens long texts, such as keys and values, in messages. */
public final class Excerpt {
  private static final int MAX_LENGTH = 300;
  private static final int BEGINNING = 160;
  private static final int END = 80;

  private Excerpt() {}

  /** Returns the text, or its beginning and end if it is long. */
  public static String of(String whole) {
    String text = Escapes.visible(whole);
    if (text.length() <= MAX_LENGTH) {
      return text;
    }
    int end = text.length() - END;
    return text.substring(0, whole(text, BEGINNING))
        + "... ("
        + text.length()
        + " characters) ..."
        + text.substring(whole(text, end));
  }

  /** Moves a position that would split a character. */
  private static int whole(String text, int at) {
    return Character.isLowSurrogate(text.charAt(at)) ? at + 1 : at;
  }
}
