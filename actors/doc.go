// Package actors holds every actor of the broker, one package per kind. This page shows how they supervise
// each other; a test compares the drawing with the tree of a running broker.
//
//	broker                     root of the tree; builds the rest in order, stops it in reverse
//	├─ storage                 the data directory: lock, identity, write-ahead log
//	│  ├─ wal                  group commit: one write and one fsync for everything that waited
//	│  │  ├─ sync-<n>          syncs the log where that takes long, while the next commit is written
//	│  │  └─ place-<n>         writes large batches of one group straight to their segment, and syncs them
//	│  └─ janitor              checkpoints, free-space watch
//	├─ raft                    hosts all Raft groups of this node
//	│  ├─ server               takes the links of the peers
//	│  ├─ link-<node>          one per peer: dial, back-off, ordered sending, liveness
//	│  └─ group-<name>         Raft core of the metadata or of one partition replica
//	│     ├─ applier           applies committed entries to the group's machine
//	│     └─ catchup           exists only while this replica catches up from another node
//	├─ metadata                publishes the immutable image of the cluster; submits changes to it
//	├─ audit                   writes down who did what, in the log and in a topic
//	├─ partitions              follows the image: one replica for each partition of this node; retention
//	│  ├─ cleaner              compacts the logs of compacted topics, one at a time, throttled
//	│  └─ partition-<name>     waiters and leadership of one replica
//	├─ brokers                 sends Kafka requests to other brokers, and answers theirs
//	│  └─ call-<id>            one per request of a broker that waits for other actors or for the disk
//	├─ groups                  one coordinator for each partition of __consumer_offsets that is led here
//	│  ├─ expressions          which topics the regular expressions of groups match
//	│  └─ coordinator-<n>      reads the groups from the log, writes for them, runs their timers
//	│     └─ consumers-<group> one consumer group: members, generations, offsets
//	├─ transactions            one coordinator for each partition of __transaction_state that is led here
//	│  └─ coordinator-<n>      reads the transactional ids from the log, decides, tells the partitions
//	├─ shares                  hands out records of partitions that are led here to workers of share groups
//	│  ├─ share-<group>-<...>  one partition for one group: who has which records in hand
//	│  └─ letters              writes what they cannot process to dead-letter topics
//	├─ recall                  with a bucket: fetches the old records that readers ask for into a cache
//	├─ tier                    with a bucket: uploads records, frees the disk of them, removes what has expired
//	├─ backup                  with a bucket: writes all but the records there; restores a cluster from it
//	├─ listener-<name>         accepts sockets
//	│  └─ conn-<n>             one Kafka connection, replies in request order
//	│     ├─ write-<id>        one per produce request: gathers answers, owns the deadline
//	│     ├─ fetch-<id>        one as soon as the client fetches: sessions, reads, waiting fetches
//	│     ├─ share-<id>        one as soon as the client works for a share group: the same for its records
//	│     └─ call-<id>         one per request that waits for other actors or for the disk
//	├─ local                   serves actors of the same process, without a socket
//	│  ├─ write-<id>           one per produce: the same as that of a connection
//	│  ├─ call-<id>            one per request that waits for other actors or for the disk
//	│  └─ pull-<id>            one per fetch or watch: decodes records
//	│     └─ fetch-<id>        reads and waits, the same as that of a connection
//	├─ console                 lets people who look at the console act as Kafka clients
//	│  ├─ conn-<n>             one of their connections, the same as that of a socket
//	│  └─ search-<n>           one step of a search for records
//	├─ telemetry               adds up what clients report about themselves, and forwards it
//	├─ exporter                says where partitions end and how old records are, for metrics of all nodes
//	└─ admin                   HTTP: metrics, health, status, the tree
//
// # Who repairs what
//
//	what fails                 what happens
//	write, fetch, call         the client gets an error in the shape of its request; nobody else notices
//	conn                       its socket closes; its requests end
//	listener, admin            rebuilt with growing back-off
//	local, pull                askers that wait get an error; local is rebuilt
//	applier or group           both are stopped and rebuilt from the write-ahead log, 5 times in 30 s; then
//	                           the replica goes offline with an error in the log, and the node works on
//	partition                  rebuilt; waiting fetches look again
//	cleaner                    rebuilt; the compaction under way begins anew
//	metadata, partitions       rebuilt from the image and the groups that run
//	audit                      rebuilt; records that were not in the topic yet are only in the log
//	console                    rebuilt; pages that wait for an answer ask again
//	search                     the asker is told, and asks again from where it was
//	telemetry                  rebuilt; clients ask again what to report
//	exporter                   rebuilt; a scrape lacks the lag of some groups
//	brokers                    rebuilt; whoever asked another broker gets an error and asks again
//	groups                     rebuilt; its coordinators read their groups from the log
//	coordinator                the same, for one partition of __consumer_offsets
//	expressions                rebuilt; groups ask again what their expressions match
//	consumers                  its coordinator reads it again from the log; members join again
//	shares                     rebuilt; workers ask again, and get what was not acknowledged once more
//	share, letters             the same, for one share-partition, and for letters that were on their way
//	recall                     rebuilt; readers of records in the bucket get an error, and ask again
//	tier                       rebuilt; uploads under way begin anew
//	backup                     rebuilt; the next backup comes soon, and a restore has to be repeated
//	transactions               rebuilt; its coordinators read the log and carry on with what was decided
//	coordinator of these       the same, for one partition of __transaction_state
//	link, server               rebuilt with growing back-off; what waited to be sent is lost, as on a network
//	catchup                    the unit of its group is rebuilt; what was fetched stays
//	place                      the log takes the data itself
//	wal, storage               the node stops and says why: a log that failed once is not trusted again
//
// The package has no code but Docs, by which the console shows the cards of actors.
package actors
