package raftkv.cli.sync;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import raftkv.cli.common.Input;
import raftkv.cli.common.UsageError;
import raftkv.cli.load.ConfigFormat;
import raftkv.cli.load.LoadEntry;

/** The options that name a source, and the choice of its reader. */
final class SourceOptions {
  private static final String FORMATS = "env, json, yaml, properties, export, consul or etcd";

  @Option(
      names = "--from",
      required = true,
      paramLabel = "SOURCE",
      description = "A file or a folder; - for stdin.")
  private String name = "";

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description = FORMATS + ". Default: by the file's name; 'kv-cli export' is recognized.")
  private @Nullable ConfigFormat format;

  @Option(
      names = "--strip-prefix",
      paramLabel = "OLD",
      description = "For consul, etcd and export: remove this prefix from each key.")
  private @Nullable String stripPrefix;

  String name() {
    return name;
  }

  /**
   * Reads the whole source.
   *
   * @throws UsageError if it is invalid, empty or too large
   */
  Source read(InputStream stdin, String prefix, LoadEntry.Limits limits, Consumer<String> warnings)
      throws IOException {
    if (name.isEmpty()) {
      // Java would read the working directory, for a script whose variable is not set.
      throw new UsageError("--from is empty: name a file or a folder");
    }
    if (Input.isStdin(name) && stdin instanceof Input.Paragraph) {
      throw new UsageError("in the shell, an empty line would cut off --from -: name a file");
    }
    Source source = new Source(Input.isStdin(name) ? "stdin" : name, prefix, limits, warnings);
    if (Input.isStdin(name)) {
      read(SourceText.read(stdin, source), source);
    } else if (Files.isDirectory(Path.of(name))) {
      if (format != null || stripPrefix != null) {
        throw new UsageError(name + " is a folder: omit --format and --strip-prefix");
      }
      FolderReader.read(Path.of(name), source);
    } else {
      try (InputStream in = Input.of(Path.of(name))) {
        read(SourceText.read(in, source), source);
      }
    }
    source.checkNotEmpty();
    return source;
  }

  private void read(SourceText text, Source source) throws IOException {
    if (text.isBlank()) {
      return;
    }
    ConfigFormat chosen =
        format != null ? format : text.isExport() ? ConfigFormat.EXPORT : ConfigFormat.ofName(name);
    if (chosen == null) {
      throw source.mistake("cannot tell its format: add --format with " + FORMATS);
    }
    if (stripPrefix != null
        && !EnumSet.of(ConfigFormat.EXPORT, ConfigFormat.CONSUL, ConfigFormat.ETCD)
            .contains(chosen)) {
      throw new UsageError("--strip-prefix requires --format consul, etcd or export");
    }
    switch (chosen) {
      case ENV -> new EnvReader(text, source).read();
      case JSON -> flatten(JsonTree.read(text, source), source);
      case YAML -> flatten(YamlTree.read(text, source), source);
      case PROPERTIES -> LineFormats.readProperties(text, source);
      case EXPORT -> LineFormats.readExport(text, source, stripPrefix);
      case CONSUL -> new StoreExports(text, source, oldPrefix()).readConsul();
      case ETCD -> new StoreExports(text, source, oldPrefix()).readEtcd();
    }
  }

  /** These exports do not record it, and a wrong guess would move every key. */
  private String oldPrefix() {
    if (stripPrefix == null) {
      throw new UsageError("add --strip-prefix with the exported prefix, or '' to keep whole keys");
    }
    return stripPrefix;
  }

  private static void flatten(Tree document, Source source) {
    StoreExports.refuseAsPlainData(document, source);
    document.addTo(source);
  }
}
