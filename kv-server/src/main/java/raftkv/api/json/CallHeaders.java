package raftkv.api.json;

import io.grpc.Metadata;
import java.util.Base64;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import raftkv.net.http.Request;

/**
 * What the headers of an HTTP request mean for its call.
 *
 * @param timeoutNanos null if the call has no deadline
 */
record CallHeaders(Metadata metadata, @Nullable Long timeoutNanos) {

  private static final String METADATA_PREFIX = "grpc-metadata-";
  private static final Pattern TIMEOUT = Pattern.compile("([0-9]{1,8})([HMSmun])");

  static CallHeaders of(Request request) throws MalformedRequest {
    Metadata metadata = new Metadata();
    for (Map.Entry<String, String> header : request.headers()) {
      String name = header.getKey().toLowerCase(Locale.ROOT);
      if (name.equals("authorization") || name.equals("user-agent")) {
        put(metadata, name, header.getValue());
      } else if (name.startsWith(METADATA_PREFIX)) {
        put(metadata, name.substring(METADATA_PREFIX.length()), header.getValue());
      }
    }
    String timeout = request.header("Grpc-Timeout");
    return new CallHeaders(metadata, timeout == null ? null : nanos(timeout));
  }

  private static void put(Metadata metadata, String key, String value) throws MalformedRequest {
    try {
      if (key.endsWith(Metadata.BINARY_HEADER_SUFFIX)) {
        metadata.put(
            Metadata.Key.of(key, Metadata.BINARY_BYTE_MARSHALLER),
            Base64.getDecoder().decode(value));
      } else {
        metadata.put(Metadata.Key.of(key, Metadata.ASCII_STRING_MARSHALLER), value);
      }
    } catch (IllegalArgumentException invalid) {
      throw new MalformedRequest("invalid metadata '" + key + "'");
    }
  }

  private static long nanos(String timeout) throws MalformedRequest {
    Matcher parts = TIMEOUT.matcher(timeout);
    if (!parts.matches()) {
      throw new MalformedRequest(
          "invalid Grpc-Timeout '"
              + timeout
              + "': expected a number and a unit, such as 5S or 500m");
    }
    TimeUnit unit =
        switch (parts.group(2)) {
          case "H" -> TimeUnit.HOURS;
          case "M" -> TimeUnit.MINUTES;
          case "S" -> TimeUnit.SECONDS;
          case "m" -> TimeUnit.MILLISECONDS;
          case "u" -> TimeUnit.MICROSECONDS;
          default -> TimeUnit.NANOSECONDS;
        };
    return unit.toNanos(Long.parseLong(parts.group(1)));
  }
}
