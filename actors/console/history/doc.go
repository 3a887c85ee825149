// Package history keeps a day of throughput, latency, lag and disk space in memory, for the charts
// and the overview of the console.
//
//	actor     history
//	parent    broker
//	children  none
//	owns      this node's time series; a background task that takes one sample at a time
//	on panic  rebuilt by the broker; the charts say that this node's past is missing
//	loses     the history of this node
//	mailbox   one by one
//	blocks    never
//	receives  Read, link.Incoming, tick, sampled
//	sends     answered, link.Answer
//
// # Sampling
//
// Each node records its own share: the traffic of its replicas, the size of the partitions that it leads, and
// the lag of the groups that it coordinates. All nodes sample at the same wall-clock times, every 2 s, or
// every 10 s in a cluster of more than 500 partitions. The more groups a node has, the less often it reads
// their lag: with 1,000 groups of 10 partitions every 20 s, and at least once a minute. The console's own
// requests and fetches do not count.
//
// # Merging
//
// A Reader asks all nodes, adds their shares, and applies the user's ACLs.
//
//	situation                                        result
//	a node is down, restarted, removed or too old    its share is missing: Chart.Partial and a note
//	a partition has no leader, or two                the size of its topic is a gap
//	a coordinator moves or loads                     the sums of lag are a gap
//	a topic is deleted and created again             it has a new id, and so no past
//	a clock jumps ahead by more than maxSampleSpan   a gap
//	a clock is set back by more than that            the node forgets what now lies in the future
//
// # Wire format between nodes
//
//	version 1 | a selection or a report, in the encoding of package gob
//
// Unlike JSON, gob can carry NaN. The calls go through the console actor, as tunnel.HistoryCall.
//
// # Bounds
//
//	what                  bound                at the bound
//	time series           25 MiB               see package store
//	idle groups           see exporter.Lags    they are left out, and a note says so
//	the wait for a node   readTimeout          its share is missing
//
// The counters of the last minute take another 400 bytes for each topic and 80 for each replica on the node.
//
// The package writes nothing to disk. It is imported by actors/broker, actors/console and its pages. This
// package is not part of the supported API.
package history
