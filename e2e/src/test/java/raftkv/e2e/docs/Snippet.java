package raftkv.e2e.docs;

import java.io.IOException;
import java.io.StringWriter;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.WatchEvent;

/**
 * Surrounds a Java example with the variables and methods that the manual leaves to the reader.
 * Each example is compiled into a subclass.
 */
public abstract class Snippet {
  /** Imports the packages that the manual names, and the JDK's. */
  private static final String SOURCE =
      """
      import java.security.*;
      import java.time.*;
      import java.util.*;
      import java.util.concurrent.*;
      import raftkv.client.*;
      import raftkv.client.session.*;
      import raftkv.proto.kv.v1.MembersResponse;

      public class Example extends raftkv.e2e.docs.Snippet {
        @Override
        public void run() throws Exception {
          %s
        }
      }
      """;

  protected KvClient client;
  protected ClientConfig config;
  protected String password;

  Runnable onServe;
  LongPredicate onClean;
  Consumer<List<KvEntry>> onLoad;
  Consumer<WatchEvent> onApply;

  /** For the subclasses. */
  protected Snippet() {}

  /** Runs the example's statements. */
  public abstract void run() throws Exception;

  protected final boolean cleanSomething(long token) {
    return onClean.test(token);
  }

  protected final void serve() {
    onServe.run();
  }

  protected final void load(List<KvEntry> entries) {
    onLoad.accept(entries);
  }

  protected final void apply(WatchEvent event) {
    onApply.accept(event);
  }

  /** Compiles statements in a new subdirectory. */
  static Snippet compile(String statements, Path parent)
      throws IOException, ReflectiveOperationException {
    Path classes = compile("Example", SOURCE.formatted(statements), parent);
    URL[] path = {classes.toUri().toURL()};
    // The class has no nested ones, so it needs its loader only once.
    try (URLClassLoader loader = new URLClassLoader(path, Snippet.class.getClassLoader())) {
      return loader.loadClass("Example").asSubclass(Snippet.class).getConstructor().newInstance();
    }
  }

  /** Compiles a whole class in a new subdirectory, and returns that. */
  static Path compile(String name, String source, Path parent) throws IOException {
    Path classes = Files.createTempDirectory(parent, "java");
    Path file = Files.writeString(classes.resolve(name + ".java"), source);
    List<String> options = List.of("-proc:none", "-cp", System.getProperty("java.class.path"));
    JavaCompiler javac = ToolProvider.getSystemJavaCompiler();
    StringWriter errors = new StringWriter();
    try (StandardJavaFileManager files = javac.getStandardFileManager(null, null, null)) {
      if (!javac
          .getTask(errors, files, null, options, null, files.getJavaFileObjects(file))
          .call()) {
        throw new AssertionError(errors.toString());
      }
    }
    return classes;
  }
}
