/**
 * The cluster's health, as status output, the status page, the metrics and the alerts report it
 * (ADR 71). {@link raftkv.health.HealthMonitor} polls the members, and {@link
 * raftkv.health.HealthRules} turns their reports into a {@link raftkv.health.ClusterHealth}.
 *
 * <p>Only observes: no decision of a node depends on it. Knows neither gRPC nor HTTP.
 */
@NullMarked
package raftkv.health;

import org.jspecify.annotations.NullMarked;
