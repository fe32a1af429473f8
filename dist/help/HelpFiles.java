package help;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import raftkv.cli.Cli;
import raftkv.cli.common.output.Terminal;
import raftkv.server.OptionParser;

/**
 * Writes the man pages and the bash completion of both programs, from the models that also print
 * their help. picocli's own generator of man pages writes AsciiDoc, which would need Ruby.
 *
 * <pre>java --class-path raftkv.jar HelpFiles.java VERSION bin/kv-server DIRECTORY</pre>
 */
final class HelpFiles {
  /** A line of kv-server's help that introduces a command: its usage, name and summary. */
  private static final Pattern SERVER_COMMAND =
      Pattern.compile("  (kv-server ([a-z-]+) \\S.*?) {2,}(.+)");

  private final StringBuilder roff = new StringBuilder();

  private HelpFiles() {}

  public static void main(String[] arguments) throws IOException, InterruptedException {
    String version = arguments[0];
    Path pages = emptyDirectory(Path.of(arguments[2], "man", "man1"));
    Path scripts = emptyDirectory(Path.of(arguments[2], "bash-completion", "completions"));

    try (PrintStream script = new PrintStream(scripts.resolve("kv-cli").toFile(), UTF_8)) {
      Cli cli =
          new Cli(
              new Terminal(
                  script, System.err, InputStream.nullInputStream(), Map.of(), () -> false));
      require(cli.run("completion") == 0, "kv-cli completion failed");
      writePages(cli.model(), version, pages);
    }

    CommandLine server = server(arguments[1]);
    writePages(server, version, pages);
    offerCertActions(server.getSubcommands().get("cert").getCommandSpec());
    // picocli completes file names only for options of type Path, but --config and others are text.
    Files.writeString(
        scripts.resolve("kv-server"),
        AutoComplete.bash("kv-server", server).replace("compopt +o default", "compopt -o default"));
  }

  /** Deletes the files of an earlier build, which may belong to commands that are gone. */
  private static Path emptyDirectory(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(Files.createDirectories(directory))) {
      for (Path file : files.toList()) {
        Files.delete(file);
      }
    }
    return directory;
  }

  /** Returns kv-server with all commands that its help lists, and the summaries given there. */
  private static CommandLine server(String launcher) throws IOException, InterruptedException {
    CommandLine server = OptionParser.model();
    CommandSpec config = CommandSpec.create();
    server.getCommandSpec().options().forEach(o -> config.addOption(OptionSpec.builder(o).build()));
    server.addSubcommand("config", config).addSubcommand("health", health(launcher));

    UsageMessageSpec usage = server.getCommandSpec().usageMessage();
    List<String> footer = new ArrayList<>(List.of(usage.footer()));
    for (String line : usage.footer()) {
      var listed = SERVER_COMMAND.matcher(line);
      if (listed.matches()) {
        CommandLine command = server.getSubcommands().get(listed.group(2));
        require(command != null, "no model of kv-server " + listed.group(2));
        UsageMessageSpec own = command.getCommandSpec().usageMessage();
        own.header(listed.group(3));
        if (own.customSynopsis().length == 0) {
          own.customSynopsis(listed.group(1));
        }
        footer.remove(line);
      }
    }
    footer.remove("Other commands:");
    usage.footer(footer.toArray(String[]::new));
    return server;
  }

  /** The launcher implements this command. Its help has summary, usage, options and exit codes. */
  private static CommandSpec health(String launcher) throws IOException, InterruptedException {
    Process process = new ProcessBuilder("sh", launcher, "health", "--help").start();
    String[] parts = new String(process.getInputStream().readAllBytes(), UTF_8).split("\n\n");
    require(process.waitFor() == 0 && parts.length == 4, "unexpected help of kv-server health");
    CommandSpec health = CommandSpec.create();
    health.usageMessage().description(parts[0]).customSynopsis(parts[1]).footer(parts[3]);
    for (String option : parts[2].strip().split("\n +(?=--)")) {
      String[] words = option.replaceAll("\\s+", " ").split(" ", 3);
      health.addOption(
          OptionSpec.builder(words[0])
              .type(Path.class)
              .paramLabel(words[1])
              .description(words[2])
              .build());
    }
    return health;
  }

  private static void offerCertActions(CommandSpec cert) {
    List<String> actions =
        Pattern.compile("(?<=kv-server cert )\\w+")
            .matcher(String.join("\n", cert.usageMessage().customSynopsis()))
            .results()
            .map(MatchResult::group)
            .toList();
    cert.addPositional(
        PositionalParamSpec.builder()
            .index("0")
            .paramLabel("ACTION")
            .completionCandidates(actions)
            .build());
  }

  /** Writes kv-cli.1, kv-cli-put.1 and so on. {@code man kv-cli put} finds the latter. */
  private static void writePages(CommandLine command, String version, Path directory)
      throws IOException {
    CommandSpec spec = command.getCommandSpec();
    Path file = directory.resolve(spec.qualifiedName("-") + ".1.gz");
    try (OutputStream page = new GZIPOutputStream(Files.newOutputStream(file))) {
      page.write(new HelpFiles().page(spec, version).getBytes(UTF_8));
    }
    for (CommandLine subcommand : command.getSubcommands().values()) {
      writePages(subcommand, version, directory);
    }
  }

  private String page(CommandSpec command, String version) {
    String name = command.qualifiedName("-");
    UsageMessageSpec usage = command.usageMessage();
    request(
        ".TH %s 1 \"\" \"raft-kv %s\" \"raft-kv manual\"", name.toUpperCase(Locale.ROOT), version);
    // Hyphenation would split options and keys.
    request(".nh\n.ad l");
    request(".SH NAME\n%s \\- %s", escape(name), escape(summary(command)));
    request(".SH SYNOPSIS\n.nf\n%s\n.fi", escape(synopsis(command)));
    request(".SH DESCRIPTION");
    text(usage.description().length > 0 ? usage.description() : new String[] {sentence(command)});
    arguments("ARGUMENTS", command.positionalParameters());
    arguments("OPTIONS", command.options());
    if (command.options().stream().anyMatch(ArgSpec::inherited)) {
      boolean hasOwn = command.options().stream().anyMatch(HelpFiles::isShown);
      request(hasOwn ? ".PP" : ".SH OPTIONS");
      request("The common options of %s apply.", reference(command.root()));
    }
    if (!command.subcommands().isEmpty()) {
      request(".SH COMMANDS");
      for (CommandLine subcommand : command.subcommands().values()) {
        CommandSpec spec = subcommand.getCommandSpec();
        request(".TP\n%s\n%s", reference(spec), escape(sentence(spec)));
      }
    }
    if (usage.footer().length > 0) {
      request(".SH NOTES");
      text(usage.footer());
    }
    request(".SH SEE ALSO\n\\fBkv\\-cli\\fR(1), \\fBkv\\-server\\fR(1)");
    request(
        ".PP\nThe manual is in /usr/share/doc/raftkv/manual, or in the archive's directory manual.");
    return roff.toString();
  }

  /** Returns the first line of the help, in lower case and without its period. */
  private static String summary(CommandSpec command) {
    UsageMessageSpec usage = command.usageMessage();
    String[] lines = usage.header().length > 0 ? usage.header() : usage.description();
    require(lines.length > 0, command.qualifiedName() + " has no description");
    String line = lines(lines[0]).get(0).replaceAll("\\.$", "");
    return line.substring(0, 1).toLowerCase(Locale.ROOT) + line.substring(1);
  }

  private static String sentence(CommandSpec command) {
    String summary = summary(command);
    return summary.substring(0, 1).toUpperCase(Locale.ROOT) + summary.substring(1) + ".";
  }

  /** Leaves out the options, which picocli's own synopsis would repeat on every page. */
  private static String synopsis(CommandSpec command) {
    String[] custom = command.usageMessage().customSynopsis();
    if (custom.length > 0) {
      // The help indents all lines, or aligns further lines with the one that follows "Usage: ".
      String text = String.join("\n", lines(custom)).stripTrailing().stripIndent();
      return text.replaceAll("(?m)^ +(?=kv-)", "");
    }
    StringBuilder synopsis = new StringBuilder(command.qualifiedName()).append(" [OPTION...]");
    Help.IParamLabelRenderer labels = new Help(command).parameterLabelRenderer();
    for (PositionalParamSpec parameter : command.positionalParameters()) {
      if (!parameter.hidden()) {
        synopsis
            .append(' ')
            .append(labels.renderParameterLabel(parameter, Help.Ansi.OFF, List.of()));
      }
    }
    return synopsis + (command.subcommands().isEmpty() ? "" : " COMMAND");
  }

  private void arguments(String heading, List<? extends ArgSpec> all) {
    var shown = all.stream().filter(HelpFiles::isShown).toList();
    if (!shown.isEmpty()) {
      request(".SH %s", heading);
    }
    for (ArgSpec argument : shown) {
      String term = "\\fI" + escape(argument.paramLabel()) + "\\fR";
      if (argument instanceof OptionSpec option) {
        String names = "\\fB" + escape(String.join(", ", option.names())) + "\\fR";
        String value = option.arity().min() == 0 ? " [" + term + "]" : " " + term;
        term = names + (option.arity().max() == 0 ? "" : value);
      }
      request(".TP\n%s\n%s", term, escape(String.join(" ", lines(argument.description()))));
    }
  }

  private static boolean isShown(ArgSpec argument) {
    return !argument.hidden() && !argument.inherited();
  }

  /** Fills prose to the reader's width, and keeps the layout of examples and tables. */
  private void text(String[] texts) {
    String text = escape(String.join("\n", lines(texts))).replaceAll("^\n+|\n+$", "");
    request(
        "%s",
        text.replaceAll("(?m)^.*  .*(\n.*  .*)*", ".nf\n$0\n.fi")
            .replaceAll("\\.\n(?=\\w)", ".\n.br\n")
            .replaceAll("\n\n+", "\n.PP\n"));
  }

  private static String reference(CommandSpec command) {
    return "\\fB" + escape(command.qualifiedName("-")) + "\\fR(1)";
  }

  /** picocli's texts are format strings. */
  private static List<String> lines(String... texts) {
    return String.join("\n", texts).replace("%n", "\n").replace("%%", "%").lines().toList();
  }

  /** Keeps roff from taking text for requests, and from prettifying what a reader may copy. */
  private static String escape(String text) {
    return text.replace("\\", "\\e")
        .replace("-", "\\-")
        .replace("'", "\\(aq")
        .replace("`", "\\(ga")
        .replace("~", "\\(ti")
        .replace("^", "\\(ha")
        .replaceAll("(?m)^\\.", "\\\\&.");
  }

  private void request(String format, Object... values) {
    roff.append(String.format(Locale.ROOT, format, values)).append('\n');
  }

  private static void require(boolean condition, String failure) {
    if (!condition) {
      throw new IllegalStateException(failure);
    }
  }
}
