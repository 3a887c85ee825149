// Package exporter exposes topic metrics and consumer lag to Prometheus. It uses the metric names of
// github.com/danielqsj/kafka_exporter, so dashboards and alerts for that exporter work with Chronik.
//
//	actor     exporter
//	parent    broker
//	children  none
//	owns      lag queries from all nodes for the partitions led here; a cache of record timestamps
//	on panic  stopped and rebuilt by the broker; running scrapes lack the lag of some groups
//	loses     queries in progress, which the next scrape repeats
//	mailbox   one by one
//	blocks    on disk, to read record timestamps; only scrapes wait for it
//	receives  Locate, link.Incoming, more
//	sends     Located, link.Answer
//
// # Which node exports a series
//
// kafka_exporter is one process that sees the whole cluster, and dashboards sum its series. With Chronik,
// Prometheus scrapes every node, so each series must come from exactly one node:
//
//	series                     exported by
//	a partition                its leader
//	a leaderless partition     the cluster reporter
//	a consumer group           its coordinator
//	brokers, partition counts  the cluster reporter
//	log sizes, omitted groups  every node for itself, with its id in the label broker
//
// The cluster reporter is the live node with the lowest id, which each node determines locally. The
// controller is not used, because the surviving nodes must still report an outage after the metadata quorum
// is lost. A network partition, or a leader change between two scrapes, can duplicate or drop a series for
// one interval.
//
// Some dashboards expect the same instance label on all series. The Prometheus configuration in
// packaging/monitoring sets such a label, which is safe because the series of the nodes are disjoint.
//
// # Lag
//
// The lag of a group covers every partition of each topic that the group has offsets in, subscribes to or is
// assigned. It counts from the committed offset, or from the log start if there is none or the log start is
// larger. Package internal/adminclient/groups applies the same rule through the Kafka protocol.
//
// The group coordinator knows the topics and the committed offsets. The partition leader knows the bounds of
// the log, the progress of share groups and the timestamp of the first unread record. A scrape, like
// Page.Lags, therefore queries the groups of this node, and then the leaders of their partitions in parallel:
//
//	local groups     ReadOffsets  ─> OffsetsRead
//	this node        Locate       ─> Located
//	each other node  link.Call    ─> link.Returned (see query_codec.go)
//
// Values that do not arrive within queryTimeout are omitted, never exported as 0, and
// kafka_consumergroups_left_out counts the affected groups. Timestamps come from batch headers. A batch is
// decoded only if it spans more than a second or compaction has changed it. Transaction markers and aborted
// records count as lag in offsets, as in kafka_exporter, but have no age: no consumer commits past them.
//
// # Bounds
//
//	what                        bound            what happens there
//	scrapes that read groups    one at a time    others wait, and reuse a recent result
//	group partitions per node   maxOffsets       groups that do not fit export only their member count
//	cached timestamps           maxTimestamps    they are read again while time remains;
//	                                             kafka_consumergroup_lag_seconds_unknown counts the rest
//	length of a group id        maxGroupIDBytes  the group is omitted
//	queued queries              maxQueries       link.ErrBusy
//
// Between scrapes the package does no work and keeps little memory. The page is streamed line by line: for
// 10,000 partitions and 1,000 groups, the Prometheus library would take seven times as long and allocate
// 107 MB in two million objects, instead of 5 MB in six thousand (BenchmarkScrape, BenchmarkLibrary).
//
// # What is exposed
//
// The metrics contain topic and group names, offsets, broker addresses and versions, but no record
// contents, clients or users. Anyone who can reach the HTTP listener can read them; see bind.metrics.
//
// The package only reads broker state. It is imported by actors/broker and actors/console/history.
//
// This package is not part of the supported API.
package exporter
