// Package imports copies topics with their offsets, configs, permissions and group positions from a running
// Kafka cluster into one of Chronik's.
//
//	command.go       chronik-server import: plans, asks, copies, reports
//	from.go          where the other cluster is, and who asks there
//	cluster.go       one of the two clusters: its leaders, and requests that find them
//	state.go         records in the new cluster what imports have put there
//	recognize.go     decides whether an existing topic is a copy
//	hold.go          suspends retention and compaction while a topic is copied
//	retention.go     finds records that the new cluster would delete, or has deleted, too early
//	translate.go     turns the batches of a log into those of its copy
//	copy.go          copies one partition
//	deleted_keys.go  finds keys whose tombstones were purged between two imports
//	acl_plan.go      decides which ACLs are added and removed, and in which order
//
// # How offsets stay equal
//
// The copy of a partition is written batch by batch, and each batch says at which offset it belongs
// (protocol/batch, Place): the leader takes it there and nowhere else. What the copy leaves out, the markers
// of transactions, aborted records, what compaction or retention has removed, becomes batches without records
// that cover the same offsets, as compaction leaves them. So the end of the copy is all that has to be known
// to go on after an interruption, and a request that was sent twice, or by two at once, is written once.
//
// Only Chronik takes such batches, from users with ClusterAction on the cluster.
//
// # What a repeated import may remove
//
// An import removes only configs, ACLs and committed offsets that an import has put there. It records them in
// StateTopic before it makes the change. Keys and values are JSON (stateKey and stateValue), and each value
// begins with the version of its format:
//
//	{"source":ID,"topic":NAME}               topic ids, configs, and how far the copy was written and compared
//	{"source":ID,"topic":NAME,"group":NAME}  committed offsets
//	{"source":ID,"acl":[...]}                whether an import has created the ACL
//
// It never deletes a copy, which may hold the only records that are left of a topic.
package imports
