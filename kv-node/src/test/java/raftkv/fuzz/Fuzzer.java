package raftkv.fuzz;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;

/**
 * Damages valid input at random. {@code -Drandom.seed=N} selects other inputs, and {@code
 * -Drandom.runs=N} sets their number.
 */
public final class Fuzzer {
  private static final int MAX_CHANGES = 3;
  private static final int MAX_SPAN = 40;

  private final long seed = Long.getLong("random.seed", 1);
  private final Random random = new Random(seed);
  private final List<String> words;
  private byte[] latest = {};

  /** Creates a fuzzer that also inserts these words of the format, in ISO 8859-1. */
  public Fuzzer(List<String> words) {
    this.words = words;
  }

  /**
   * Repeats a trial and returns its distinct outcomes. A failure names the input that caused it.
   */
  public <T> Set<T> run(int defaultRuns, Callable<T> trial) {
    Set<T> outcomes = new HashSet<>();
    for (int run = 0; run < Integer.getInteger("random.runs", defaultRuns); run++) {
      try {
        outcomes.add(trial.call());
      } catch (Exception | AssertionError failure) {
        throw new AssertionError("seed " + seed + ", run " + run + ": " + show(latest), failure);
      }
    }
    return outcomes;
  }

  /** Picks an element. */
  public <T> T any(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  /** Returns a copy with a few bytes replaced, inserted, repeated or removed. */
  public byte[] mutate(byte[] valid) {
    StringBuilder text = new StringBuilder(new String(valid, StandardCharsets.ISO_8859_1));
    for (int left = 1 + random.nextInt(MAX_CHANGES); left > 0; left--) {
      int at = random.nextInt(text.length() + 1);
      int end = Math.min(text.length(), at + 1 + random.nextInt(MAX_SPAN));
      switch (random.nextInt(10)) {
        case 0, 1 -> text.replace(at, at + 1, Character.toString(random.nextInt(256)));
        case 2, 3 -> text.replace(at, at + 1, any(words));
        case 4, 5 -> text.insert(at, any(words));
        case 6 -> text.insert(at, text.substring(at, end));
        case 7 -> text.delete(at, at + 1);
        case 8 -> text.delete(at, end);
        default -> text.setLength(at);
      }
    }
    latest = text.toString().getBytes(StandardCharsets.ISO_8859_1);
    return latest.clone();
  }

  /** Cuts bytes into pieces, as a network might. */
  public List<byte[]> split(byte[] bytes) {
    List<byte[]> pieces = new ArrayList<>();
    for (int at = 0; at < bytes.length; ) {
      byte[] piece = new byte[Math.min(bytes.length - at, 1 + random.nextInt(MAX_SPAN))];
      System.arraycopy(bytes, at, piece, 0, piece.length);
      pieces.add(piece);
      at += piece.length;
    }
    return pieces;
  }

  private static String show(byte[] input) {
    StringBuilder text = new StringBuilder();
    for (byte next : input) {
      boolean isPlain = next >= ' ' && next < 0x7F;
      text.append(isPlain ? Character.toString(next) : "\\x" + HexFormat.of().toHexDigits(next));
    }
    return text.toString();
  }
}
