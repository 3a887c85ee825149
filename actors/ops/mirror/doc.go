// Package mirror makes a cluster the standby of another one, Kafka or Chronik: its brokers fetch as consumers
// do, keep the offsets, and refuse producers until a promotion or a failover.
//
//	actor     mirrors
//	parent    broker
//	children  mirror-<name>, one for each mirror; operation-<n>, one for each request
//	owns      the proposals that bring the partitions led here to the copy state of their topics; the holds
//	          of the replicas; the goroutines that take cuts for a standby
//	on panic  stopped with its children; the broker builds a new one, which reads the image again
//	loses     open requests, whose callers get an error and repeat them
//	mailbox   one by one
//	blocks    for an offer, while compaction records its progress; when it stops, until its goroutines end
//	receives  Request, metadata.ImageChanged, partition.CopyLed, group.Proposed, link.Incoming, scan,
//	          cuts.Take, cutTaskEnded
//	sends     Responded; metadata.Subscribe; group.Propose with partition.ApproachCopy, group.RaiseTerm;
//	          assigner.Changed; link.Answer; cuts.Response
//
// # State
//
// The metadata has each mirror (image.Mirror) and the target of each topic (image.Copy). The Raft log of a
// partition has how far it has got (partition.CopyState), and alone decides whether a producer may write. The
// actors keep nothing that matters: each compares what is with what should be, so any of them may fail at any
// step. This actor runs on every node, since a source has to seal its topics too. In a cluster that has
// never had a copy state, it only looks at the format of the image.
//
// # Packages
//
//	assigner   runs one mirror on one node
//	fetcher    copies records from one broker of the source
//	syncer     copies topics, configs, ACLs, users and offsets, and promotes
//	operation  carries out mirror add, promote, failover and the other requests
//	progress   ages, statuses, problems and metrics
//	site       the requests to both clusters, and the credentials
//	steps      work of many requests inside an actor
//	rules      what a copy gets; shared with the command import
//	api        the JSON of the HTTP listener
//
// The package is imported by actors/broker. This package is not part of the supported API.
package mirror
