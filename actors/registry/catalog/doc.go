// Package catalog is the state of the schema registry: subjects, versions, IDs, configs and modes.
//
// A Builder applies the records of the topic _schemas and publishes immutable snapshots of type Catalog. A
// change is a method of Catalog that returns the records to append, and modifies nothing. The records must be
// appended as one batch, and only if the log still ends where the snapshot does.
//
// # Records
//
// Keys and values are JSON, as Confluent Schema Registry writes them.
//
//	keytype         key fields        effect
//	SCHEMA          subject, version  stores a version; a tombstone deletes it permanently
//	CONFIG, MODE    subject           stores a setting of a subject, a context or the registry
//	DELETE_SUBJECT  subject           soft-deletes the versions up to the one in the value
//	CLEAR_SUBJECT   subject           permanently deletes soft-deleted versions; read, but never written
//	CONTEXT         tenant, context   lists a context
//	ASSOC           resource, subject ties a subject to a topic; read, but never written
//	NOOP            subject           none, unless it reserves an ID
//
// # Invariants
//
// An ID never gets a second meaning. When its last version is permanently deleted, a NOOP record reserves
// the ID for that schema; see reservation.go. A version that another version refers to cannot be deleted.
//
// Compaction does not change the state. It compares keys byte by byte, and other registries spell the same
// key in several ways, so a deletion writes a tombstone for every spelling; see compaction.go.
//
// The package knows nothing of actors, HTTP or clocks. The registry's actor, its REST API and record
// validation import it. This package is not part of the supported API.
package catalog
