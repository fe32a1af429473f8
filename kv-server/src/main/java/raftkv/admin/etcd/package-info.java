/**
 * Reads the file of {@code etcdctl snapshot save} for {@code kv-server restore} (ADR 67). It writes
 * nothing, and only {@code admin} uses it: a running node never sees etcd's file format.
 *
 * <p>{@link raftkv.admin.etcd.EtcdSnapshot} has the order of work. Below it, {@code BoltFile} reads
 * the database's pages, {@code KeyRecord} and {@code ProtoFields} decode what etcd stores in them,
 * {@code LiveRecords} selects the current version of each key, and {@code ImportedState} converts
 * those and checks the limits.
 */
@NullMarked
package raftkv.admin.etcd;

import org.jspecify.annotations.NullMarked;
