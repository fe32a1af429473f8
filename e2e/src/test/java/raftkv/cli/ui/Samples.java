package raftkv.cli.ui;

import java.util.List;
import raftkv.client.Keys;

/** Keys and values that a careless page would corrupt or execute. */
final class Samples {
  static final String MARKUP = "</textarea></pre><img src=x onerror=\"alert('x')\">&amp;";

  static final List<String> STRINGS =
      List.of(
          MARKUP,
          "\n\nleading and trailing\n\n",
          "\r\nwindows\r\nlines\r\n",
          "mixed\r\nline\nbreaks\rhere\n\r",
          "nul\0in the middle of some text",
          "text with " + Keys.of(new byte[] {(byte) 0xff, (byte) 0xc3}) + " invalid UTF-8",
          Keys.of(new byte[] {0, 1, 2, (byte) 0xfe, '\n', '\r'}),
          " back\\slash \\n \\x41\ttab + %41 ",
          "\ufeffmark \u202ereversed 👩\u200d💻 \u00a0\u0085\ufffd");

  private Samples() {}
}
