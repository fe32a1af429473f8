package raftkv.bucket;

import java.util.Arrays;
import java.util.stream.Collectors;

/**
 * An object, or a prefix that is used like a directory.
 *
 * @param key without a slash at either end; empty for the whole bucket
 */
public record BucketUrl(String bucket, String key) {
  private static final String SCHEME = "s3://";

  /** Whether an argument is meant as a URL, and not as a path. */
  public static boolean isUrl(String text) {
    return text.startsWith(SCHEME);
  }

  /**
   * Takes the key literally.
   *
   * @throws IllegalArgumentException without the text, which may contain a password
   */
  public static BucketUrl parse(String text) {
    String[] parts = text.substring(isUrl(text) ? SCHEME.length() : 0).split("/", -1);
    if (!isUrl(text) || !parts[0].matches("[\\w.-]+") || text.matches(".*:.*:.*@.*")) {
      throw new IllegalArgumentException(
          "expected s3://BUCKET/PREFIX, with the credentials in AWS_ACCESS_KEY_ID and"
              + " AWS_SECRET_ACCESS_KEY, and a custom server in AWS_ENDPOINT_URL");
    }
    if (Arrays.stream(parts).anyMatch(part -> part.equals(".") || part.equals(".."))) {
      throw new IllegalArgumentException("an s3:// URL cannot contain '.' or '..' as a name");
    }
    String key =
        Arrays.stream(parts).skip(1).filter(p -> !p.isEmpty()).collect(Collectors.joining("/"));
    return new BucketUrl(parts[0], key);
  }

  public BucketUrl child(Object name) {
    return new BucketUrl(bucket, keyPrefix() + name);
  }

  /** A bucket is its own parent. */
  public BucketUrl parent() {
    return new BucketUrl(bucket, key.substring(0, Math.max(0, key.lastIndexOf('/'))));
  }

  /** The last part of the key. */
  public String name() {
    return key.substring(key.lastIndexOf('/') + 1);
  }

  /** What the keys of all children begin with. */
  public String keyPrefix() {
    return key.isEmpty() ? "" : key + "/";
  }

  @Override
  public String toString() {
    return SCHEME + bucket + (key.isEmpty() ? "" : "/" + key);
  }
}
