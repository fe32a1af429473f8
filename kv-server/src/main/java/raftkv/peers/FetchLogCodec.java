package raftkv.peers;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.ports.LogPage;
import raftkv.ports.LogQuestion;
import raftkv.proto.raft.v1.FetchLogRequest;
import raftkv.proto.raft.v1.FetchLogResponse;
import raftkv.proto.raft.v1.LogPosition;
import raftkv.raft.LogEntry;

/** Encodes and decodes requests for lost log entries, and their answers. */
final class FetchLogCodec {
  private FetchLogCodec() {}

  static LogPosition position(raftkv.raft.LogPosition position) {
    return LogPosition.newBuilder().setIndex(position.index()).setTerm(position.term()).build();
  }

  /** Decodes a request; the caller has to check its sender. */
  static LogQuestion question(FetchLogRequest request) {
    long index = request.getAnchor().getIndex();
    long term = request.getAnchor().getTerm();
    long from = request.getFromIndex();
    BadPeerMessage.unless(index >= 1 && term >= 1, "anchor is out of range");
    BadPeerMessage.unless(from >= 1 && from <= index, "from_index is out of range");
    return new LogQuestion(
        new raftkv.raft.LogPosition(index, term), from, request.getWantsSnapshot());
  }

  static FetchLogResponse write(LogQuestion question, LogPage page) {
    FetchLogResponse.Builder response = FetchLogResponse.newBuilder();
    return switch (page) {
      case LogPage.Entries(var entries, long nextIndex) -> {
        FetchLogResponse.Text.Builder text =
            FetchLogResponse.Text.newBuilder()
                .setAnchor(position(question.anchor()))
                .setNextIndex(nextIndex);
        for (LogEntry entry : entries) {
          text.addEntries(WireBytes.wrap(entry.encoded()));
        }
        yield response.setText(text).build();
      }
      case LogPage.NoAnchor _ ->
          response.setNoAnchor(FetchLogResponse.NoAnchor.getDefaultInstance()).build();
      case LogPage.Compacted compacted ->
          response.setCompacted(compacted(compacted.snapshot())).build();
      case LogPage.Unanswered(String reason) ->
          response.setNotReady(FetchLogResponse.NotReady.newBuilder().setDetail(reason)).build();
    };
  }

  private static FetchLogResponse.Compacted compacted(raftkv.raft.@Nullable LogPosition snapshot) {
    return snapshot == null
        ? FetchLogResponse.Compacted.getDefaultInstance()
        : FetchLogResponse.Compacted.newBuilder().setSnapshot(position(snapshot)).build();
  }

  private static LogPage.Compacted compacted(FetchLogResponse.Compacted message) {
    if (!message.hasSnapshot()) {
      return new LogPage.Compacted(null);
    }
    LogPosition snapshot = message.getSnapshot();
    BadPeerMessage.unless(
        snapshot.getIndex() >= 1 && snapshot.getTerm() >= 1, "snapshot is out of range");
    return new LogPage.Compacted(
        new raftkv.raft.LogPosition(snapshot.getIndex(), snapshot.getTerm()));
  }

  /** Decodes an answer. An invalid answer counts as none, so that wrong entries are never used. */
  static LogPage read(LogQuestion question, FetchLogResponse response) {
    try {
      return switch (response.getResultCase()) {
        case TEXT -> text(question, response.getText());
        case NO_ANCHOR -> new LogPage.NoAnchor();
        case COMPACTED -> compacted(response.getCompacted());
        case NOT_READY -> new LogPage.Unanswered(response.getNotReady().getDetail());
        case RESULT_NOT_SET -> new LogPage.Unanswered("unknown response type");
      };
    } catch (BadPeerMessage bad) {
      return new LogPage.Unanswered("bad response: " + bad.getMessage());
    }
  }

  private static LogPage text(LogQuestion question, FetchLogResponse.Text text) {
    BadPeerMessage.unless(
        text.getAnchor().equals(position(question.anchor())), "it has another anchor");
    BadPeerMessage.unless(text.getNextIndex() > question.fromIndex(), "next_index is out of range");
    List<LogEntry> entries = new ArrayList<>();
    long last = question.fromIndex() - 1;
    for (ByteString encoded : text.getEntriesList()) {
      LogEntry entry = MessageReader.entry(encoded);
      BadPeerMessage.unless(
          entry.index() > last && entry.index() <= question.anchor().index(),
          "entry " + entry.index() + " is out of place");
      last = entry.index();
      entries.add(entry);
    }
    return new LogPage.Entries(entries, text.getNextIndex());
  }
}
