package raftkv.cli.sync;

import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import raftkv.cli.load.LoadEntry;
import raftkv.cli.load.LoadFile;
import raftkv.cli.undo.ExportedState;
import raftkv.client.KeyRange;
import raftkv.client.Keys;
import raftkv.client.KvEntry;

/** Reads the two formats that load reads too, with its reader. */
final class LineFormats {
  private LineFormats() {}

  static void readProperties(SourceText text, Source source) throws IOException {
    try (LoadFile.Lines lines = lines(text, source, LoadEntry.Style.PROPERTIES)) {
      for (LoadEntry entry = lines.next(); entry != null; entry = lines.next()) {
        lines.refuseIfDoubtful("");
        source.set(lines.number(), entry.key(), entry.value(), Map.of());
      }
      lines.refuseIfNoAssignment("");
    }
  }

  static void readExport(SourceText text, Source source, @Nullable String stripPrefix)
      throws IOException {
    try (LoadFile.Lines lines = lines(text, source, LoadEntry.Style.ESCAPED)) {
      ExportedState state = new ExportedState(lines, source.name(), KeyRange.all());
      for (KvEntry entry = state.next(); entry != null; entry = state.next()) {
        lines.refuseIfDoubtful(", or export again");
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
