/**
 * The cluster's health, as status output, the status page, the metrics and the alerts report it
 * (ADR 71). {@link raftkv.monitoring.health.HealthMonitor} polls the members, and {@link
 * raftkv.monitoring.health.HealthRules} turns their reports into a {@link
 * raftkv.monitoring.health.ClusterHealth}.
 *
 * <p>Only observes: no decision of a node depends on it. Knows neither gRPC nor HTTP.
 */
@NullMarked
package raftkv.monitoring.health;

import org.jspecify.annotations.NullMarked;
