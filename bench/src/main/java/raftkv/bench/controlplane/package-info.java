/**
 * The workload of a Kubernetes control plane, with one client for raftkv and etcd. {@code
 * ClusterRun} runs the phases, and {@code Settings} describes them. The client shares the machine
 * with the servers, so it runs on one event loop and does not parse the values of events.
 */
@NullMarked
package raftkv.bench.controlplane;

import org.jspecify.annotations.NullMarked;
