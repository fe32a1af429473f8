package raftkv.e2e.clients;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.options.WatchOption;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The changes that a watch has reported, in its order. */
interface SeenChanges extends AutoCloseable {
  /** A change of a key. */
  record Change(long revision, String key, String value) {
    /** The part of the value that no other write has. */
    String tag() {
      return value.substring(value.lastIndexOf(' ') + 1);
    }
  }

  List<Change> changes();

  @Override
  void close();

  /** A watch of jetcd, which resumes by itself when its node dies. */
  final class ByJetcd implements SeenChanges {
    private final List<Change> seen = new ArrayList<>();
    private final Client client;
    private final Watch.Watcher watcher;

    ByJetcd(List<String> endpoints, long from) {
      this(JetcdClient.connect(endpoints), from);
    }

    /** Takes over the client. */
    ByJetcd(Client client, long from) {
      this.client = client;
      WatchOption option = WatchOption.builder().isPrefix(true).withRevision(from).build();
      watcher =
          client
              .getWatchClient()
              .watch(
                  JetcdClient.bytes(RunClient.PREFIX),
                  option,
                  response -> response.getEvents().forEach(this::add));
    }

    private synchronized void add(io.etcd.jetcd.watch.WatchEvent event) {
      var entry = event.getKeyValue();
      seen.add(
          new Change(
              entry.getModRevision(),
              entry.getKey().toString(UTF_8),
              entry.getValue().toString(UTF_8)));
    }

    @Override
    public synchronized List<Change> changes() {
      return List.copyOf(seen);
    }

    @Override
    public void close() {
      watcher.close();
      client.close();
    }
  }

  /** A watch of etcdctl. */
  final class ByEtcdctl implements SeenChanges {
    private static final Pattern EVENT =
        Pattern.compile(
            "\"key\":\"([^\"]+)\",[^}]*\"mod_revision\":(\\d+),[^}]*\"value\":\"([^\"]*)\"");

    private final Etcdctl.Running command;

    ByEtcdctl(Etcdctl etcdctl, long from) {
      command = etcdctl.start("watch", RunClient.PREFIX, "--prefix", "--rev=" + from, "-w", "json");
    }

    @Override
    public List<Change> changes() {
      List<Change> changes = new ArrayList<>();
      Matcher event = EVENT.matcher(command.said());
      while (event.find()) {
        changes.add(
            new Change(
                Long.parseLong(event.group(2)),
                EtcdctlClient.decoded(event.group(1)),
                EtcdctlClient.decoded(event.group(3))));
      }
      return changes;
    }

    @Override
    public void close() {
      command.terminate();
      command.result();
    }
  }
}
