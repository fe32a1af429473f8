package raftkv.e2e.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.clients.JetcdClient.bytes;
import static raftkv.e2e.cluster.Waiting.eventually;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchResponse;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import raftkv.client.TlsConfig;
import raftkv.e2e.cluster.NodeProcess;

/** The watches of one real etcd client, and what becomes of them. */
abstract class EtcdWatchers implements AutoCloseable {
  /** What to watch. By default, all keys that begin with "k", from now. */
  static final class Spec {
    final List<String> endpoints = new ArrayList<>();
    String end = "l";

    /** Lengthens the range's end, which takes heap on the node. */
    int endPadding;

    long from;
    boolean requiresLeader;
    boolean withPrevious;

    /** Of the user "app". */
    String password = "";

    @Nullable TlsConfig tls;

    Spec(NodeProcess... nodes) {
      List.of(nodes).forEach(node -> endpoints.add(node.endpoint()));
    }
  }

  final Spec spec;
  final Set<Integer> created = ConcurrentHashMap.newKeySet();

  /** Why each watch has ended for good. */
  final Map<Integer, String> ended = new ConcurrentHashMap<>();

  /** How often a stream has ended with each error. */
  private final Map<String, AtomicInteger> breaks = new ConcurrentHashMap<>();

  private final Map<String, Set<Integer>> watchesByValue = new ConcurrentHashMap<>();
  private int count;

  private EtcdWatchers(Spec spec) {
    this.spec = spec;
  }

  /** Go's client has all watches on one stream. */
  static EtcdWatchers go(Spec spec) {
    return new Go(spec);
  }

  /** jetcd has a stream for each watch. */
  static EtcdWatchers jetcd(Spec spec) {
    return new Jetcd(spec);
  }

  abstract void open(int first, int watches);

  @Override
  public abstract void close();

  /** Returns before the watches are created. */
  final EtcdWatchers add(int watches) {
    open(count, watches);
    count += watches;
    return this;
  }

  final void awaitCreated() {
    eventually(this + " created").until(created::size, size -> size == count);
  }

  final int breaks(String text) {
    return breaks.entrySet().stream()
        .filter(entry -> entry.getKey().contains(text))
        .mapToInt(entry -> entry.getValue().get())
        .sum();
  }

  /** Waits until a stream has ended with that error. */
  final void awaitBreak(String text) {
    eventually(this + " sees " + text)
        .untilAsserted(() -> assertThat(breaks.keySet()).anyMatch(it -> it.contains(text)));
  }

  /** Waits until all watches have delivered the value. */
  final void awaitValue(String value) {
    awaitValue(value, count);
  }

  /** The same for this many watches. All others must have ended. */
  final void awaitValue(String value, int watches) {
    eventually(this + " delivers " + value)
        .failFast(() -> assertThat(ended).hasSizeLessThanOrEqualTo(count - watches))
        .untilAsserted(() -> assertThat(watchesByValue.get(value)).hasSize(watches));
    assertThat(ended).hasSize(count - watches);
  }

  /** Waits until all watches have ended for good, with that error. */
  final void awaitEnd(String text) {
    awaitEnd(text, count);
  }

  final void awaitEnd(String text, int watches) {
    eventually(this + " ends").untilAsserted(() -> assertThat(ended).hasSize(watches));
    assertThat(ended.values()).as(toString()).allMatch(why -> why.contains(text));
  }

  final void onEvent(int watch, String value) {
    watchesByValue.computeIfAbsent(value, _ -> ConcurrentHashMap.newKeySet()).add(watch);
  }

  final void onBreak(String why) {
    breaks.computeIfAbsent(why, _ -> new AtomicInteger()).incrementAndGet();
  }

  @Override
  public final String toString() {
    return getClass().getSimpleName() + " with " + count + " watches";
  }

  /** Runs {@code bench/cloud/watches.go}. */
  private static final class Go extends EtcdWatchers {
    private static final String COMMAND =
        """
        watch {"Name":"go","Endpoints":"%s","Password":"%s","Key":"k","End":"%s","EndPadding":%s,\
        "First":%s,"Count":%s,"From":%s,"RequiresLeader":%s,"WithPrevious":%s}
        """;

    private final Process process;

    Go(Spec spec) {
      super(spec);
      List<String> command = new ArrayList<>(List.of(EtcdPrograms.goClient().toString()));
      if (spec.tls != null) {
        Path certificates = spec.tls.authority().getParent();
        command.add(String.valueOf(certificates));
      }
      try {
        process = new ProcessBuilder(command).redirectErrorStream(true).start();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      Thread.ofPlatform().daemon().start(() -> process.inputReader().lines().forEach(this::onLine));
    }

    private void onLine(String line) {
      if (line.equals("done")) {
        return;
      }
      String[] words = (line + " ").split(" ", 5);
      switch (words[2]) {
        case "created" -> created.add(Integer.valueOf(words[3]));
        case "event" -> onEvent(Integer.parseInt(words[3]), words[4].strip());
        case "ended" -> ended.put(Integer.valueOf(words[3]), words[4]);
        default -> onBreak(words[3] + " " + words[4]);
      }
    }

    @Override
    void open(int first, int watches) {
      String endpoints = String.join(",", spec.endpoints);
      new PrintStream(process.getOutputStream(), true, UTF_8)
          .printf(
              COMMAND,
              endpoints,
              spec.password,
              spec.end,
              spec.endPadding,
              first,
              watches,
              spec.from,
              spec.requiresLeader,
              spec.withPrevious);
    }

    @Override
    public void close() {
      // Unlike Process.destroy, this leaves the output open for its reader.
      process.toHandle().destroy();
    }
  }

  private static final class Jetcd extends EtcdWatchers {
    /** What jetcd makes of a response with both {@code created} and {@code canceled}. */
    private static final String REFUSED = "failed to create watch id";

    private final Client client;

    Jetcd(Spec spec) {
      super(spec);
      var builder = JetcdClient.builder(spec.endpoints, spec.tls);
      if (!spec.password.isEmpty()) {
        builder.user(bytes("app")).password(bytes(spec.password));
      }
      client = builder.build();
    }

    @Override
    void open(int first, int watches) {
      WatchOption option =
          WatchOption.builder()
              .withRange(bytes(spec.end + "z".repeat(spec.endPadding)))
              .withRevision(spec.from)
              .withRequireLeader(spec.requiresLeader)
              .withPrevKV(spec.withPrevious)
              .withCreateNotify(true)
              .build();
      for (int number = first; number < first + watches; number++) {
        client.getWatchClient().watch(bytes("k"), option, new Listener(number));
      }
    }

    @Override
    public void close() {
      client.close();
    }

    private final class Listener implements Watch.Listener {
      private final int number;
      private volatile String lastError = "";

      Listener(int number) {
        this.number = number;
      }

      @Override
      public void onNext(WatchResponse response) {
        created.add(number);
        response.getEvents().stream()
            .map(event -> event.getKeyValue().getValue())
            .forEach(value ->
                onEvent(number, value.substring(0, Math.min(20, value.size())).toString(UTF_8)));
      }

      @Override
      public void onError(Throwable error) {
        lastError = String.valueOf(error.getMessage());
        onBreak(lastError);
        // It neither retries nor closes such a watch.
        if (lastError.contains(REFUSED)) {
          onCompleted();
        }
      }

      @Override
      public void onCompleted() {
        ended.put(number, lastError);
      }
    }
  }
}
