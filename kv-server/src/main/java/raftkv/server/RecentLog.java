package raftkv.server;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import org.apache.logging.log4j.core.Layout;
import org.apache.logging.log4j.core.LogEvent;
import org.apache.logging.log4j.core.appender.AbstractAppender;
import org.apache.logging.log4j.core.config.Property;

/** Keeps the end of the log in memory, for {@code kv-cli diagnose} on a node without a log file. */
final class RecentLog extends AbstractAppender {
  static final String NAME = "recent";

  /** The oldest messages are dropped beyond this size. */
  static final int MAX_BYTES = 1 << 20;

  // Guarded by this.
  private final ArrayDeque<byte[]> messages = new ArrayDeque<>();
  private int bytes;

  /** Creates an empty log, whose layout must write UTF-8. */
  RecentLog(Layout<String> layout) {
    super(NAME, null, layout, true, Property.EMPTY_ARRAY);
  }

  @Override
  public synchronized void append(LogEvent event) {
    byte[] message = getLayout().toByteArray(event);
    if (message.length > MAX_BYTES) {
      return;
    }
    messages.addLast(message);
    bytes += message.length;
    while (bytes > MAX_BYTES) {
      bytes -= messages.removeFirst().length;
    }
  }

  synchronized String text() {
    StringBuilder text = new StringBuilder(bytes);
    messages.forEach(message -> text.append(new String(message, StandardCharsets.UTF_8)));
    return text.toString();
  }
}
