package raftkv.e2e.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.election.CampaignResponse;
import io.etcd.jetcd.election.LeaderResponse;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.lock.LockResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.LeaseOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.CloseableClient;
import io.etcd.jetcd.watch.WatchEvent;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.client.KvClient;
import raftkv.e2e.cluster.NodeProcess;

/** Programs with jetcd, etcd's Java client, get the same answers from us as from a real etcd. */
@Tag("long")
class JetcdIT extends ClustersFixture {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private static final PutOption PREVIOUS = PutOption.builder().withPrevKV().build();

  /** A program that returns what it has seen. */
  private interface Program {
    List<String> run(Client client) throws Exception;
  }

  private static void seesTheSame(Program program) throws Exception {
    try (Client ours = client(clusters.ours().endpoints());
        Client etcd = client(clusters.etcd().endpoints())) {
      FutureTask<List<String>> onEtcd = new FutureTask<>(() -> program.run(etcd));
      new Thread(onEtcd, "program-on-etcd").start();
      assertThat(program.run(ours)).isEqualTo(onEtcd.get()).isNotEmpty();
    }
  }

  private static Client client(List<String> endpoints) {
    String[] urls = endpoints.stream().map(each -> "http://" + each).toArray(String[]::new);
    return Client.builder().endpoints(urls).build();
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  private static <T> T get(CompletableFuture<T> answer) throws Exception {
    return answer.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
  }

  private static String text(KeyValue entry) {
    return entry.getKey().toString(UTF_8)
        + "="
        + entry.getValue().toString(UTF_8)
        + " version "
        + entry.getVersion();
  }

  @Test
  void keys() throws Exception {
    seesTheSame(client -> {
      List<String> seen = new ArrayList<>();
      for (String key : List.of("java/b", "java/a", "java/b")) {
        var put = client.getKVClient().put(bytes(key), bytes("of " + key), PREVIOUS);
        seen.add("before: " + text(get(put).getPrevKv()));
      }
      GetOption newest =
          GetOption.builder()
              .isPrefix(true)
              .withSortField(GetOption.SortTarget.MOD)
              .withSortOrder(GetOption.SortOrder.DESCEND)
              .withLimit(1)
              .build();
      var found = get(client.getKVClient().get(bytes("java/"), newest));
      seen.add(found.getCount() + " " + found.isMore() + " " + text(found.getKvs().get(0)));
      DeleteOption all = DeleteOption.builder().isPrefix(true).withPrevKV(true).build();
      var deleted = get(client.getKVClient().delete(bytes("java/"), all));
      deleted.getPrevKvs().forEach(entry -> seen.add("deleted " + text(entry)));
      return seen;
    });
  }

  @Test
  void transactions() throws Exception {
    seesTheSame(client -> {
      List<String> seen = new ArrayList<>();
      ByteSequence key = bytes("txn/java");
      for (int i = 0; i < 2; i++) {
        TxnResponse done =
            get(
                client
                    .getKVClient()
                    .txn()
                    .If(new Cmp(key, Cmp.Op.EQUAL, CmpTarget.version(0)))
                    .Then(Op.put(key, bytes("1"), PutOption.DEFAULT))
                    .Else(
                        Op.get(key, GetOption.DEFAULT),
                        Op.txn(
                            new Cmp[] {new Cmp(key, Cmp.Op.EQUAL, CmpTarget.value(bytes("1")))},
                            new Op[] {Op.delete(key, DeleteOption.DEFAULT)},
                            new Op[0]))
                    .commit());
        seen.add(done.isSucceeded() + " " + done.getPutResponses().size());
        done.getGetResponses().forEach(read -> seen.add(text(read.getKvs().get(0))));
        done.getTxnResponses()
            .forEach(inner -> seen.add("" + inner.getDeleteResponses().get(0).getDeleted()));
      }
      return seen;
    });
  }

  @Test
  void leaseWithKeepAlive() throws Exception {
    seesTheSame(client -> {
      List<String> seen = new ArrayList<>();
      long lease = get(client.getLeaseClient().grant(8)).getID();
      ByteSequence key = bytes("leased");
      PutOption leased = PutOption.builder().withLeaseId(lease).build();
      get(client.getKVClient().put(key, bytes("1"), leased));
      List<Long> renewals = new CopyOnWriteArrayList<>();
      CloseableClient renewing =
          client
              .getLeaseClient()
              .keepAlive(lease, collect(renewal -> renewals.add(renewal.getTTL())));
      // More renewals than a lease lasts without them.
      await("renewals").atMost(PATIENCE).until(() -> renewals.size() > 4);
      seen.add("" + renewals.get(0));
      LeaseOption withKeys = LeaseOption.builder().withAttachedKeys().build();
      var time = get(client.getLeaseClient().timeToLive(lease, withKeys));
      seen.add(time.getGrantedTTL() + " " + time.getKeys().get(0).toString(UTF_8));
      renewing.close();
      await("the end of the key")
          .atMost(PATIENCE)
          .until(() -> get(client.getKVClient().get(key)).getKvs().isEmpty());
      seen.add("" + get(client.getLeaseClient().timeToLive(lease, withKeys)).getTTL());
      return seen;
    });
  }

  private static <T> StreamObserver<T> collect(java.util.function.Consumer<T> consumer) {
    return new StreamObserver<>() {
      @Override
      public void onNext(T value) {
        consumer.accept(value);
      }

      @Override
      public void onError(Throwable error) {}

      @Override
      public void onCompleted() {}
    };
  }

  @Test
  void lock() throws Exception {
    seesTheSame(client -> {
      long first = get(client.getLeaseClient().grant(60)).getID();
      long second = get(client.getLeaseClient().grant(60)).getID();
      LockResponse held = get(client.getLockClient().lock(bytes("lock"), first));
      CompletableFuture<LockResponse> next = client.getLockClient().lock(bytes("lock"), second);
      GetOption count = GetOption.builder().isPrefix(true).withCountOnly(true).build();
      await("the second waits")
          .atMost(PATIENCE)
          .until(() -> get(client.getKVClient().get(bytes("lock/"), count)).getCount() == 2);
      List<String> seen = new ArrayList<>();
      seen.add("second has it: " + next.isDone());
      seen.add("" + held.getKey().toString(UTF_8).equals("lock/" + Long.toHexString(first)));
      get(client.getLockClient().unlock(held.getKey()));
      seen.add("" + get(next).getKey().toString(UTF_8).startsWith("lock/"));
      get(client.getLeaseClient().revoke(second));
      return seen;
    });
  }

  @Test
  void election() throws Exception {
    seesTheSame(client -> {
      Election election = client.getElectionClient();
      List<String> leaders = new CopyOnWriteArrayList<>();
      long first = get(client.getLeaseClient().grant(60)).getID();
      long second = get(client.getLeaseClient().grant(60)).getID();
      CampaignResponse won = get(election.campaign(bytes("chief"), first, bytes("first")));
      election.observe(
          bytes("chief"),
          new Election.Listener() {
            @Override
            public void onNext(LeaderResponse leader) {
              leaders.add(leader.getKv().getValue().toString(UTF_8));
            }

            @Override
            public void onError(Throwable error) {}

            @Override
            public void onCompleted() {}
          });
      await("the first leader").atMost(PATIENCE).until(() -> leaders.size() == 1);
      get(election.proclaim(won.getLeader(), bytes("first again")));
      await("its new value").atMost(PATIENCE).until(() -> leaders.size() == 2);
      var next = election.campaign(bytes("chief"), second, bytes("second"));
      get(election.resign(won.getLeader()));
      get(next);
      await("the second leader").atMost(PATIENCE).until(() -> leaders.contains("second"));
      return List.copyOf(leaders);
    });
  }

  @Test
  void aWatchResumesAtAnotherNode() throws Exception {
    List<String> seen = new CopyOnWriteArrayList<>();
    List<String> expected = new ArrayList<>();
    try (KvClient writer = clusters.ours().connect(PATIENCE);
        Client client = client(clusters.ours().endpoints());
        Watch.Watcher watcher =
            client
                .getWatchClient()
                .watch(
                    bytes("resume/"),
                    WatchOption.builder().isPrefix(true).build(),
                    changes -> changes.getEvents().forEach(event -> seen.add(text(event))))) {
      assertThat(watcher.isClosed()).isFalse();
      await("the watch has begun")
          .atMost(PATIENCE)
          .until(() -> {
            writer.put("resume/begin", "");
            return !seen.isEmpty();
          });
      // One of them is the node to which the watch is connected.
      for (NodeProcess node : clusters.ours().nodes()) {
        node.kill();
        clusters.ours().awaitLeader();
        for (int i = 0; i < 10; i++) {
          String value = node.id() + "-" + i;
          writer.put("resume/a", value);
          expected.add("resume/a=" + value + " version " + (expected.size() + 1));
        }
        node.start();
        clusters.ours().awaitHealthy();
      }
      await("the last change").atMost(PATIENCE).until(() -> seen.contains(last(expected)));
      assertThat(seen).filteredOn(change -> change.startsWith("resume/a")).isEqualTo(expected);
    }
  }

  private static String last(List<String> all) {
    return all.getLast();
  }

  private static String text(WatchEvent event) {
    return text(event.getKeyValue());
  }
}
