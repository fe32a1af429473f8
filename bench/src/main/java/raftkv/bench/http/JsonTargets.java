package raftkv.bench.http;

import java.io.IOException;
import java.util.Set;
import raftkv.bench.target.Target;
import raftkv.bench.target.TargetFactory;

/** The targets of this package by name. */
public final class JsonTargets implements TargetFactory {
  /** For the service loader. */
  public JsonTargets() {}

  @Override
  public Set<String> names() {
    return Set.of("etcd-json");
  }

  @Override
  public Target connect(String name, Place place) throws IOException, InterruptedException {
    return JsonTarget.toLeader(place.endpoints());
  }
}
