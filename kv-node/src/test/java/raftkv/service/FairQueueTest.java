package raftkv.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import raftkv.identity.Client;

class FairQueueTest {
  private record Item(int client, int number, long cost) {}

  private final FairQueue<Item> queue = new FairQueue<>(Item::cost);
  private int added;

  private void add(int client, int count, long cost) {
    for (int i = 0; i < count; i++) {
      queue.add(new Client("host", client), new Item(client, added++, cost));
    }
  }

  private List<Integer> nextClients(int count) {
    return Stream.generate(queue::remove).limit(count).map(Item::client).toList();
  }

  @Test
  void aCheapItemDoesNotWaitForAThousandConnectionsWithExpensiveOnes() {
    for (int client = 1; client <= 1_000; client++) {
      add(client, 1, 10_000);
    }

    while (!queue.isEmpty()) {
      add(0, 1, 40);
      assertThat(nextClients(2)).contains(0);
    }
  }

  @Test
  void clientsGetEqualSharesOfTheCost() {
    add(1, 1_000, 10);
    add(2, 1_000, 1_000);

    assertThat(nextClients(505)).filteredOn(client -> client == 2).hasSize(5);
  }

  @Test
  void clientsWithSimilarCostsTakeTurns() {
    add(1, 3, 100);
    add(2, 3, 110);

    assertThat(nextClients(6)).containsExactly(1, 2, 1, 2, 1, 2);
  }

  @Test
  void aClientSavesNothingUpWhileItIsIdle() {
    add(1, 1, 1_000);
    add(2, 10_000, 10);
    nextClients(5_000);

    add(1, 10, 1_000);

    assertThat(nextClients(100)).containsOnlyOnce(1);
  }

  @Test
  void theItemsOfAClientKeepTheirOrder() {
    Random random = new Random(1);
    for (int i = 0; i < 1_000; i++) {
      add(random.nextInt(5), 1, (1 << random.nextInt(20)) - 1);
    }

    List<Item> items = Stream.generate(queue::remove).limit(1_000).toList();

    assertThat(queue.isEmpty()).isTrue();
    for (int client = 0; client < 5; client++) {
      assertThat(items).filteredOn("client", client).extracting(Item::number).isSorted();
    }
  }
}
