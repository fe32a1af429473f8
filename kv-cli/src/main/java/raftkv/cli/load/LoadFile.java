package raftkv.cli.load;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.input.Input;
import raftkv.cli.common.input.TextLines;
import raftkv.cli.common.input.TextLines.BareCr;
import raftkv.cli.common.input.Utf8;
import raftkv.cli.common.output.Escapes;
import raftkv.client.Keys;
import raftkv.client.KvValue;
import raftkv.export.ExportFormat;

/**
 * A file of entries. It is read twice: first to check all lines, then to send them. Input that can
 * be read only once, such as stdin or a pipe, is copied to a temporary file.
 */
public final class LoadFile implements AutoCloseable {
  /** The end of a message about a line that --force would accept. */
  public static final String OR_FORCE = "; --force skips this check";

  /** To find a repeated key. Later keys are compared with these, which take about 6 MB. */
  static final int MAX_REMEMBERED_KEYS = 100_000;

  private final String name;
  private final Path path;
  private final boolean temporary;
  private final LoadEntry.Style style;
  private final LoadEntry.Limits limits;
  private final String keyPrefix;

  /**
   * The result of the check.
   *
   * @param entries the number of entries
   * @param digest the hash of the contents, the style and the key prefix, in hex
   */
  public record Facts(long entries, String digest) {}

  private LoadFile(
      String name,
      Path path,
      boolean temporary,
      LoadEntry.Style style,
      LoadEntry.Limits limits,
      String keyPrefix) {
    this.name = name;
    this.path = path;
    this.temporary = temporary;
    this.style = style;
    this.limits = limits;
    this.keyPrefix = keyPrefix;
  }

  /** Opens a file by its name; - means stdin. */
  public static LoadFile open(
      String name, InputStream stdin, LoadEntry.Style style, LoadEntry.Limits limits)
      throws IOException {
    return open(name, stdin, style, limits, "");
  }

  /** The same, for a load that puts a prefix before each key. */
  static LoadFile open(
      String name,
      InputStream stdin,
      LoadEntry.Style style,
      LoadEntry.Limits limits,
      String keyPrefix)
      throws IOException {
    if (Input.isStdin(name)) {
      return new LoadFile("stdin", copyOf(stdin), true, style, limits, keyPrefix);
    }
    Path path = Path.of(name);
    if (Files.isRegularFile(path)) {
      return new LoadFile(name, path, false, style, limits, keyPrefix);
    }
    try (InputStream in = Input.of(path)) {
      return new LoadFile(name, copyOf(in), true, style, limits, keyPrefix);
    }
  }

  static Path copyOf(InputStream in) throws IOException {
    Path copy = Files.createTempFile("kv-load-", ".txt");
    // An interrupted process does not call close.
    copy.toFile().deleteOnExit();
    // Files.copy would replace the private file by one that other users can read.
    try (OutputStream out = Files.newOutputStream(copy)) {
      in.transferTo(out);
    }
    return copy;
  }

  public String name() {
    return name;
  }

  /**
   * Reads and checks all lines.
   *
   * @param force whether doubtful lines, repeated keys and an empty file are accepted
   * @param storesLeased whether the caller would store the keys that an export marks as leased
   * @throws UsageError for the first line that is refused
   */
  public Facts check(boolean force, boolean storesLeased) throws IOException {
    try (Lines lines = lines()) {
      Set<Long> keys = new HashSet<>();
      long entries = 0;
      String leasedKey = null;
      for (LoadEntry entry = lines.nextOrLeased(); entry != null; entry = lines.nextOrLeased()) {
        entries += lines.isLeased() ? 0 : 1;
        if (!force) {
          lines.refuseIfDoubtful(OR_FORCE);
          refuseIfRepeated(entry.key(), keys, lines);
        }
        // The mark alone is harmless: that of a lock has no entry.
        if (lines.isLeased()) {
          leasedKey = keyPrefix + entry.key();
        } else if (storesLeased && !force && entry.key().equals(leasedKey)) {
          String harm = "'" + leasedKey + "' had a lease or TTL, and would never expire: ";
          throw lines.mistake(harm + "remove the line, or use 'sync', which skips it" + OR_FORCE);
        }
      }
      if (!force) {
        lines.refuseIfNoAssignment(OR_FORCE);
      }
      if (entries == 0 && !force && !lines.isExport(true)) {
        throw noEntries(name);
      }
      return new Facts(entries, lines.digest());
    } catch (UsageError bad) {
      throw new UsageError(bad.getMessage() + " (nothing was stored)");
    }
  }

  /**
   * "New York 1" and "New Jersey 2" repeat a key. Properties and joined exports do so on purpose.
   */
  private void refuseIfRepeated(String key, Set<Long> hashes, Lines lines) {
    if (style == LoadEntry.Style.PROPERTIES || lines.isExport(false) || lines.isLeased()) {
      return;
    }
    long hash = 1;
    for (int at = 0; at < key.length(); at++) {
      hash = hash * 1_000_003 + key.charAt(at);
    }
    if (hashes.size() < MAX_REMEMBERED_KEYS ? !hashes.add(hash) : hashes.contains(hash)) {
      throw lines.mistake("an earlier line has the key '" + key + "' too: remove one" + OR_FORCE);
    }
  }

  /** An empty input usually means that the command that produced it has failed. */
  public static UsageError noEntries(String name) {
    return new UsageError(name + " has no entries: check what produced it" + OR_FORCE);
  }

  public Lines lines() throws IOException {
    return new Lines(Files.newInputStream(path), name, style, limits, keyPrefix);
  }

  public static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-256", e);
    }
  }

  @Override
  public void close() throws IOException {
    if (temporary) {
      Files.deleteIfExists(path);
    }
  }

  /** Reads the entries in order. */
  public static final class Lines implements AutoCloseable {
    private final MessageDigest digest = sha256();
    private final InputStream file;
    private final TextLines text;
    private final String name;
    private final LoadEntry.Style style;
    private final LoadEntry.Limits limits;
    private final String keyPrefix;
    private final boolean isNamedProperties;
    private final List<byte[]> prefixes = new ArrayList<>();
    private byte[] line = {};
    private int length;
    private long number;

    /** Whether the first line of an export was read, but not its last one. */
    private boolean insideExport;

    private boolean hasExport;
    private boolean hasProperty;
    private boolean hasAssignment;

    /**
     * Starts at the beginning of the file.
     *
     * @param name the name of the file for messages
     */
    public Lines(InputStream file, String name, LoadEntry.Style style, LoadEntry.Limits limits) {
      this(file, name, style, limits, "");
    }

    private Lines(
        InputStream file,
        String name,
        LoadEntry.Style style,
        LoadEntry.Limits limits,
        String keyPrefix) {
      this.file = file;
      this.keyPrefix = keyPrefix;
      this.name = name;
      this.style = style;
      this.limits = limits;
      isNamedProperties =
          style == LoadEntry.Style.PROPERTIES
              && ConfigFormat.ofName(name) == ConfigFormat.PROPERTIES;
      if (style != LoadEntry.Style.ESCAPED) {
        digest.update((byte) (style == LoadEntry.Style.RAW ? 'r' : 'p'));
      }
      if (!keyPrefix.isEmpty()) {
        digest.update((Escapes.ofKey(keyPrefix) + '\0').getBytes(StandardCharsets.UTF_8));
      }
      BareCr bareCr = style == LoadEntry.Style.PROPERTIES ? BareCr.ENDS_LINE : BareCr.IS_DATA;
      text =
          new TextLines(
              new DigestInputStream(file, digest), name, bareCr, limits.maxLineBytes(style));
    }

    /** The line number of the last entry, from 1. */
    public long number() {
      return number;
    }

    /** Whether the last entry is part of an export. At the end: whether there was an export. */
    public boolean isExport(boolean atEnd) {
      return atEnd ? hasExport : insideExport;
    }

    /** Returns the hash of the contents in hex. To be called once, at the end. */
    String digest() {
      return HexFormat.of().formatHex(digest.digest());
    }

    /**
     * Refuses the last line if it may not mean what it says.
     *
     * @param otherRemedy is appended to the message
     */
    public void refuseIfDoubtful(String otherRemedy) {
      String doubt = doubt();
      if (doubt != null) {
        throw mistake(doubt + otherRemedy);
      }
    }

    /**
     * Refuses properties without any KEY=VALUE. Java accepts any text as properties, even an
     * encrypted file or an error message. To be called at the end.
     */
    public void refuseIfNoAssignment(String otherRemedy) {
      if (hasProperty && !hasAssignment) {
        String remedy = "if it is not encrypted or an error page, put = after its keys";
        throw new UsageError(name + ": no line has the form KEY=VALUE: " + remedy + otherRemedy);
      }
    }

    private @Nullable String doubt() {
      String written = Utf8.text(line, 0, isLeased() ? endOfText() : length);
      if (written == null) {
        return Utf8.NOT_TEXT;
      }
      // A mark is judged as a key without a value.
      return OtherFormat.doubtAbout(
          isLeased() ? written + '\t' : written, style, insideExport || isNamedProperties);
    }

    /** Returns the next entry, or null at the end. */
    public @Nullable LoadEntry next() throws IOException {
      LoadEntry entry = nextOrLeased();
      while (entry != null && isLeased()) {
        entry = nextOrLeased();
      }
      return entry;
    }

    /** Whether the last line marks a key as leased. */
    public boolean isLeased() {
      return hasMark(ExportFormat.LEASED);
    }

    /** The prefixes of the exports that were read so far. Files of earlier releases have none. */
    public List<byte[]> prefixes() {
      return prefixes;
    }

    /**
     * As {@link #next}, but also returns each key that is marked as leased, with an empty value.
     */
    public @Nullable LoadEntry nextOrLeased() throws IOException {
      while (read()) {
        if (isLeased()) {
          return new LoadEntry(Keys.of(keyAfter(ExportFormat.LEASED)), KvValue.of(""), 0);
        }
        if (hasMark(ExportFormat.PREFIX)) {
          prefixes.add(keyAfter(ExportFormat.PREFIX));
        } else if (!isExportMark()) {
          LoadEntry entry = parsed();
          if (entry != null) {
            return entry;
          }
        }
      }
      if (insideExport) {
        throw new UsageError(name + " is a truncated export: export it again");
      }
      return null;
    }

    private boolean hasMark(String mark) {
      return style == LoadEntry.Style.ESCAPED
          && length >= mark.length()
          && line[0] == '\\'
          && new String(line, 0, mark.length(), StandardCharsets.ISO_8859_1).equals(mark);
    }

    /** The length without trailing spaces and tabs, which editors add even to marks. */
    private int endOfText() {
      int end = length;
      while (end > 0 && (line[end - 1] == ' ' || line[end - 1] == '\t')) {
        end--;
      }
      return end;
    }

    private byte[] keyAfter(String mark) {
      try {
        return Escapes.undone(line, mark.length(), endOfText());
      } catch (UsageError bad) {
        throw mistake(String.valueOf(bad.getMessage()));
      }
    }

    /** Whether only empty lines are left. Reads them, because they are part of the digest. */
    boolean isAtEnd() throws IOException {
      try {
        while (read()) {
          if (length > 0 && !isExportMark() && !isLeased() && !hasMark(ExportFormat.PREFIX)) {
            return false;
          }
        }
        return true;
      } catch (UsageError changed) {
        return false;
      }
    }

    /** Whether the line is the first or the last one of an export. These are not entries. */
    private boolean isExportMark() {
      if (length == 0 || line[0] != '\\' || endOfText() > ExportFormat.BEGIN.length()) {
        return false;
      }
      String mark = new String(line, 0, endOfText(), StandardCharsets.ISO_8859_1);
      boolean begins = mark.equals(ExportFormat.BEGIN);
      if (!begins && !mark.equals(ExportFormat.END)) {
        return false;
      }
      if (style != LoadEntry.Style.ESCAPED) {
        throw mistake("this is an export: use 'load' without " + style.option.strip());
      }
      if (begins == insideExport) {
        throw mistake("part of an export is missing before this line: export it again");
      }
      insideExport = begins;
      hasExport = true;
      return true;
    }

    private @Nullable LoadEntry parsed() {
      try {
        LoadEntry entry = LoadEntry.parse(line, length, style, limits);
        if (entry != null && style == LoadEntry.Style.PROPERTIES && !hasAssignment) {
          hasProperty = true;
          hasAssignment = OtherFormat.isAssignment(new String(line, StandardCharsets.UTF_8));
        }
        return entry == null || keyPrefix.isEmpty() ? entry : entry.under(keyPrefix, limits);
      } catch (UsageError bad) {
        String what = String.valueOf(bad.getMessage());
        String doubt = style == LoadEntry.Style.PROPERTIES ? null : doubt();
        throw mistake(doubt == null || doubt.equals(what) ? what : what + "; " + doubt);
      }
    }

    /** Creates an error about the last line. */
    public UsageError mistake(String what) {
      return text.mistake(number, what);
    }

    /** Reads one line; a blank one is empty. Returns false at the end of the file. */
    private boolean read() throws IOException {
      byte[] next = text.next();
      if (next == null) {
        return false;
      }
      number = text.number();
      line = style == LoadEntry.Style.PROPERTIES ? property(next) : next;
      length = line.length;
      length = endOfText() == 0 ? 0 : length;
      return true;
    }

    /** Drops indentation and comments, and joins the lines that continue a property. */
    private byte[] property(byte[] first) throws IOException {
      int from = indentation(first);
      if (from < first.length && (first[from] == '#' || first[from] == '!')) {
        return new byte[0];
      }
      ByteArrayOutputStream joined = new ByteArrayOutputStream(first.length);
      for (byte[] part = first; part != null; ) {
        boolean continues = endsWithEscape(part);
        from = indentation(part);
        joined.write(part, from, part.length - from - (continues ? 1 : 0));
        if (joined.size() > limits.maxLineBytes(style)) {
          throw text.tooLong(number);
        }
        part = continues ? text.next() : null;
      }
      return joined.toByteArray();
    }

    private static int indentation(byte[] part) {
      int at = 0;
      while (at < part.length && (part[at] == ' ' || part[at] == '\t' || part[at] == '\f')) {
        at++;
      }
      return at;
    }

    private static boolean endsWithEscape(byte[] part) {
      int at = part.length;
      while (at > 0 && part[at - 1] == '\\') {
        at--;
      }
      return (part.length - at) % 2 == 1;
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
