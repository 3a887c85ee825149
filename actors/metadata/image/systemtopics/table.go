package systemtopics

import "strings"

// The names of the system topics.
const (
	Offsets      = "__consumer_offsets"
	Transactions = "__transaction_state"
	ShareState   = "__share_group_state"
	Audit        = "__chronik_audit"
	Import       = "__chronik_import"
	Schemas      = "_schemas"
)

// Feature is the part of the product that uses a topic. Its value is how messages name it.
type Feature string

// The features.
const (
	Coordinators Feature = "the coordinators"
	AuditLog     Feature = "the audit log"
	Importer     Feature = "an import"
	Registry     Feature = "the schema registry"
)

// Topic is a row of the table. Every system topic is exempt from the capacity of the brokers, gets its
// missing replicas without a command, and is not changed by virtue of a wildcard ACL.
type Topic struct {
	Name string
	// Feature uses the topic. While it is on, the topic is guarded: it keeps its partitions, its records, its
	// Policy and its Floors. A topic without a feature is only a reserved name.
	Feature Feature
	// Internal says that Metadata marks the topic as internal, and that clients cannot write to it. Imports
	// and mirrors leave such topics out.
	Internal bool
	// Disposable says that the feature is a client, which can begin anew without the topic. The guard lets
	// clients write to the topic and delete it.
	Disposable bool
	// Policy is the one cleanup.policy under which the topic keeps what its feature needs.
	Policy string
	// Floors are the values below which topic configs must not be lowered.
	Floors map[string]int64
	// Partitions is the broker config with the number of partitions. Without one, the topic has one partition.
	Partitions string
	// Factors are the broker configs of which the largest is the replication factor.
	Factors []string
}

const (
	compact = "compact"

	maxMessageBytes = "max.message.bytes"
	// minMessageBytes is just below the defaults of all versions of Kafka.
	minMessageBytes = 1_000_000

	defaultFactor      = "default.replication.factor"
	offsetsFactor      = "offsets.topic.replication.factor"
	transactionsFactor = "transaction.state.log.replication.factor"
)

var stateFloors = map[string]int64{maxMessageBytes: minMessageBytes}

// All is the table. It must not be changed.
var All = [...]Topic{
	{
		Name: Offsets, Feature: Coordinators, Internal: true, Policy: compact, Floors: stateFloors,
		Factors: []string{offsetsFactor}, Partitions: "offsets.topic.num.partitions",
	},
	{
		Name: Transactions, Feature: Coordinators, Internal: true, Policy: compact, Floors: stateFloors,
		Factors: []string{transactionsFactor}, Partitions: "transaction.state.log.num.partitions",
	},
	{Name: ShareState, Internal: true, Factors: []string{offsetsFactor}}, // That state is in the partitions.
	{
		Name: Audit, Feature: AuditLog, Internal: true, Policy: "delete", Factors: []string{defaultFactor},
		Floors: map[string]int64{ // The retention may be as low as one segment.
			maxMessageBytes: minMessageBytes, "retention.ms": 24 * 60 * 60 * 1000, "retention.bytes": 64 << 20,
		},
	},
	{
		Name: Import, Feature: Importer, Disposable: true, Policy: compact, Floors: stateFloors,
		Factors: []string{defaultFactor, offsetsFactor},
	},
	{
		Name: Schemas, Feature: Registry, Policy: compact, // A low max.message.bytes only refuses large schemas.
		Factors: []string{defaultFactor, offsetsFactor},
	},
}

// Lookup returns the row of a topic, or nil if it is not a system topic.
func Lookup(name string) *Topic {
	if !strings.HasPrefix(name, "_") { // Each produce request asks, and its topics rarely begin so.
		return nil
	}
	for i := range All {
		if All[i].Name == name {
			return &All[i]
		}
	}
	return nil
}

// Has reports whether a topic is a system topic.
func Has(name string) bool { return Lookup(name) != nil }

// Advice returns the sentence with which each refusal by the guard of a topic ends.
func Advice(name string) string {
	return "To lift this guard, run: chronik-server topic set " + name + " deletion.protection=false"
}

// IsRefusal reports whether an error message of the cluster comes from the guard of a topic.
func IsRefusal(name, message string) bool { return strings.HasSuffix(message, Advice(name)) }
