/**
 * Reads the file of {@code etcdctl snapshot save} for {@code kv-server restore} (ADR 67), and
 * writes one for {@code kv-server export-etcd} (ADR 98). Only {@code admin} uses it: a running node
 * never sees etcd's file format.
 *
 * <p>{@link raftkv.admin.etcd.EtcdSnapshot} has the order of work of an import. Below it, {@code
 * BoltFile} reads the database's pages, {@code KeyRecord} and {@code ProtoFields} decode what etcd
 * stores in them, {@code LiveRecords} selects the current version of each key, and {@code
 * ImportedState} converts those and checks the limits.
 *
 * <p>{@link raftkv.admin.etcd.EtcdExport} has that of an export, and {@code BoltWriter} writes its
 * pages.
 */
@NullMarked
package raftkv.admin.etcd;

import org.jspecify.annotations.NullMarked;
