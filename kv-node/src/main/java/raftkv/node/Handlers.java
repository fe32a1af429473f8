package raftkv.node;

import raftkv.node.leases.LeaseRouter;
import raftkv.node.members.Members;
import raftkv.node.requests.RequestRouters;
import raftkv.node.snapshots.Snapshots;

/** The parts of a node that serve the requests of clients and peers. */
record Handlers(RequestRouters routers, Snapshots snapshots, LeaseRouter leases, Members members) {}
