// Package imports implements the command import, which migrates a running Kafka cluster to Chronik. It
// copies topics with their offsets and configs, ACLs, and the committed offsets of groups. A "copy" in this
// package is the imported topic in the new cluster, not a replica. Package actors/ops/mirror/rules decides
// which topics, batches, configs, ACLs and offsets a copy gets, for imports and mirrors alike.
//
//	command.go          plans, asks for confirmation, copies and reports
//	source_flags.go     holds the address and credentials of the source cluster
//	cluster.go          sends requests to partition leaders, with retries
//	state.go            records in the new cluster what imports have created there
//	recognize.go        decides whether an existing topic is a copy
//	hold.go             gives a topic the phase image.Importing while it is copied
//	swapped_configs.go  repairs the configs that a killed import of an older version has left
//	retention.go        finds records that the new cluster would delete, or has deleted, too early
//	copy.go             copies one partition
//	compare.go          reads both logs for their comparison
//	share_groups.go     reads and sets the start offsets of share groups
//	group_configs.go    copies the configs of groups
//	acl_plan.go         adds and removes ACLs, and records which of them an import has created
//	open_access.go      warns of access that the source grants without an ACL
//	running_clients.go  checks that clients can keep their producer ids and leader epochs
//	schema_ids.go       keeps the schema ids of the two clusters apart
//	silence.go          ends the import when the source stops answering
//
// # How offsets are preserved
//
// Each copied batch carries an explicit offset (Batch.Place in protocol/batch), and the leader appends it
// only at that offset. Empty batches fill the offsets of transaction markers, aborted records, and records
// that compaction or retention has removed. The log end offset of the copy is therefore enough to resume
// after an interruption, and a retried or concurrent request cannot create duplicates.
//
// Only Chronik accepts such batches, from users with ClusterAction on the cluster.
//
// # What a repeated import may remove
//
// An import removes only configs, ACLs and committed offsets that an import has created. It records them in
// StateTopic before it makes the change. Keys and values are JSON (stateKey and stateValue), and each value
// begins with the version of its format:
//
//	{"source":ID,"topic":NAME}               topic ids, configs, and how far the copy was written and compared
//	{"source":ID,"topic":NAME,"group":NAME}  committed offsets, or start offsets
//	{"source":ID,"group":NAME}               configs of a group
//	{"source":ID,"acl":[...]}                whether an import has created the ACL
//
// An import never deletes a copy, which may hold the only remaining records of a topic.
//
// This package is not part of the supported API.
package imports
