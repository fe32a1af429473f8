package raftkv.cli.status;

import static java.util.stream.Collectors.joining;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.Locale;
import raftkv.address.NodeAddress;
import raftkv.cli.activity.ClientRows.Row;
import raftkv.cli.common.output.Escapes;
import raftkv.cli.common.output.Json;
import raftkv.client.Keys;
import raftkv.proto.kv.v1.ClientRow;
import raftkv.proto.kv.v1.WatchedKeys;
import raftkv.units.Ages;

/** The columns of {@code kv-cli clients}, as text and as JSON. */
enum ClientColumn {
  NODE,
  CLIENT,
  AGENT,
  STATE,
  AGE,
  IDLE,
  CONNECTIONS,
  WATCHES,
  LOCK_WAITS,
  RENEWALS,
  REFUSALS,
  LAST_REFUSAL,
  KEYS;

  String text(Row row) {
    ClientRow it = row.facts();
    return switch (this) {
      case NODE -> Integer.toString(row.node());
      case CLIENT ->
          (it.getUser().isEmpty() ? "" : Escapes.ofKey(it.getUser()) + "@") + address(it);
      case AGENT -> it.getAgent();
      case STATE -> it.getState();
      case AGE -> age(it.getAgeNanos());
      case IDLE -> age(it.getIdleNanos());
      case CONNECTIONS -> Integer.toString(it.getConnections());
      case WATCHES -> Integer.toString(it.getWatches());
      case LOCK_WAITS -> Integer.toString(it.getLockWaits());
      case RENEWALS -> Long.toString(it.getRenewals());
      case REFUSALS -> Long.toString(it.getRefusals());
      case LAST_REFUSAL ->
          it.getRefusals() == 0
              ? ""
              : it.getLastRefusal() + ", " + age(it.getLastRefusalAgeNanos()) + " ago";
      case KEYS -> it.getKeysList().stream().map(ClientColumn::text).collect(joining(" "));
    };
  }

  Json addTo(Json json, Row row) {
    ClientRow it = row.facts();
    return switch (this) {
      case CLIENT -> json.with("user", it.getUser()).with("address", address(it));
      case AGENT, STATE -> json.with(field(), text(row));
      case AGE -> json.with("age_ms", it.getAgeNanos() / 1_000_000);
      case IDLE -> json.with("idle_ms", it.getIdleNanos() / 1_000_000);
      case NODE, CONNECTIONS, WATCHES, LOCK_WAITS, RENEWALS, REFUSALS ->
          json.with(field(), Long.parseLong(text(row)));
      case LAST_REFUSAL ->
          it.getRefusals() == 0
              ? json
              : json.with(field(), it.getLastRefusal())
                  .with("last_refusal_age_ms", it.getLastRefusalAgeNanos() / 1_000_000);
      case KEYS -> json.with(field(), it.getKeysList().stream().map(ClientColumn::json).toList());
    };
  }

  private String field() {
    return name().toLowerCase(Locale.ROOT);
  }

  static String age(long nanos) {
    return Ages.format(Duration.ofNanos(nanos));
  }

  private static String address(ClientRow it) {
    return it.getPort() == 0
        ? it.getHost()
        : new NodeAddress(it.getHost(), it.getPort()).toString();
  }

  private static String text(WatchedKeys keys) {
    String cut = keys.getCut() ? "…" : "";
    String from = Escapes.ofKey(key(keys.getFrom()));
    return switch (keys.getKind()) {
      case "key" -> from + cut;
      case "prefix" -> from + cut + "*";
      default -> "[" + from + "," + Escapes.ofKey(key(keys.getTo())) + cut + ")";
    };
  }

  private static Json json(WatchedKeys keys) {
    boolean isRange = keys.getKind().equals("range");
    Json json = new Json().withKey(isRange ? "from" : keys.getKind(), key(keys.getFrom()));
    return (isRange ? json.withKey("to", key(keys.getTo())) : json).with("cut", keys.getCut());
  }

  private static String key(ByteString bytes) {
    return Keys.of(bytes.toByteArray());
  }
}
