/**
 * Membership at run time (safety rules, section 13): change requests and their forwarding, joining,
 * and what a node does once it is no longer listed.
 *
 * <p>The core decides what keeps consensus safe. This package adds what needs the network or the
 * state: probes, heap sizes and id assignment. It does not know gRPC or how addresses are resolved.
 */
@NullMarked
package raftkv.node.members;

import org.jspecify.annotations.NullMarked;
