/**
 * The invariants of the cluster, checked after every event. The checkers see the calls to the
 * nodes' ports and the messages between nodes. They follow the Raft paper and the safety rules, and
 * share no logic with the implementation.
 *
 * <table>
 *   <caption>Checkers</caption>
 *   <tr><td>{@link raftkv.simulation.check.ElectionChecker}</td>
 *       <td>Election Safety, Leader Append-Only, Leader Completeness</td></tr>
 *   <tr><td>{@link raftkv.simulation.check.VoteChecker}</td>
 *       <td>a majority of nodes that count elects each leader, for an up-to-date log</td></tr>
 *   <tr><td>{@link raftkv.simulation.check.CommitChecker}</td>
 *       <td>leaders commit entries of their own term that a majority has made durable</td></tr>
 *   <tr><td>{@link raftkv.simulation.check.ConfigurationChecker}</td>
 *       <td>committed configurations form one chain; only voters campaign</td></tr>
 *   <tr><td>{@link raftkv.simulation.check.ReadRounds}</td>
 *       <td>a majority confirms each read index after the question</td></tr>
 *   <tr><td>{@link raftkv.simulation.check.AdmissionChecker}</td>
 *       <td>a node catches up before it is admitted</td></tr>
 *   <tr><td>{@link raftkv.simulation.check.LeaderContactChecker}</td>
 *       <td>a leader without contact to a majority steps down</td></tr>
 *   <tr><td>{@link raftkv.simulation.check.NodeLogs}</td>
 *       <td>Log Matching; holds what each node has written and made durable</td></tr>
 *   <tr><td>{@link raftkv.simulation.check.DurabilityChecker}</td>
 *       <td>messages promise only durable data, and a restart finds all of it</td></tr>
 *   <tr><td>{@link raftkv.simulation.check.CommittedLog}</td>
 *       <td>State Machine Safety; committed entries are durable on a majority</td></tr>
 *   <tr><td>{@link raftkv.simulation.check.ReferenceModel}</td>
 *       <td>results, reads of the past and watches are those of plain maps</td></tr>
 *   <tr><td>{@link raftkv.simulation.check.LeaseChecker}</td>
 *       <td>no lease ends too early, and a lock has one holder</td></tr>
 *   <tr><td>{@link raftkv.simulation.check.ExactlyOnce}</td>
 *       <td>each (client_id, seq_num) takes effect at most once</td></tr>
 * </table>
 */
@NullMarked
package raftkv.simulation.check;

import org.jspecify.annotations.NullMarked;
