package features

import (
	"fmt"
	"maps"
	"slices"
)

// The names of the supported features.
const (
	MetadataVersion    = "metadata.version"
	TransactionVersion = "transaction.version"
	GroupVersion       = "group.version"
	KRaftVersion       = "kraft.version"
	EligibleVersion    = "eligible.leader.replicas.version"
	ShareVersion       = "share.version"
	StreamsVersion     = "streams.version"
)

// The highest levels that this program supports.
const (
	metadataVersionServed    = 33 // Kafka calls it 4.4-IV2
	transactionVersionServed = 2
	groupVersionServed       = 1
	kraftVersionServed       = 1
	eligibleVersionServed    = 1
	shareVersionServed       = 2
	streamsVersionServed     = 1
)

// oldestMetadataVersion is the lowest level that Kafka 4 supports, on which all other features depend.
const (
	oldestMetadataVersion = 7
	oldestMetadataRelease = "3.3-IV3"
)

// Range is the inclusive range of levels of a feature that a broker supports. The zero value supports only
// level 0, at which the feature is off.
type Range struct{ Min, Max int32 }

// Has reports whether a level is in the range.
func (r Range) Has(level int32) bool { return level >= r.Min && level <= r.Max }

// String formats a range as Kafka does.
func (r Range) String() string {
	if r.Min == r.Max {
		return fmt.Sprint(r.Min)
	}
	return fmt.Sprintf("%d-%d", r.Min, r.Max)
}

// Ranges holds the levels that a broker supports, by feature.
type Ranges map[string]Range

// Names returns the features of the ranges in order.
func (r Ranges) Names() []string { return slices.Sorted(maps.Keys(r)) }

// Supported returns the levels that this program supports. The map belongs to the caller.
func Supported() Ranges {
	return Ranges{
		MetadataVersion:    {oldestMetadataVersion, metadataVersionServed},
		TransactionVersion: {0, transactionVersionServed},
		GroupVersion:       {0, groupVersionServed},
		KRaftVersion:       {0, kraftVersionServed},
		EligibleVersion:    {0, eligibleVersionServed},
		ShareVersion:       {0, shareVersionServed},
		StreamsVersion:     {0, streamsVersionServed},
	}
}

// Format is a feature that brokers report to each other but not to clients: the newest format of metadata
// commands, snapshots and forwarded requests that they can read.
//
//	format  adds
//	1       what every version reads
//	2       witnesses; unclean recovery based on replica states
//	3       users, quotas and delegation tokens; the first user of a new cluster
//	4       client metrics subscriptions
//	5       tiered storage; topics that are restored with their ids
//	6       backups of records; topics that are closed to clients during their restore
//	7       members of groups; groups in delegation tokens; ACLs for groups and ranges are enforced
//	8       states of nodes; epochs, pins and reasons of assignments; automatic moves
//	9       the topic configs for schema validation are enforced
//	10      the policy of the cluster and protected topics are enforced; desired replication factors;
//	        base terms of copies
//	11      mirrors; the copy state of topics and partitions
//	12      recoveries of salvaged partitions; the losses of mirrored partitions;
//	        preferred racks for leaders are applied
//	13      the topic configs of work queues are enforced; finished ranges of share groups are copied
//	14      tenants are enforced
const Format = "chronik.format"

// formatRead is the newest format that this program reads.
const formatRead = 14

// OldestFormat is the newest format that the previous release reads. Every member has to read it.
const OldestFormat = 12

// Registered returns the features with which a broker registers: those that it supports, and its Format. The
// map belongs to the caller.
func Registered() Ranges {
	served := Supported()
	served[Format] = Range{1, formatRead}
	return served
}

// Initial returns the levels that a new cluster begins with: the highest, except for KRaftVersion, which
// administrators of Kafka raise where the configuration lists the voters. The map belongs to the caller.
func Initial() map[string]int32 {
	levels := map[string]int32{}
	for name, served := range Supported() {
		levels[name] = served.Max
	}
	delete(levels, KRaftVersion)
	return levels
}
