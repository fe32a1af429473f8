package raftkv.simulation.trace;

/**
 * Kinds of events in a {@link Trace}, with the text of each: {@code {n}} is the node or client,
 * {@code {1}} to {@code {3}} are the event's numbers. The hash of a trace depends on the order of
 * the constants, not on their names and texts.
 */
public enum TraceEvent {
  /** A process started. */
  STARTED("node {n} starts in term {1} with {2} log entries, commit index {3}"),
  /** A process was killed. */
  KILLED("node {n} is killed"),
  /** A machine lost its power. */
  POWER_CUT("node {n} loses power"),
  /** A process exited because of a failure. */
  FAILED("node {n} exits with code {1}"),
  /** A volume was replaced by an empty one. */
  WIPED("node {n} gets an empty volume"),
  /** A damaged log was restored from the peers. */
  HEALED_LOG("node {n} restored its log from its peers (all promised entries: {1})"),
  /** All threads of a process paused. */
  PAUSED("node {n} pauses for {1} us"),
  /** The event loop will pause between two port calls. */
  PAUSED_IN_TURN("node {n} will pause for {1} us in the middle of a turn"),
  /** A process was asked to stop. */
  STOPPING("node {n} is asked to stop"),
  /** A write was handed to the log store. */
  APPENDED("node {n} writes ticket {1}: truncates from {2}, log up to {3}"),
  /** A write became durable. */
  PERSISTED("node {n} has made ticket {1} durable"),
  /** A snapshot became durable. */
  SNAPSHOT("node {n} has a durable snapshot at {1}@{2} (received from a peer: {3})"),
  /** A snapshot replaced the state. */
  RESTORED("node {n} installs the state of a snapshot at {1}"),
  /** An entry was applied. */
  APPLIED("node {n} applies {1}@{2}"),
  /** A link was established. */
  LINK_UP("node {n} has a link to {1}"),
  /** A link broke. */
  LINK_DOWN("node {n} lost its link to {1}"),
  /** A cut in one direction. */
  CUT("messages from {n} to {1} are dropped"),
  /** A jump of the delay in one direction. */
  DELAYED("messages from {n} to {1} take {2} ms longer"),
  /** A long fault in one direction. */
  SILENCE("messages to or from node {n} are dropped (to the node: {1})"),
  /** A bit will flip in memory. */
  FLIPPED("a bit will flip in the memory of node {n}"),
  /** A former volume was mounted again. */
  REMOUNTED("node {n} gets a former volume back"),
  /** A node found its state to be wrong. */
  FENCED("node {n} raises a fence: its state is wrong since {1}"),
  /** All cuts ended. */
  HEALED("all cuts end"),
  /** A disk became slow. */
  DISK_SLOW("the disk of node {n} takes up to {1} us longer per force"),
  /** A disk hangs. */
  DISK_HANGS("the disk of node {n} hangs"),
  /** A call to a disk will fail. */
  DISK_FAILS("a call to the disk of node {n} will fail"),
  /** A disk is almost full. */
  DISK_FULL("the disk of node {n} has {1} bytes left"),
  /** Bits flipped on a disk. */
  DISK_DAMAGED("bits flip on the disk of node {n}, at {1} of segment {2}"),
  /** A write will be lost or misdirected, and reported as done. */
  FAULTY_WRITE("the disk of node {n} will lose (0) or misdirect (1) a write: {1}"),
  /** The fault rates of the network changed. */
  NETWORK_FAULTS("of a million messages, {1} are lost, {2} duplicated, {3} reordered"),
  /** A leadership transfer was requested. */
  TRANSFER("node {n} is asked to transfer leadership"),
  /** A message. */
  PRE_VOTE("{n}@{1} -> {2} pre-vote for term {3}"),
  /** A message. */
  PRE_VOTE_REPLY("{n}@{1} -> {2} pre-vote reply {3}"),
  /** A message. */
  REQUEST_VOTE("{n}@{1} -> {2} request vote, log up to {3}"),
  /** A message. */
  REQUEST_VOTE_REPLY("{n}@{1} -> {2} vote {3}"),
  /** A message. */
  APPEND("{n}@{1} -> {2} append after {3}"),
  /** A message. */
  APPEND_REPLY("{n}@{1} -> {2} matched {3}"),
  /** Another message. */
  OTHER_MESSAGE("{n}@{1} -> {2} message of kind {3}"),
  /** A state hash. */
  DIGEST("{n} -> {2} state hash at {3}"),
  /** A message arrived. */
  DELIVERED("{n} receives a message from {1}"),
  /** A client sent a request. */
  ASKED("client {n} sends copy {1} of request {2} to node {3}"),
  /** A client received a result. */
  ANSWERED("client {n} has a result for request {1}: {2}, index {3}"),
  /** A client ended a request without a result. */
  GAVE_UP("client {n} ends request {1} without a result: outcome {2}"),
  /** The faults end for a majority. */
  FAULTS_END("the faults end; bit mask of the healed nodes: {1}"),
  VALUES_DAMAGED("node {n}: file {1} with values is damaged or lost"),
  CHECKPOINT_DAMAGED("node {n}: the newest checkpoint is damaged or lost"),
  SWITCHED_ON("node {n} is switched on (--replace: {1}, --replica: {2})"),
  SWITCHED_OFF("node {n} is switched off"),
  ADD_REQUESTED("node {1} is asked to add node {n} (expected index {2})"),
  REMOVE_REQUESTED("node {1} is asked to remove node {n} (expected index {2})"),
  MOVE_REQUESTED("node {1} is asked to change the address of node {n} (expected index {2})"),
  PROMOTE_REQUESTED("node {1} is asked to promote node {n} (expected index {2})"),
  CHANGE_ANSWERED("the request about node {n} ends (succeeded: {1}, Refusal.Reason no. {2})"),
  CONFIGURED("node {n} proposes a configuration at {1}: bit masks of voters {2}, members {3}");

  private final String template;

  TraceEvent(String template) {
    this.template = template;
  }

  String template() {
    return template;
  }
}
