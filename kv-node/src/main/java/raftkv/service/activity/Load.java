package raftkv.service.activity;

/** The sums of some requests. */
public final class Load {
  private long requests;
  private long cost;
  private long keys;
  private long requestBytes;
  private long responseBytes;

  /** Adds a request that stands for {@code weight} requests like it. */
  void add(Measurement request, long weight) {
    requests += weight;
    cost += weight * request.cost;
    keys += weight * request.keys;
    requestBytes += weight * request.requestBytes;
    responseBytes += weight * request.responseBytes;
  }

  void add(Load other) {
    requests += other.requests;
    cost += other.cost;
    keys += other.keys;
    requestBytes += other.requestBytes;
    responseBytes += other.responseBytes;
  }

  public long requests() {
    return requests;
  }

  /** In the units of {@link Cost}. */
  public long cost() {
    return cost;
  }

  public long keys() {
    return keys;
  }

  public long requestBytes() {
    return requestBytes;
  }

  public long responseBytes() {
    return responseBytes;
  }
}
