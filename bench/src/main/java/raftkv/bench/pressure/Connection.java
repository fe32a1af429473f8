package raftkv.bench.pressure;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** One HTTP/2 connection to one node, with the operations that both APIs offer. Thread-safe. */
public interface Connection extends AutoCloseable {
  /** As a lease: none. */
  long NO_LEASE = 0;

  /** As the start revision of a watch: the next change. */
  long NOW = 0;

  /** A put within a transaction. */
  record Put(String key, ByteString value, long lease) {}

  /** Stores a value and returns its revision. */
  CompletableFuture<Long> put(String key, ByteString value);

  /** Reads a value; empty if the key does not exist. */
  CompletableFuture<ByteString> get(String key);

  /** Runs the puts and then the range reads in one transaction, and returns its revision. */
  CompletableFuture<Long> transact(List<Put> puts, List<KeyRange> reads);

  /** Reads a range in as few responses as the API allows, and returns the number of entries. */
  CompletableFuture<Integer> list(KeyRange range);

  /** Deletes a range and returns the number of deleted keys. */
  CompletableFuture<Long> delete(KeyRange range);

  /** Grants a lease and returns its id. */
  CompletableFuture<Long> grant(Duration ttl);

  /** Renews a lease. Fails if it has expired. */
  CompletableFuture<?> keepAlive(long lease);

  /** Revokes a lease. */
  CompletableFuture<?> revoke(long lease);

  /** Starts a watch for each range: on one stream in etcd's API, on a stream each in kv.v1. */
  Watchers watch(List<KeyRange> ranges, long startRevision);

  /**
   * Requests a range and never reads the response.
   *
   * @return completes when the node starts to respond
   */
  CompletableFuture<?> listWithoutReading(KeyRange range);

  /**
   * Starts a watch and never reads its events.
   *
   * @return completes when the node starts to respond
   */
  CompletableFuture<?> watchWithoutReading(KeyRange range);

  /** Closes the connection, which cancels all its calls. */
  @Override
  void close();
}
