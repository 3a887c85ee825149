package controller

import (
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/storage/wal"
)

// FromDefault means "as configured" for a number of partitions or replicas in a request.
const FromDefault = -1

// CreateTopic makes a topic, with a number of partitions and replicas or with an assignment of its own.
type CreateTopic struct {
	Name              string
	Partitions        int32              // FromDefault, or at least 1
	ReplicationFactor int16              // FromDefault, or at least 1
	Assignments       []Assignment       // if not empty, the two numbers are FromDefault
	Configs           map[string]*string // nil values are refused
	ValidateOnly      bool               // validate the request and change nothing
	// ID is the id of a topic that is being restored, under which the bucket has its records. If it is
	// zero, a new id is generated.
	ID image.TopicID
}

// Assignment says which brokers hold a partition, the preferred leader first.
type Assignment struct {
	Partition int32
	Brokers   []int32
}

// DeleteTopic removes a topic, which has a name or an id.
type DeleteTopic struct {
	Name string
	ID   image.TopicID // looked at only if there is no name
}

// CreatePartitions raises the number of partitions of a topic to Count.
type CreatePartitions struct {
	Topic        string
	Count        int32
	Assigned     bool      // Assignments holds one list of brokers for each new partition
	Assignments  [][]int32 //
	ValidateOnly bool
	// Mirrored says that the mirror of the topic asks. It runs on the controller, so the request is never
	// forwarded.
	Mirrored bool
}

// Operation is the operation of an AlterConfig on one config.
type Operation int8

// The operations of IncrementalAlterConfigs (KIP-339).
const (
	Set      Operation = 0
	Delete   Operation = 1
	Append   Operation = 2 // to a list
	Subtract Operation = 3 // from a list
)

// Change is one operation on one config.
type Change struct {
	Name      string
	Operation Operation
	Value     string
}

// AlterConfig changes the dynamic configs of a topic, a consumer group, a client metrics subscription
// (KIP-714), a broker, or all brokers. Either all changes are made or none.
type AlterConfig struct {
	Topic         string
	Group         string
	ClientMetrics string // if all three are empty, the target is a broker
	Broker        int32
	AllBrokers    bool
	Changes       []Change
	Replace       bool // unlisted configs return to their defaults (the older AlterConfigs)
	ValidateOnly  bool
}

// RegisterBroker registers a running broker. It may be repeated at any time.
type RegisterBroker struct {
	ID        int32
	Directory [16]byte
	Endpoints []image.Endpoint
	Rack      string
	Raft      string // address that the other brokers reach it at; "" on a cluster of one
	// Empty says that the broker's directory holds nothing of the metadata log yet.
	Empty    bool
	Features features.Ranges // the feature levels that the broker supports

	// CheckedVersion is the image version at which the broker's old disk was found safe to replace (see
	// QuorumCheck.CanReplaceDisk), or 0 if it was not checked. Only the controller sets it.
	CheckedVersion uint64
}

// UnregisterBroker removes a broker that is permanently gone, or that was expected and will not join. It is
// rejected while the broker hosts replicas: use Drain first.
type UnregisterBroker struct {
	ID int32
	// IfDraining rejects the request if the drain has been cancelled. Such a request is never forwarded.
	IfDraining bool
}

// ExpectBroker announces a new broker, so that the other brokers admit it.
type ExpectBroker struct {
	ID          int32
	Raft, Kafka string // addresses
}

// ReassignPartition gives a partition replicas on other brokers (KIP-455).
type ReassignPartition struct {
	Topic         string
	Partition     int32
	Brokers       []int32 // the preferred leader first; nil cancels the reassignment in progress
	AllowRFChange bool    // the number of replicas may change
}

// ForceReconfigure performs unclean recovery for partitions of one topic. It replaces Raft groups that have
// lost their quorum, or records replicas as permanently lost. It is built from the results of
// QuorumCheck.PlanRecovery. Entries that are stale by the time the controller sees them are skipped, and
// the reply lists only what was done.
type ForceReconfigure struct {
	ID         image.TopicID
	Version    uint64 // the image version when the replica states were requested
	Partitions []Reconfiguration
}

// Reconfiguration is the forced reconfiguration of one partition.
type Reconfiguration struct {
	Partition   int32
	Group       wal.GroupID       // the Raft group whose replica states were collected
	Lost        []image.ReplicaID // replicas that will never come back
	NewGroup    bool              // replace Group with a new Raft group
	Seeds       []image.ReplicaID // replicas whose logs seed the new group; if none, it starts empty
	Unreachable []int32           // unreachable brokers that the plan assumes to be gone
	Unclean     bool              // the new group may lack acknowledged records, which the image reports
	// GivenUp is a replica whose disk has failed, or 0. Without NewGroup it gets a new id.
	GivenUp image.ReplicaID
	// Salvaged and Skips are those of group.RecoveryPlan.
	Salvaged, Skips bool
	// Truncation has the seeds give up the end of their logs. Only its Since, End and Open count.
	Truncation *image.Truncation
}

// CompleteReassignment reports that the Raft group of a partition has exactly the replicas in Target as its
// voters. It is idempotent.
type CompleteReassignment struct {
	ID        image.TopicID
	Partition int32
	Target    []image.ReplicaID // in any order
	Epoch     uint64            // of the assignment that the group has reached
}

// UpdateFeatures finalizes features at other levels (KIP-584), all of them or none.
type UpdateFeatures struct {
	Updates      []features.Update
	ValidateOnly bool
}

// AllocateProducerIDs allocates the next block of producer ids to a broker.
type AllocateProducerIDs struct {
	Broker int32
	Count  int32
}

// FormCluster bootstraps a new cluster: it sets the cluster id, the feature levels and the first user.
type FormCluster struct {
	ClusterID string
	Features  map[string]int32
	Founders  []int32 // initial voters of the metadata log; nil for a single node
	// First is a user that can authenticate from the start and has all permissions. An empty name means
	// none.
	First users.Account
}
