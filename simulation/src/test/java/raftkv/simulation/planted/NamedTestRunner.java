package raftkv.simulation.planted;

import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import java.io.File;
import java.io.IOException;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.platform.engine.discovery.MethodSelector;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs the test that a rare bug names, on its own copy of the product. */
final class NamedTestRunner implements AutoCloseable {
  private static final List<Path> TEST_CLASSES =
      Stream.of("raft", "kv-node", "simulation")
          .map(module -> Path.of("..", module, "target/test-classes"))
          .toList();

  private final URLClassLoader loader;

  /** The classes in these directories replace those of the product. */
  NamedTestRunner(Path... replacements) throws IOException {
    List<Path> directories = new ArrayList<>(List.of(replacements));
    directories.addAll(TEST_CLASSES);
    loader = BuggyProduct.loaderOf(directories);
  }

  /** Finds the methods that {@code Class#method} names. */
  List<MethodSelector> find(String test) throws IOException, ClassNotFoundException {
    String[] names = test.split("#", 2);
    List<MethodSelector> methods = new ArrayList<>();
    for (Path directory : TEST_CLASSES) {
      try (Stream<Path> files = Files.walk(directory)) {
        for (Path file : files.filter(each -> each.endsWith(names[0] + ".class")).toList()) {
          Path name = directory.relativize(file.resolveSibling(names[0]));
          Class<?> type = loader.loadClass(name.toString().replace(File.separatorChar, '.'));
          Stream.of(type.getDeclaredMethods())
              .filter(method -> test.endsWith("#" + method.getName()))
              .forEach(method -> methods.add(selectMethod(type, method)));
        }
      }
    }
    return methods;
  }

  TestExecutionSummary run(String test) throws IOException, ClassNotFoundException {
    var request = LauncherDiscoveryRequestBuilder.request().selectors(find(test)).build();
    var listener = new SummaryGeneratingListener();
    LauncherFactory.create().execute(request, listener);
    return listener.getSummary();
  }

  @Override
  public void close() throws IOException {
    loader.close();
  }
}
