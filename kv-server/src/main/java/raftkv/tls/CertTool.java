package raftkv.tls;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import raftkv.address.NodeAddress;
import raftkv.command.UsageException;
import raftkv.errors.Causes;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.identity.Identity;
import raftkv.identity.Identity.Role;
import raftkv.os.OperatingSystem;

/**
 * The command {@code kv-server cert}. Each holder gets a folder of its own, which is copied to its
 * machine:
 *
 * <pre>
 *   certs/authority/    ca.crt  ca.key     the key makes all other certificates
 *   certs/node1/        ca.crt  tls.crt  tls.key
 *   certs/client-web/   likewise
 * </pre>
 */
final class CertTool {
  private static final String DEFAULT_CLUSTER = "raftkv";
  private static final int MAX_DAYS = 3_650;
  private static final String OCTET = "(25[0-5]|2[0-4][0-9]|1?[0-9]{1,2})";
  private static final String IPV4 = OCTET + "(\\." + OCTET + "){3}";
  private static final String LABEL = "\\p{Alnum}[\\p{Alnum}-]*";
  private static final String DNS_NAME = LABEL + "(\\." + LABEL + ")*";

  private static final Comparator<Identity> BY_NUMBER =
      Comparator.comparingInt(node -> Integer.parseInt(node.name()));

  /** Names of this machine, by which its own programs reach a node. */
  private static final List<String> LOCAL = List.of("localhost", "127.0.0.1", "::1");

  private final CertOptions options;
  private final PrintStream out;
  private final Path authority;

  private CertTool(CertOptions options, PrintStream out) {
    this.options = options;
    this.out = out;
    this.authority = options.directory.resolve("authority");
  }

  static ExitCode run(CertOptions options, PrintStream out) {
    try {
      new CertTool(options, out).run();
      return ExitCode.CLEAN;
    } catch (IllegalArgumentException wrong) {
      throw new UsageException(Causes.message(wrong).lines().findFirst().orElse(""));
    } catch (IOException unwritable) {
      throw new StorageFailure(
          ExitCode.UNAVAILABLE, "cannot write a file: " + describe(unwritable));
    } catch (TlsFault fault) {
      throw new StorageFailure(ExitCode.UNAVAILABLE, fault.sentence());
    }
  }

  /** For these two errors, Java's own message is only the path. */
  private static String describe(IOException error) {
    if (error instanceof AccessDeniedException) {
      return error.getMessage() + ": permission denied";
    }
    return error.getMessage()
        + (error instanceof FileAlreadyExistsException ? " already exists" : "");
  }

  private void run() throws TlsFault, IOException {
    if (options.days < 1 || options.days > MAX_DAYS) {
      throw new UsageException("--days " + options.days + " is not between 1 and " + MAX_DAYS);
    }
    List<String> words = options.words;
    String what = words.isEmpty() ? "" : words.get(0);
    if (!what.equals("init") && (!options.nodes.isEmpty() || options.cluster != null)) {
      throw new UsageException("--nodes and --cluster apply only to 'init'");
    }
    switch (what) {
      case "init" -> init(words.subList(1, words.size()));
      case "node" -> addNodes(words.subList(1, words.size()));
      case "client" -> single(Role.CLIENT, words);
      case "operator" -> single(Role.OPERATOR, words);
      case "renew" -> renew(words.subList(1, words.size()));
      default ->
          throw new UsageException("expected a command: init, node, client, operator or renew");
    }
  }

  private void init(List<String> surplus) throws TlsFault, IOException {
    if (!surplus.isEmpty()) {
      throw new UsageException("unexpected arguments after 'init': " + surplus);
    }
    String cluster = options.cluster == null ? DEFAULT_CLUSTER : options.cluster;
    Map<Identity, Set<String>> nodes = nodes(cluster, options.nodes, "--nodes");
    if (nodes.isEmpty()) {
      throw new UsageException("--nodes is required, as in --nodes 1=kv1,2=kv2,3=kv3");
    }
    refuseToReplace(authority);
    CertificateAuthority made = CertificateAuthority.create(cluster);
    Map<Identity, CertificateAuthority.Credentials> issued = issueAll(made, nodes);
    // Written last, so that a failure above leaves nothing behind.
    Files.createDirectories(options.directory);
    createPrivate(authority);
    PemFiles.writeKey(authority.resolve("ca.key"), made.credentials().key());
    writeAuthority(authority, made);
    out.println(
        authority + ": the CA, which signs further certificates. Keep its key off the nodes.");
    writeAll(made, issued);
  }

  /** Issues certificates for further nodes from the CA that exists (safety rule 13.16). */
  private void addNodes(List<String> items) throws TlsFault, IOException {
    if (NodeAddress.items(items).isEmpty()) {
      throw new UsageException("'node' needs an id and a host, as in: cert node 4=kv4");
    }
    CertificateAuthority known = authority();
    writeAll(known, issueAll(known, nodes(clusterOfNodes(), items, "'node'")));
  }

  private Map<Identity, CertificateAuthority.Credentials> issueAll(
      CertificateAuthority by, Map<Identity, Set<String>> nodes) throws TlsFault {
    for (Identity node : nodes.keySet()) {
      refuseToReplace(folder(node));
    }
    Map<Identity, CertificateAuthority.Credentials> issued = new TreeMap<>(BY_NUMBER);
    for (Map.Entry<Identity, Set<String>> node : nodes.entrySet()) {
      issued.put(node.getKey(), issue(by, node.getKey(), List.copyOf(node.getValue())));
    }
    return issued;
  }

  private void writeAll(
      CertificateAuthority by, Map<Identity, CertificateAuthority.Credentials> issued)
      throws IOException {
    for (Map.Entry<Identity, CertificateAuthority.Credentials> node : issued.entrySet()) {
      write(folder(node.getKey()), by, node.getValue());
      out.println(folder(node.getKey()) + ": for node " + node.getKey().name());
    }
  }

  /** The nodes and their hosts. A port is ignored, so that the list of --peers can be used. */
  private static Map<Identity, Set<String>> nodes(
      String cluster, List<String> lists, String place) {
    Map<Identity, Set<String>> nodes = new TreeMap<>(BY_NUMBER);
    for (String item : NodeAddress.items(lists)) {
      int equals = item.indexOf('=');
      if (equals < 1) {
        throw new UsageException("'" + item + "' in " + place + " is not id=host");
      }
      Identity node = new Identity(cluster, Role.NODE, item.substring(0, equals).strip());
      nodes
          .computeIfAbsent(node, any -> new LinkedHashSet<>())
          .add(host(item.substring(equals + 1).strip()));
    }
    nodes.values().forEach(hosts -> hosts.addAll(LOCAL));
    return nodes;
  }

  private static String host(String text) {
    String host = NodeAddress.parse(text, NodeAddress.MAX_PORT).host();
    // Neither the final dot of a name nor the zone of an address is part of a certificate.
    String name = host.replaceFirst("\\.$|%.*", "");
    boolean isValid = name.contains(":") || name.matches(name.matches("[0-9.]+") ? IPV4 : DNS_NAME);
    if (!isValid) {
      throw new UsageException(
          "'"
              + host
              + "' cannot be in a certificate: use an IP address, or a host name of ASCII letters,"
              + " digits, hyphens and dots");
    }
    return name;
  }

  private void single(Role role, List<String> words) throws TlsFault, IOException {
    if (words.size() != 2) {
      throw new UsageException("'" + role.word() + "' needs one name");
    }
    CertificateAuthority known = authority();
    Identity identity = new Identity(clusterOfNodes(), role, words.get(1));
    Path folder = folder(identity);
    refuseToReplace(folder);
    write(folder, known, issue(known, identity, List.of()));
    out.println(folder + ": for " + role.word() + " " + identity.name());
  }

  /** Makes new keys and certificates for folders that exist, with the names of the old ones. */
  private void renew(List<String> names) throws TlsFault, IOException {
    CertificateAuthority known = authority();
    List<Path> folders = new ArrayList<>();
    for (String name : names) {
      folders.add(options.directory.resolve(name));
    }
    for (Path folder : names.isEmpty() ? holders() : folders) {
      X509Certificate old = PemFiles.readCertificates(folder.resolve("tls.crt")).get(0);
      Identity identity = Identity.of(old);
      if (identity == null) {
        throw new TlsFault(
            folder.resolve("tls.crt") + " does not identify a node, client or operator");
      }
      write(folder, known, issue(known, identity, hosts(old)));
      out.println(folder + ": renewed for " + options.days + " days");
    }
  }

  private List<Path> holders() throws IOException {
    try (Stream<Path> folders = Files.list(options.directory)) {
      return folders.filter(folder -> Files.exists(folder.resolve("tls.crt"))).sorted().toList();
    }
  }

  private static List<String> hosts(X509Certificate certificate) throws TlsFault {
    try {
      return certificate.getSubjectAlternativeNames().stream()
          .map(name -> String.valueOf(name.get(1)))
          .filter(name -> !name.contains("://"))
          .toList();
    } catch (CertificateParsingException malformed) {
      throw new TlsFault("cannot read a certificate's subject alternative names");
    }
  }

  /** The cluster's name is in the certificates that exist. */
  private String clusterOfNodes() throws TlsFault, IOException {
    for (Path folder : holders()) {
      Identity holder = Identity.of(PemFiles.readCertificates(folder.resolve("tls.crt")).get(0));
      if (holder != null) {
        return holder.cluster();
      }
    }
    throw new TlsFault(options.directory + " has no node certificate: run 'cert init' first");
  }

  private CertificateAuthority authority() throws TlsFault {
    if (!Files.isDirectory(authority)) {
      throw new TlsFault(authority + " does not exist: run 'cert init' first, or set --dir");
    }
    return CertificateAuthority.of(
        new CertificateAuthority.Credentials(
            PemFiles.readKey(authority.resolve("ca.key")),
            PemFiles.readCertificates(authority.resolve("ca.crt")).get(0)));
  }

  private CertificateAuthority.Credentials issue(
      CertificateAuthority by, Identity identity, List<String> hosts) throws TlsFault {
    CertificateAuthority.Credentials issued = by.issue(identity, hosts, options.days);
    Instant caEnd = by.credentials().certificate().getNotAfter().toInstant();
    // A day's margin, since 'init --days 3650' creates the CA a moment before its certificates.
    if (issued.certificate().getNotAfter().toInstant().isAfter(caEnd.plus(Duration.ofDays(1)))) {
      out.printf(
          "warning: %s works only until its CA expires on %s: replace the CA\n",
          folder(identity), caEnd);
    }
    return issued;
  }

  private Path folder(Identity identity) {
    boolean node = identity.role() == Role.NODE;
    return options.directory.resolve(identity.role().word() + (node ? "" : "-") + identity.name());
  }

  private static void refuseToReplace(Path folder) {
    if (Files.exists(folder)) {
      throw new UsageException(
          folder + " already exists: use 'renew' or another --dir, or move it away");
    }
  }

  private static void createPrivate(Path folder) throws IOException {
    if (!Files.exists(folder)) {
      Files.createDirectory(folder, OperatingSystem.privateDirectory());
    }
  }

  private static void write(
      Path folder, CertificateAuthority by, CertificateAuthority.Credentials issued)
      throws IOException {
    createPrivate(folder);
    PemFiles.writeKey(folder.resolve("tls.key"), issued.key());
    PemFiles.writeCertificates(folder.resolve("tls.crt"), List.of(issued.certificate()));
    writeAuthority(folder, by);
  }

  private static void writeAuthority(Path folder, CertificateAuthority by) throws IOException {
    PemFiles.writeCertificates(folder.resolve("ca.crt"), List.of(by.credentials().certificate()));
  }
}
