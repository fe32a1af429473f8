package raftkv.simulation.planted;

import java.io.File;
import java.io.IOException;
import java.io.StringWriter;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.StandardLocation;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;
import raftkv.simulation.Scenario;

/**
 * The product compiled with one planted bug. The changed files are compiled into their own
 * directory. A class loader prefers those classes and loads the product's other classes from the
 * class path.
 */
final class BuggyProduct implements AutoCloseable {
  private static final JavaCompiler COMPILER = ToolProvider.getSystemJavaCompiler();

  /** Shared, because indexing the class path takes longer than compiling a bug. */
  private static final StandardJavaFileManager FILES =
      COMPILER.getStandardFileManager(null, null, null);

  private final URLClassLoader loader;
  private final Method trial;

  private BuggyProduct(URLClassLoader loader, Method trial) {
    this.loader = loader;
    this.trial = trial;
  }

  /** Compiles the bug, and loads the product with it. */
  static BuggyProduct of(Bug bug, Path root, Path target) throws IOException {
    return load(compile(bug, root, target));
  }

  /**
   * Applies the bug to the sources below {@code root}, and compiles the changed files in the empty
   * directory {@code target}. Returns the directory of their classes.
   */
  static Path compile(Bug bug, Path root, Path target) throws IOException {
    List<File> changed = new ArrayList<>();
    for (Map.Entry<Path, String> source : sources(bug, root).entrySet()) {
      Path file = target.resolve("src").resolve(source.getKey());
      Files.createDirectories(file.getParent());
      Files.writeString(file, source.getValue());
      changed.add(file.toFile());
    }
    Path classes = Files.createDirectories(target.resolve("classes"));
    runCompiler(bug, changed, classes);
    return classes;
  }

  /** The changed sources, by their path below the root. */
  static Map<Path, String> sources(Bug bug, Path root) throws IOException {
    Map<Path, String> sources = new LinkedHashMap<>();
    for (Bug.Change change : bug.changes()) {
      String source = sources.get(change.file());
      if (source == null) {
        source = Files.readString(root.resolve(change.file()));
      }
      sources.put(change.file(), change.applyTo(source, bug.name()));
    }
    return sources;
  }

  private static synchronized void runCompiler(Bug bug, List<File> sources, Path classes)
      throws IOException {
    FILES.setLocationFromPaths(StandardLocation.CLASS_OUTPUT, List.of(classes));
    StringWriter output = new StringWriter();
    List<String> options = List.of("-nowarn", "-proc:none");
    var units = FILES.getJavaFileObjectsFromFiles(sources);
    if (!COMPILER.getTask(output, FILES, null, options, null, units).call()) {
      throw new IllegalArgumentException(bug.name() + " does not compile: " + output);
    }
  }

  /** Returns a loader of the product that prefers the classes in these directories. */
  static URLClassLoader loaderOf(List<Path> directories) throws IOException {
    List<URL> places = new ArrayList<>();
    for (Path directory : directories) {
      places.add(directory.toUri().toURL());
    }
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      places.add(new File(entry).toURI().toURL());
    }
    return new ProductLoader(places.toArray(new URL[0]));
  }

  private static BuggyProduct load(Path classes) throws IOException {
    URLClassLoader loader = loaderOf(List.of(classes));
    try {
      return new BuggyProduct(
          loader,
          loader
              .loadClass(SeedRun.class.getName())
              .getMethod("run", boolean.class, boolean.class, boolean.class, long.class));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("could not load the changed product", e);
    }
  }

  /** Loads the product's classes again, and takes all other classes from the parent loader. */
  private static final class ProductLoader extends URLClassLoader {
    private static final String PRODUCT = "raftkv.";

    ProductLoader(URL[] places) {
      super(places, BuggyProduct.class.getClassLoader());
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      if (!name.startsWith(PRODUCT)) {
        return super.loadClass(name, resolve);
      }
      synchronized (getClassLoadingLock(name)) {
        Class<?> loaded = findLoadedClass(name);
        return loaded == null ? findClass(name) : loaded;
      }
    }
  }

  /** Runs a seed. Returns the failure that the checkers found, or null. Thread-safe. */
  @Nullable String run(Scenario scenario, long seed) {
    try {
      return (String)
          trial.invoke(
              null,
              scenario.changesMembers(),
              scenario.hasUsers(),
              scenario.drillsRecovery(),
              seed);
    } catch (InvocationTargetException e) {
      Throwable cause = e.getCause();
      if (isFaultOfTheRun(cause)) {
        throw new IllegalStateException("cannot run seed " + seed + ": " + cause, e);
      }
      return "exception: " + cause;
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Whether the failure shows nothing about the bug. */
  static boolean isFaultOfTheRun(@Nullable Throwable failure) {
    return failure instanceof VirtualMachineError || failure instanceof LinkageError;
  }

  @Override
  public void close() throws IOException {
    loader.close();
  }
}
