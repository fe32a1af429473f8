package raftkv.api.json;

import java.util.Map;
import java.util.Optional;

/** The paths of the gateway, for tests of a running node. */
public final class RouteTable {
  private static final Map<String, Routes.Route> ROUTES = Routes.all();

  private RouteTable() {}

  /** One of the paths that lead to a method, if it has any. */
  public static Optional<String> pathOf(String method) {
    return ROUTES.keySet().stream()
        .filter(path -> ROUTES.get(path).method().equals(method))
        .min(String::compareTo);
  }
}
