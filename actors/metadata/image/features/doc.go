// Package features lists the features of a cluster (KIP-584) with their levels: those that this program
// supports, and the one at which a new cluster begins.
//
// A finalized level applies to the whole cluster. A command of the metadata log finalizes it once every
// broker supports it, and the ApiVersions response reports it to clients.
//
//	feature              level  means
//	metadata.version     7-33   Kafka's releases 3.3 to 4.4, by what their metadata can hold; here it only
//	                            tells administrators what to expect of the APIs
//	transaction.version  1      transactional ids keep the producer id beside the epoch before (KIP-890)
//	                     2      each transaction has an epoch of its own (KIP-890, second part)
//	group.version        1      the broker assigns partitions to consumers (KIP-848)
//	kraft.version        1      the voters of the metadata log change while it runs (KIP-853), at every level
//	eligible.leader.     1      the leader has all acknowledged records (KIP-966), at every level
//	 replicas.version
//	share.version        1      share groups (KIP-932); never 0 again, since partitions keep their state
//	                     2      dead-letter queues for share groups (KIP-1191)
//	streams.version      1      the broker assigns the tasks of Kafka Streams (KIP-1071)
//
// A cluster may have brokers of two versions. Finalized levels stay until an operator raises them. A level is
// finalized only if every broker supports it; a broker that does not support the finalized levels cannot
// join.
//
// The list is that of Kafka 4.4. The package is pure and does not know which levels are finalized; the image
// does. Any package above storage may import it.
//
// This package is not part of the supported API.
package features
