package raftkv.cli.ui;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A headless Chromium, controlled through its DevTools protocol. */
final class Chromium implements AutoCloseable, WebSocket.Listener {
  private static final String PROGRAM = "chromium";

  /** Uncaught exceptions and violations of the content security policy. */
  final List<String> errors = new CopyOnWriteArrayList<>();

  private final Process process;
  private final BlockingQueue<JsonObject> responses = new LinkedBlockingQueue<>();
  private final StringBuilder message = new StringBuilder();
  private WebSocket socket;
  private String session;
  private int lastId;

  Chromium(Path profile) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                PROGRAM,
                "--headless",
                "--disable-gpu",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                // Back fetches a page again, as it does once the page has left this cache.
                "--disable-features=BackForwardCache",
                "--remote-debugging-port=0",
                "--user-data-dir=" + profile));
    // Chromium does not start as root with its sandbox.
    if (System.getProperty("user.name").equals("root")) {
      command.add("--no-sandbox");
    }
    process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
  }

  static boolean isInstalled() {
    return Stream.of(System.getenv("PATH").split(":"))
        .anyMatch(folder -> Files.isExecutable(Path.of(folder, PROGRAM)));
  }

  void connect(Path profile) {
    List<String> address =
        await()
            .atMost(Visitor.PATIENCE)
            .ignoreExceptions()
            .until(
                () -> Files.readAllLines(profile.resolve("DevToolsActivePort")),
                lines -> lines.size() == 2);
    URI uri = URI.create("ws://127.0.0.1:" + address.get(0) + address.get(1));
    socket = HttpClient.newHttpClient().newWebSocketBuilder().buildAsync(uri, this).join();
    openTab();
  }

  /** Opens a tab, switches to it, and returns its id. */
  String openTab() {
    session = null;
    String target =
        call("Target.createTarget", Map.of("url", "about:blank")).get("targetId").getAsString();
    session =
        call("Target.attachToTarget", Map.of("targetId", target, "flatten", true))
            .get("sessionId")
            .getAsString();
    call("Log.enable", Map.of());
    call("Runtime.enable", Map.of());
    return session;
  }

  void switchTo(String tab) {
    session = tab;
    call("Page.bringToFront", Map.of());
  }

  String currentTab() {
    return session;
  }

  void closeTabAndSwitchTo(String other) {
    agreeToLeave();
    call("Page.close", Map.of());
    switchTo(other);
  }

  @Override
  public CompletionStage<?> onText(WebSocket from, CharSequence part, boolean isLast) {
    message.append(part);
    if (isLast) {
      String text = message.toString();
      message.setLength(0);
      JsonObject json = JsonParser.parseString(text).getAsJsonObject();
      if (json.has("id")) {
        responses.add(json);
      } else if (text.contains("exceptionThrown") || text.contains("Content Security Policy")) {
        errors.add(text);
      }
    }
    return WebSocket.Listener.super.onText(from, part, isLast);
  }

  /** Returns null if the command failed, as it does while the page is being replaced. */
  JsonObject call(String method, Map<String, Object> parameters) {
    Map<String, Object> command =
        new HashMap<>(Map.of("id", ++lastId, "method", method, "params", parameters));
    command.put("sessionId", session);
    socket.sendText(new Gson().toJson(command), true).join();
    try {
      JsonObject response = responses.poll(Visitor.PATIENCE.toSeconds(), TimeUnit.SECONDS);
      assertThat(response).as("the response to " + method).isNotNull();
      return response.getAsJsonObject("result");
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns the value of an expression as text, or an empty string if it has none. */
  String evaluate(String expression) {
    JsonObject result = call("Runtime.evaluate", Map.of("expression", expression));
    JsonObject value = result == null ? new JsonObject() : result.getAsJsonObject("result");
    return value.has("value") ? value.get("value").getAsString() : "";
  }

  /** Does something that leads to another page, and waits until that has loaded. */
  private void leave(Runnable action) {
    evaluate("window.isOld = true");
    action.run();
    awaitValue("!window.isOld && document.readyState", "complete");
  }

  void open(String address) {
    agreeToLeave();
    leave(() -> call("Page.navigate", Map.of("url", address)));
  }

  private void agreeToLeave() {
    evaluate("document.querySelector('[data-unsaved]')?.setAttribute('data-unsaved', false)");
  }

  void goBack() {
    agreeToLeave();
    leave(() -> evaluate("history.back()"));
  }

  /** Reloads the page, and submits its form again if it came from one. */
  void reload() {
    agreeToLeave();
    leave(() -> call("Page.reload", Map.of()));
  }

  /** Clicks the first link or button in the page's content that has this text. */
  void click(String text) {
    String find =
        "[...document.querySelectorAll('main a, main button')].find(e => e.textContent.trim() === '"
            + text
            + "')";
    awaitValue("!!" + find, "true");
    leave(() -> evaluate(find + ".click()"));
  }

  void press(String key) {
    String text = key.equals("Enter") ? "\r" : key;
    int code = key.equals("Enter") ? 13 : 0;
    call(
        "Input.dispatchKeyEvent",
        Map.of("type", "keyDown", "key", key, "text", text, "windowsVirtualKeyCode", code));
  }

  void pressToLeave(String key) {
    leave(() -> press(key));
  }

  void pressControlEnterToLeave() {
    Map<String, Object> event = Map.of("type", "keyDown", "key", "Enter", "modifiers", 2);
    leave(() -> call("Input.dispatchKeyEvent", event));
  }

  /** Replaces the text of a field. */
  void type(String selector, String text) {
    evaluate(
        "{const field = document.querySelector('"
            + selector
            + "'); field.focus(); field.select()}");
    call("Input.insertText", Map.of("text", text));
  }

  void awaitText(String... parts) {
    awaitValue("document.querySelector('main').innerText", parts);
  }

  void awaitValue(String expression, String... parts) {
    await()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(20))
        .atMost(Visitor.PATIENCE)
        .untilAsserted(() -> assertThat(evaluate(expression)).contains(parts));
  }

  @Override
  public void close() {
    List<ProcessHandle> all =
        Stream.concat(Stream.of(process.toHandle()), process.descendants()).toList();
    all.forEach(ProcessHandle::destroyForcibly);
    process.onExit().join();
  }
}
