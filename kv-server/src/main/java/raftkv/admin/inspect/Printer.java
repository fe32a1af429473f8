package raftkv.admin.inspect;

import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.io.PrintStream;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.admin.restore.EntryDescription;
import raftkv.errors.ExitCode;
import raftkv.storage.DumpLine;

/**
 * Prints a line for each part that is found. Counts the faults, and remembers the exit code of the
 * first.
 */
final class Printer implements Consumer<DumpLine> {
  private final PrintStream out;
  private final Form form;
  private @Nullable ExitCode firstFault;
  private int faults;

  /** The format of the lines. */
  enum Form {
    TEXT,
    JSON
  }

  Printer(PrintStream out, Form form) {
    this.out = out;
    this.form = form;
  }

  @Override
  public void accept(DumpLine line) {
    if (line.kind().equals(DumpLine.DAMAGE)) {
      fault(line, ExitCode.DAMAGED);
    } else if (line.kind().equals(DumpLine.NEWER)) {
      fault(line, ExitCode.NEWER_FORMAT);
    } else {
      print(line);
    }
  }

  /** Prints a fault. Its code becomes the exit code if it is the first one. */
  void fault(DumpLine line, ExitCode code) {
    faults++;
    if (firstFault == null) {
      firstFault = code;
    }
    print(line);
  }

  private void print(DumpLine line) {
    out.println(form == Form.JSON ? json(line) : text(line));
  }

  int faults() {
    return faults;
  }

  ExitCode exitCode() {
    return firstFault == null ? ExitCode.CLEAN : firstFault;
  }

  private static String text(DumpLine line) {
    boolean bad = line.kind().equals(DumpLine.DAMAGE) || line.kind().equals(DumpLine.NEWER);
    StringBuilder text = new StringBuilder();
    text.append(line.file()).append(':').append(line.offset()).append(' ');
    text.append(bad ? line.kind().toUpperCase(Locale.ROOT) : line.kind());
    for (DumpLine.Field field : line.fields()) {
      String value = String.valueOf(field.value());
      text.append(' ');
      if (field.name().equals("what") || field.name().equals("says")) {
        text.append(EntryDescription.printable(value));
      } else {
        text.append(field.name()).append('=').append(EntryDescription.printable(value));
      }
    }
    return text.toString();
  }

  private static String json(DumpLine line) {
    JsonObject json = new JsonObject();
    json.addProperty("file", line.file());
    json.addProperty("offset", line.offset());
    json.addProperty("type", line.kind());
    line.fields().forEach(field -> json.add(field.name(), value(field.value())));
    return json.toString();
  }

  private static JsonPrimitive value(Object value) {
    if (value instanceof Number number) {
      return new JsonPrimitive(number);
    }
    return value instanceof Boolean flag
        ? new JsonPrimitive(flag)
        : new JsonPrimitive(value.toString());
  }
}
