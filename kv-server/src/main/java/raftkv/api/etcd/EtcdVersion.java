package raftkv.api.etcd;

/**
 * The version of etcd that a node reports. Clients refuse versions that they consider too old: Go's
 * {@code RejectOldCluster} accepts only the minor version before its own, and later ones.
 *
 * @param server three numbers, because Patroni accepts only digits and dots
 */
public record EtcdVersion(String server) {
  /** The newest version of etcd whose API is served. */
  public static final String DEFAULT = "3.7.0";

  /** Checks the form. */
  public EtcdVersion {
    if (!server.matches("[1-9][0-9]{0,3}([.](0|[1-9][0-9]{0,3})){2}")) {
      throw new IllegalArgumentException("use three numbers, such as " + DEFAULT);
    }
  }

  /** The version of the cluster and of its storage, whose last number is always 0. */
  public String cluster() {
    return server.substring(0, server.lastIndexOf('.')) + ".0";
  }
}
