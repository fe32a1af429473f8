package raftkv.node;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import raftkv.ports.ExitCode;
import raftkv.ports.Refusal;
import raftkv.ports.StateCapture;
import raftkv.ports.StateHash;
import raftkv.ports.StateImage;
import raftkv.ports.StateMachine;
import raftkv.ports.StateReader;
import raftkv.ports.StorageFailure;
import raftkv.ports.ValueCache;
import raftkv.raft.Admission;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.Membership;
import raftkv.raft.Settings;

/**
 * A state machine with keys and values as text: "k=v" sets a value. Keeps all applied commands.
 *
 * <p>The level of the state is the value of the key "level". At level 2 there are commands such as
 * "new k=v".
 */
public final class TextMachine implements StateMachine {
  private static final String LEVEL = "level";

  private final TreeMap<String, String> values = new TreeMap<>();
  public final List<String> commands = new ArrayList<>();
  Runnable onCommand = () -> {};

  Runnable onRaiseProposed = () -> {};
  private long appliedIndex;
  private StateHash hash = StateHash.EMPTY;
  private @Nullable Membership membership;
  private final int newestLevel;

  /** A program that knows only the first level. */
  public TextMachine() {
    this(1);
  }

  TextMachine(int newestLevel) {
    this.newestLevel = newestLevel;
  }

  static Bytes command(String text) {
    return Bytes.wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  static String text(Bytes bytes) {
    return new String(bytes.toByteArray(), StandardCharsets.UTF_8);
  }

  /** "k=" frees space; "k=1000 bytes" is a value that is a number of bytes. */
  @Override
  public Examined examine(Bytes command) {
    String text = text(command);
    String refusal = text.contains("=") ? null : "no '=' in the command";
    int answerBytes =
        text.endsWith(" bytes")
            ? Integer.parseInt(text.substring(text.indexOf('=') + 1, text.lastIndexOf(' ')))
            : 0;
    return new Examined(
        refusal == null ? null : Refusal.invalid(refusal),
        text.endsWith("="),
        answerBytes,
        levelOf(text));
  }

  /** The lowest level that has the command. */
  private static int levelOf(String command) {
    if (command.startsWith(LEVEL + "=")) {
      return Integer.parseInt(command.substring(LEVEL.length() + 1));
    }
    return command.startsWith("new ") ? 2 : 1;
  }

  @Override
  public int level() {
    return Integer.parseInt(values.getOrDefault(LEVEL, "1"));
  }

  @Override
  public int newestLevel() {
    return newestLevel;
  }

  @Override
  public int levelRaisedBy(Bytes command) {
    return text(command).startsWith(LEVEL + "=") ? levelOf(text(command)) : 0;
  }

  @Override
  public Bytes raiseCommand(int level) {
    onRaiseProposed.run();
    return command(LEVEL + "=" + level);
  }

  @Override
  public Bytes apply(LogEntry entry) {
    appliedIndex = entry.index();
    if (entry.kind() == EntryKind.SETTINGS) {
      membership = Membership.of(Settings.decode(entry.body()));
    } else if (entry.kind() == EntryKind.ADMIT) {
      membership = formed().with(Admission.decode(entry.body()));
    }
    if (entry.kind() != EntryKind.COMMAND) {
      return Bytes.EMPTY;
    }
    String command = text(entry.body());
    if (command.startsWith("poison")) {
      throw new IllegalArgumentException("poisoned");
    }
    boolean raises = command.startsWith(LEVEL + "=");
    if (levelOf(command) > newestLevel) {
      throw new StorageFailure(ExitCode.NEWER_FORMAT, "this program does not know " + command);
    }
    Check.that(raises || levelOf(command) <= level(), "the state has the command's level");
    String key = command.substring(0, command.indexOf('='));
    String value = command.substring(command.indexOf('=') + 1);
    onCommand.run();
    commands.add(command);
    String old = values.put(key, value);
    hash = hash.minus(hashOf(key, old)).plus(hashOf(key, value));
    return command("set " + key + " at " + entry.index());
  }

  /** Returns the answer if the key has the command's value, because there are no sessions here. */
  @Override
  public @Nullable Bytes answerTo(Bytes command) {
    String text = text(command);
    String key = text.substring(0, text.indexOf('='));
    return text.equals(key + "=" + values.get(key)) ? command("found") : null;
  }

  static StateHash hashOf(String key, @Nullable String value) {
    return value == null
        ? StateHash.EMPTY
        : new StateHash((key + "/" + value).hashCode(), (value + "/" + key).hashCode());
  }

  /** Flips a bit in memory. */
  void flip() {
    hash = hash.plus(new StateHash(1, 1));
  }

  /** Changes a value in memory. */
  void corrupt(String key, String value) {
    String old = values.put(key, value);
    hash = hash.minus(hashOf(key, old)).plus(hashOf(key, value));
  }

  @Nullable String get(String key) {
    return values.get(key);
  }

  @Override
  public long appliedIndex() {
    return appliedIndex;
  }

  @Override
  public StateHash hash() {
    return hash;
  }

  @Override
  public StateCapture captureState() {
    return new TextState(appliedIndex, formed(), values);
  }

  @Override
  public StateReader reader() {
    return new TextState.Reader();
  }

  @Override
  public StateReader checker() {
    return reader();
  }

  @Override
  public void release() {
    values.clear();
    appliedIndex = 0;
    hash = StateHash.EMPTY;
  }

  @Override
  public ValueCache valueCache() {
    return new ValueCache();
  }

  @Override
  public void restore(StateImage image) {
    TextState state = (TextState) image;
    values.clear();
    values.putAll(state.values());
    membership = state.membership();
    appliedIndex = state.index();
    hash = state.hash();
  }

  /** Encodes text with one byte for each character. */
  @Override
  public long heapBytes() {
    long bytes = 0;
    for (Map.Entry<String, String> entry : values.entrySet()) {
      bytes += entry.getKey().length() + entry.getValue().length();
    }
    return bytes;
  }

  @Override
  public String summary() {
    return values.size() + " values";
  }

  private Membership formed() {
    return Check.present(membership, "settings come first");
  }
}
