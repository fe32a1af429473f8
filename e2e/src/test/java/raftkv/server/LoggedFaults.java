package raftkv.server;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.LogEvent;
import org.apache.logging.log4j.core.LoggerContext;
import org.apache.logging.log4j.core.appender.AbstractAppender;
import org.apache.logging.log4j.core.config.LoggerConfig;
import org.apache.logging.log4j.core.config.Property;

/** Collects errors and stack traces that a server in this process logs. */
final class LoggedFaults implements AutoCloseable {
  final List<String> lines = new CopyOnWriteArrayList<>();

  private final LoggerContext context = LoggerContext.getContext(false);
  private final LoggerConfig config = new LoggerConfig("raftkv", Level.WARN, false);
  private final Logger grpc = Logger.getLogger("io.grpc");
  private final Ear ear = new Ear();
  private final GrpcEar grpcEar = new GrpcEar();

  LoggedFaults() {
    ear.start();
    config.addAppender(ear, Level.WARN, null);
    context.getConfiguration().addLogger(config.getName(), config);
    context.updateLoggers();
    grpc.addHandler(grpcEar);
    grpc.setUseParentHandlers(false);
  }

  @Override
  public void close() {
    grpc.removeHandler(grpcEar);
    grpc.setUseParentHandlers(true);
    context.getConfiguration().removeLogger(config.getName());
    context.updateLoggers();
  }

  private final class Ear extends AbstractAppender {
    Ear() {
      super("faults", null, null, true, Property.EMPTY_ARRAY);
    }

    @Override
    public void append(LogEvent event) {
      Throwable thrown = event.getThrown();
      if (thrown != null || event.getLevel().isMoreSpecificThan(Level.ERROR)) {
        lines.add(event.getMessage().getFormattedMessage() + trace(thrown));
      }
    }
  }

  private static String trace(@org.jspecify.annotations.Nullable Throwable thrown) {
    StringBuilder text = new StringBuilder();
    for (Throwable each = thrown; each != null; each = each.getCause()) {
      text.append('\n').append(each);
      for (int i = 0; i < Math.min(12, each.getStackTrace().length); i++) {
        text.append("\n  at ").append(each.getStackTrace()[i]);
      }
    }
    return text.toString();
  }

  /** A server logs only errors of gRPC. */
  private final class GrpcEar extends Handler {
    @Override
    public void publish(LogRecord line) {
      if (line.getLevel().intValue() >= java.util.logging.Level.SEVERE.intValue()) {
        lines.add(line.getLoggerName() + ": " + line.getMessage() + trace(line.getThrown()));
      }
    }

    @Override
    public void flush() {
      // Nothing is buffered.
    }

    @Override
    public void close() {
      // Nothing is open.
    }
  }
}
