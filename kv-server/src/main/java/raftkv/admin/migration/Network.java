package raftkv.admin.migration;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import raftkv.address.NodeAddress;
import raftkv.admin.etcd.EtcdMember;

/**
 * Translates members and addresses. Each node takes over its member's host and ports, so that
 * clients keep their endpoints, and firewalls their rules.
 *
 * <p>The members come from the snapshot, because {@code --initial-cluster} is outdated after any
 * membership change. They are numbered by name, voters first, so the checks of all members agree.
 * If the cluster was ever restored with etcd 3.4 or older, its snapshots also list the members from
 * before that restore, and nothing marks them.
 */
final class Network {
  private static final String CLIENT_URLS = "listen-client-urls";
  private static final String PEER_URLS = "listen-peer-urls";
  private static final String DEFAULT_CLIENT_URL = "http://localhost:2379";

  private final EtcdConfig etcd;
  private final Plan plan;
  private final List<EtcdMember> all;
  private final List<EtcdMember> members;
  private final EtcdMember self;
  private final List<Url> clientUrls;
  private final List<Url> peerUrls;
  private final NodeAddress advertised;
  private final int port;

  /** Whether the node gets etcd's peer port as {@code --port}, and a {@code --client-port}. */
  private final boolean hasTwoPorts;

  Network(EtcdConfig etcd, List<EtcdMember> all, Plan plan) {
    this.etcd = etcd;
    this.plan = plan;
    this.all = all;
    this.members =
        all.stream()
            .filter(member -> !member.name().isEmpty())
            .distinct()
            .sorted(Comparator.comparing(EtcdMember::isLearner).thenComparing(EtcdMember::name))
            .toList();
    this.self = findSelf(etcd.text("name", "default"));
    this.clientUrls = new ArrayList<>(clientListeners(CLIENT_URLS, DEFAULT_CLIENT_URL));
    clientUrls.addAll(clientListeners("listen-client-http-urls", ""));
    this.peerUrls = Url.parse(PEER_URLS, etcd.list(PEER_URLS, "http://localhost:2380"));
    this.advertised = clientAddress(self);
    List<Integer> ports = clientUrls.stream().map(url -> url.address().port()).toList();
    this.port =
        ports.isEmpty() || ports.contains(advertised.port()) ? advertised.port() : ports.get(0);
    this.hasTwoPorts = canKeepBothPorts();
    etcd.skip("advertise-client-urls", "initial-advertise-peer-urls", "initial-cluster");
    etcd.skip("initial-cluster-state", "initial-cluster-token");
  }

  /**
   * A client port cannot be advertised under another number, as a port mapping needs. A single
   * member's peer port is usually closed to other machines, and would now serve their clients.
   */
  private boolean canKeepBothPorts() {
    int peerPort = best(self, self.peerUrls()).port();
    return hasPeers()
        && port == advertised.port()
        && port != peerPort
        && peerUrls.stream().anyMatch(url -> url.address().port() == peerPort);
  }

  private EtcdMember findSelf(String name) {
    List<EtcdMember> named = members.stream().filter(each -> each.name().equals(name)).toList();
    if (named.isEmpty()) {
      throw EtcdConfig.error(
          "the configuration is for the member '%s', but the snapshot's members are %s"
              .formatted(name, members.stream().map(EtcdMember::name).toList()));
    }
    return named.get(0);
  }

  private List<Url> clientListeners(String name, String otherwise) {
    List<String> urls = etcd.list(name, otherwise);
    urls.stream()
        .filter(Url::isSocket)
        .forEach(url ->
            plan.block("Nodes have no Unix socket. Move the clients of " + url + " to TCP."));
    return Url.parse(name, urls);
  }

  /** Containers often advertise 0.0.0.0, which no other machine can dial. */
  private static NodeAddress clientAddress(EtcdMember member) {
    NodeAddress listed = best(member, member.clientUrls());
    return NodeAddress.isWildcard(listed.host())
        ? new NodeAddress(best(member, member.peerUrls()).host(), listed.port())
        : listed;
  }

  /** The first address that other machines can reach, or else the first. */
  private static NodeAddress best(EtcdMember member, List<String> urls) {
    return parse(member, urls).stream()
        .map(Url::address)
        .min(Comparator.comparing(NodeAddress::isLoopback))
        .orElse(NodeAddress.parse(DEFAULT_CLIENT_URL));
  }

  private static List<Url> parse(EtcdMember member, List<String> urls) {
    return Url.parse("member " + member.name(), urls);
  }

  /** Behind a port mapping, the others' ports are unknown, and are taken to be like this one's. */
  private NodeAddress peerAddress(EtcdMember member) {
    if (hasTwoPorts) {
      return best(member, member.peerUrls());
    }
    int its = port == advertised.port() ? clientAddress(member).port() : port;
    return new NodeAddress(best(member, member.peerUrls()).host(), its);
  }

  int id() {
    return members.indexOf(self) + 1;
  }

  boolean hasPeers() {
    return members.size() > 1;
  }

  /** The hosts that the node's certificate must name. */
  List<String> hosts() {
    NodeAddress forPeers = hasPeers() ? peerAddress(self) : advertised;
    return Stream.of(forPeers.host(), advertised.host()).distinct().toList();
  }

  List<Url> clientUrls() {
    return clientUrls;
  }

  boolean encryptsPeerTraffic() {
    return hasPeers() && (Url.anySecure(peerUrls) || Url.anySecure(parse(self, self.peerUrls())));
  }

  /** Whether the snapshot tells clients to use TLS, whatever the given settings say. */
  boolean advertisesTls() {
    return Url.anySecure(parse(self, self.clientUrls()));
  }

  private String listenHost() {
    return Url.commonHost(
        Stream.concat(clientUrls.stream(), hasPeers() ? peerUrls.stream() : Stream.empty())
            .toList());
  }

  void translate() {
    plan.set("id", id());
    int ownPort = hasTwoPorts ? peerAddress(self).port() : port;
    plan.set("port", ownPort);
    if (hasTwoPorts) {
      plan.set("client-port", port);
    }
    plan.set("listen", listenHost());
    NodeAddress forClients = hasTwoPorts ? new NodeAddress(advertised.host(), ownPort) : advertised;
    if (!hasPeers() || self.isLearner() || !forClients.equals(peerAddress(self))) {
      plan.set("advertise", self.isLearner() ? peerAddress(self) : forClients);
    }
    if (hasPeers()) {
      translateMembers();
    }
    checkListeners();
    if (all.stream().anyMatch(member -> member.name().isEmpty())) {
      plan.change("Members that were added to etcd but never started are left out.");
    }
  }

  private void translateMembers() {
    if (members.stream().map(EtcdMember::name).distinct().count() < members.size()
        || members.stream().map(this::peerAddress).distinct().count() < members.size()) {
      plan.block(
          "Several members have the same name or address. The snapshot may list members from before"
              + " a restore. Correct id, peers, join and advertise to match 'etcdctl member list'.");
    }
    List<EtcdMember> voters = members.stream().filter(member -> !member.isLearner()).toList();
    List<String> addresses = voters.stream().map(voter -> peerAddress(voter).toString()).toList();
    if (!self.isLearner()) {
      List<String> peers = new ArrayList<>();
      addresses.forEach(address -> peers.add((peers.size() + 1) + "=" + address));
      plan.set("peers", String.join(",", peers));
    }
    // Also for a founder, which needs it to join the first node after a later restore.
    plan.set("join", String.join(",", addresses));
    if (self.isLearner()) {
      plan.set("replica", "yes");
      plan.change(
          "This member is a learner. Restore nothing on it: it joins as a read replica, at the"
              + " address in advertise.");
    }
    if (port != advertised.port()) {
      plan.change(
          "etcd advertises port %d but listens on %d. Check that the nodes reach each other on %d."
              .formatted(advertised.port(), port, port));
    }
    plan.change(
        hasTwoPorts
            ? ("Port %d also serves clients, under the same rules as port %d. "
                    + "Ask it for the status of a node that has closed its client port.")
                .formatted(peerAddress(self).port(), port)
            : "Peers connect to the same port as clients, so firewalls must allow that between members.");
  }

  private void checkListeners() {
    for (Url url : clientUrls) {
      if (url.address().port() != port) {
        plan.block(
            "A node has one port for clients. Move the clients of "
                + url
                + " to port "
                + port
                + ".");
      }
    }
    if (Url.isWider(listenHost(), clientUrls)) {
      plan.risk(
          CLIENT_URLS,
          ("etcd accepts clients only at %s. A node has one address for clients and peers, so it"
                  + " would listen on %s. Restrict %s with a firewall.")
              .formatted(
                  clientUrls,
                  listenHost(),
                  hasTwoPorts
                      ? "ports " + port + " and " + peerAddress(self).port()
                      : "port " + port));
    }
  }

  /** Says which member becomes which node, such as {@code infra1 is node 1}. */
  String numbering() {
    return String.join(
        ", ",
        members.stream()
            .map(each -> each.name() + " is node " + (members.indexOf(each) + 1))
            .toList());
  }
}
