package raftkv.cli.ui;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.client.KvClient;
import raftkv.testing.KvCluster;

/** Starts a key browser, and uses it over HTTP as a browser without scripts would. */
final class Visitor implements AutoCloseable {
  static final Duration PATIENCE = Duration.ofSeconds(60);

  final List<String> links = new CopyOnWriteArrayList<>();

  /** The address of the first page, with the secret path. */
  final URI root;

  private final KeyBrowser browser;

  Visitor(KvClient client) throws IOException {
    this(client, "", false);
  }

  Visitor(KvClient client, String user, boolean isReadOnly) throws IOException {
    Path temporary = Path.of(System.getProperty("java.io.tmpdir"));
    browser =
        new KeyBrowser(client, new KeyBrowser.Settings(0, isReadOnly, user, temporary), links::add);
    browser.start();
    root = send(URI.create(links.get(0)), null).address;
  }

  static KvCluster.Builder patientCluster() {
    return KvCluster.builder().client(config -> KvClient.connect(config.withTimeout(PATIENCE)));
  }

  String origin() {
    return "http://" + root.getAuthority();
  }

  Shown get(String link) {
    return send(root.resolve(link), null);
  }

  Shown post(String action, String body) {
    return send(root.resolve(action), body);
  }

  private Shown send(URI address, @Nullable String form) {
    try {
      byte[] response =
          exchange(
              address,
              form,
              "Host: " + address.getAuthority(),
              "Origin: http://" + address.getAuthority());
      String all = new String(response, ISO_8859_1);
      int bodyStart = all.indexOf("\r\n\r\n") + 4;
      String head = all.substring(0, bodyStart);
      List<String> location = matches("Location: (.*)\r", head);
      return location.isEmpty()
          ? new Shown(address, head, Arrays.copyOfRange(response, bodyStart, response.length))
          : send(address.resolve(location.get(0)), null);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends one request with exactly these headers, which the JDK's clients do not allow. */
  static byte[] exchange(URI address, @Nullable String form, String... headers) throws IOException {
    try (Socket socket =
        new Socket(InetAddress.getByAddress(new byte[] {127, 0, 0, 1}), address.getPort())) {
      socket.setSoTimeout((int) PATIENCE.toMillis());
      String query = address.getRawQuery() == null ? "" : "?" + address.getRawQuery();
      String body = form == null ? "" : form;
      String request =
          ((form == null ? "GET " : "POST ") + address.getRawPath() + query + " HTTP/1.0\r\n")
              + (String.join("\r\n", headers)
                  + "\r\nContent-Length: "
                  + body.length()
                  + "\r\n\r\n");
      socket.getOutputStream().write((request + body).getBytes(ISO_8859_1));
      return socket.getInputStream().readAllBytes();
    }
  }

  static List<String> matches(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(found -> found.group(1)).toList();
  }

  private static String unescape(String html) {
    return html.replace("&lt;", "<")
        .replace("&gt;", ">")
        .replace("&quot;", "\"")
        .replace("&#39;", "'")
        .replace("&amp;", "&");
  }

  @Override
  public void close() {
    browser.close();
  }

  /** A response. */
  final class Shown {
    final URI address;
    final String head;
    final int status;
    final byte[] body;

    /** The page's own content, without style, script and navigation. */
    final String html;

    Shown(URI address, String head, byte[] body) {
      this.address = address;
      this.head = head;
      this.body = body;
      status = Integer.parseInt(head.substring(9, 12));
      String page = new String(body, UTF_8);
      html =
          page.contains("<main")
              ? page.substring(page.indexOf("<main"), page.indexOf("</main>"))
              : page;
    }

    /** The cluster's name and health, above the content. */
    String cluster() {
      String page = new String(body, UTF_8);
      int start = page.indexOf("<p class=\"cluster\"");
      return plain(page.substring(start, page.indexOf("</p>", start))).strip();
    }

    String text() {
      return plain(html);
    }

    private static String plain(String html) {
      return unescape(
          html.replaceAll("</?mark[^>]*>", "").replaceAll("<[^>]*>", " ").replaceAll("\\s+", " "));
    }

    List<String> all(String regex) {
      return matches(regex, html).stream().map(Visitor::unescape).toList();
    }

    /** The names in a listing. */
    List<String> rows() {
      return all("</svg>\\s*<span>([^<]*)</span>");
    }

    boolean hasLink(String text) {
      return html.contains(">" + text + "</a>");
    }

    Shown follow(String text) {
      assertThat(html).contains(">" + text + "</a>");
      return get(all("href=\"([^\"]*)\"[^>]*>" + text + "</a>").get(0));
    }

    /** This page and the following ones. How much a page holds depends on the machine's speed. */
    List<Shown> pages(String linkText) {
      List<Shown> pages = new ArrayList<>(List.of(this));
      for (Shown page = this; page.hasLink(linkText); pages.add(page)) {
        assertThat(pages).hasSizeLessThan(1_000);
        page = page.follow(linkText);
      }
      return pages;
    }

    /** Reloads a plan's page until its step has ended. */
    Shown finished() {
      return await()
          .pollDelay(Duration.ZERO)
          .atMost(PATIENCE)
          .until(() -> send(address, null), page -> !page.html.contains("data-poll"));
    }

    String textArea() {
      return all("<textarea[^>]*>\n([^<]*)</textarea>").get(0);
    }

    /** Submits the first form with this button, after typing into some of its fields. */
    Shown press(String button, String... typed) {
      String form =
          Stream.of(html.split("<form"))
              .filter(part -> part.contains(">" + button + "</button>"))
              .findFirst()
              .orElseThrow(() -> new AssertionError("no " + button + " in " + text()));
      Map<String, String> fields = new LinkedHashMap<>();
      String field = " name=\"(\\w+)\" value=\"([^\"]*)\"";
      Pattern.compile("<input[^>]*" + field + "|<button[^>]*" + field + "[^>]*>" + button + "<")
          .matcher(form)
          .results()
          .forEach(found -> {
            int name = found.group(1) == null ? 3 : 1;
            fields.put(found.group(name), unescape(found.group(name + 1)));
          });
      if (form.contains("<textarea")) {
        fields.put("value", textArea());
      }
      for (int i = 0; i < typed.length; i += 2) {
        fields.put(typed[i], typed[i + 1]);
      }
      String encoded =
          fields.entrySet().stream()
              .map(each -> each.getKey() + "=" + encode(each.getValue()))
              .collect(Collectors.joining("&"));
      return post(matches("action=\"(\\w+)\"", form).get(0), encoded);
    }

    /** Does to a field what browsers do. */
    private static String encode(String value) {
      return URLEncoder.encode(
          value
              .replace("\r\n", "\n")
              .replace('\r', '\n')
              .replace("\n", "\r\n")
              .replace('\0', '\ufffd'),
          UTF_8);
    }
  }
}
