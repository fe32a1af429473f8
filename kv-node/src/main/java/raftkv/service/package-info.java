/**
 * The request layer that every API and the simulator share. It sequences one caller's request:
 * waits for memory, asks the node, and delivers a result or a refusal. It knows neither gRPC nor
 * protobuf.
 *
 * <p>Invariants: memory for a response is reserved before the response is serialized. A read does a
 * bounded amount of work on the loop. An exception while one request is served fails that request,
 * not the node.
 */
@NullMarked
package raftkv.service;

import org.jspecify.annotations.NullMarked;
