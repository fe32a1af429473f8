package raftkv.cli;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.jline.reader.Candidate;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.LineReaderBuilder;
import org.jline.reader.ParsedLine;
import org.jline.reader.UserInterruptException;
import org.jline.terminal.Size;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Escapes;
import raftkv.cli.common.output.ResultPrinter;
import raftkv.client.Keys;
import raftkv.client.KvException;
import raftkv.client.ListPage;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;

/**
 * Lines that a user types at a terminal, with editing and a history of this session. The tab key
 * completes commands, and keys that are stored. Ctrl-C gives up a line, or ends a command that
 * waits.
 */
final class EditedInput implements ShellInput, AutoCloseable {
  private static final int MAX_KEYS = 50;
  private static final Duration PATIENCE = Duration.ofSeconds(1);

  private final RootCommand root;
  private final Collection<String> commands;
  private final Terminal terminal;
  private final Size reportedSize;
  private final LineReader reader;

  EditedInput(RootCommand root, Collection<String> commands) throws IOException {
    this.root = root;
    this.commands = commands;
    // Otherwise JLine asks the terminal what it can do, and an answer over a slow line would be
    // taken for typed text.
    terminal = TerminalBuilder.builder().system(true).graphemeCluster(false).build();
    reportedSize = terminal.getSize();
    if (isSizeUnknown()) {
      terminal.setSize(assumedSize());
    }
    Thread shell = Thread.currentThread();
    terminal.handle(Terminal.Signal.INT, signal -> shell.interrupt());
    reader =
        LineReaderBuilder.builder()
            .terminal(terminal)
            .completer((line, words, candidates) -> complete(words, candidates))
            // Values may contain an exclamation mark.
            .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true)
            .build();
  }

  @Override
  public @Nullable String next(String prompt) throws InterruptedIOException {
    // Ctrl-C may have come when the last command had just ended.
    var _ = Thread.interrupted();
    try {
      return reader.readLine(prompt);
    } catch (UserInterruptException givenUp) {
      throw new InterruptedIOException("the input was given up");
    } catch (EndOfFileException end) {
      return null;
    }
  }

  @Override
  public Stream<String> preview() {
    return Stream.empty();
  }

  @Override
  public void discard(ResultPrinter printer) throws InterruptedIOException {
    printer.note("ignoring the rest of this command's input: press Ctrl-C to continue");
    while (next("ignored until Ctrl-C> ") != null) {
      // Pasted lines keep arriving after the error. If "exit" among them ended this shell,
      // the system's shell would run the rest.
    }
  }

  private void complete(ParsedLine words, List<Candidate> candidates) {
    if (words.wordIndex() == 0) {
      commands.forEach(name -> candidates.add(new Candidate(name)));
      return;
    }
    PageRequest keys = PageRequest.of(words.word()).withSize(MAX_KEYS).with(PageRequest.Part.KEYS);
    try {
      ListPage page = Futures.on(root.client().async().list(keys, ReadMode.STALE, PATIENCE));
      page.entries().stream()
          .map(entry -> root.escapesKeys() ? Escapes.ofKey(entry.key()) : entry.key())
          .filter(key -> !Keys.isBinary(key))
          .forEach(key -> candidates.add(new Candidate(key)));
    } catch (KvException noAnswer) {
      // Then there is nothing to offer.
    }
  }

  /** A serial console reports 0, and JLine would then show neither prompt nor input. */
  private boolean isSizeUnknown() {
    return reportedSize.getColumns() == 0 || reportedSize.getRows() == 0;
  }

  private Size assumedSize() {
    int columns = reportedSize.getColumns();
    int rows = reportedSize.getRows();
    return Size.of(columns == 0 ? 80 : columns, rows == 0 ? 24 : rows);
  }

  @Override
  public void close() throws IOException {
    try (terminal) {
      // A size that the user has set since then stays.
      if (isSizeUnknown() && terminal.getSize().equals(assumedSize())) {
        terminal.setSize(reportedSize);
      }
    }
  }
}
