package raftkv.cli.sync;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import raftkv.cli.load.FormatWarnings;
import raftkv.cli.load.LoadEntry;
import raftkv.cli.load.LoadFile;
import raftkv.cli.undo.ExportedState;
import raftkv.client.KeyRange;
import raftkv.client.Keys;
import raftkv.client.KvEntry;

/** Reads the two formats that load reads too, with its reader. */
final class LineFormats {
  private LineFormats() {}

  /** The format has one definition, so a line that looks odd only causes a warning. */
  static void readProperties(SourceText text, Source source) throws IOException {
    FormatWarnings doubts = new FormatWarnings();
    try (LoadFile.Lines lines = lines(text, source, LoadEntry.Style.PROPERTIES)) {
      for (LoadEntry entry = lines.next(); entry != null; entry = lines.next()) {
        doubts.add(lines, entry);
        source.set(lines.number(), entry.key(), entry.value());
      }
    }
    doubts.messages().forEach(source::warn);
  }

  /** No export causes a warning, so one that does was damaged, and is refused. */
  static void readExport(SourceText text, Source source, @Nullable String stripPrefix)
      throws IOException {
    FormatWarnings doubts = new FormatWarnings();
    try (LoadFile.Lines lines = lines(text, source, LoadEntry.Style.ESCAPED)) {
      ExportedState state = new ExportedState(lines, source.name(), KeyRange.all());
      for (KvEntry entry = state.next(); entry != null; entry = state.next()) {
        doubts.add(lines, new LoadEntry(entry.key(), entry.value(), 0));
        if (!doubts.messages().isEmpty()) {
          doubts.messages().forEach(source::warn);
          throw lines.mistake("it may be misread: correct it, or export again");
        }
        String old = stripPrefix == null ? ownPrefix(lines) : stripPrefix;
        String key = source.strip(lines.number(), entry.key(), old);
        source.add(lines.number(), key, entry.value(), entry.leaseId() != 0);
      }
    }
  }

  private static String ownPrefix(LoadFile.Lines lines) {
    if (lines.prefixes().size() != 1) {
      throw lines.mistake("the export records no prefix, or several: add --strip-prefix");
    }
    return Keys.of(lines.prefixes().get(0));
  }

  private static LoadFile.Lines lines(SourceText text, Source source, LoadEntry.Style style) {
    // The line of an export must hold any value. That of a property takes several times its size to
    // parse.
    LoadEntry.Limits limits =
        style == LoadEntry.Style.ESCAPED ? LoadEntry.Limits.LARGEST : LoadEntry.Limits.NONE;
    return new LoadFile.Lines(text.stream(), source.name(), style, limits);
  }
}
