package raftkv.raft;

import java.nio.charset.StandardCharsets;

/**
 * Reads the binary bodies of entries. Throws {@link MalformedBody} if a body is too short or too
 * long.
 */
final class BytesReader {
  private final Bytes body;
  private int next;

  BytesReader(Bytes body, byte format) {
    this.body = body;
    int found = oneByte();
    if (found != format) {
      throw MalformedBody.ofFormat(found, format);
    }
  }

  int oneByte() {
    need(1);
    return body.at(next++) & 0xff;
  }

  long eightBytes() {
    need(8);
    long value = 0;
    for (int i = 0; i < 8; i++) {
      value = value << 8 | (body.at(next++) & 0xff);
    }
    return value;
  }

  NodeId nodeId() {
    int value = oneByte();
    if (value == 0) {
      throw new MalformedBody("node id 0");
    }
    return new NodeId(value);
  }

  /** Reads that many bytes of UTF-8. */
  String text(int length) {
    need(length);
    String text = new String(body.array(), body.offset() + next, length, StandardCharsets.UTF_8);
    next += length;
    return text;
  }

  Bytes rest() {
    return body.from(next);
  }

  void end() {
    if (next != body.length()) {
      throw new MalformedBody("longer than its format says");
    }
  }

  private void need(int count) {
    if (body.length() - next < count) {
      throw new MalformedBody("shorter than its format says");
    }
  }
}
