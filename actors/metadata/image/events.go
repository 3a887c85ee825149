package image

import (
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// Event describes the changes of a command. It comes with the image that has them.
type Event interface{ isEvent() }

// Rejected says that a command did not fit the image and changed nothing. Err wraps ErrConflict.
type Rejected struct{ Err error }

// ClusterFormed says that the cluster got its id.
type ClusterFormed struct{ ClusterID string }

// BrokerRegistered says that a broker registered. Previous is its registration before, or nil. Topics are
// those whose replicas on that broker have other ids now, since it lost its data directory.
type BrokerRegistered struct {
	Broker, Previous *Broker
	Topics           []*Topic
}

// BrokerUnregistered says that a broker was removed. Broker is its last registration, or has only the id if
// it never registered.
type BrokerUnregistered struct{ Broker *Broker }

// BrokerExpected says that a broker is expected to register.
type BrokerExpected struct{ Expected ExpectedBroker }

// PartitionsReassigned says that partitions of a topic have new target replicas, or a new order of
// replicas.
type PartitionsReassigned struct {
	Topic      *Topic
	Partitions []int32
	Refounded  []Refounded
}

// Refounded describes an unclean recovery: a partition got a new Raft group because the old one had lost
// its quorum. It continues with the logs on the brokers in Kept, and is empty if there are none.
type Refounded struct {
	Topic     string
	Partition int32
	Kept      []int32
}

// ReassignmentCompleted says that a partition has reached its target replicas.
type ReassignmentCompleted struct {
	Topic     *Topic
	Partition int32
}

// PlacementAltered says that the state of a node, or a switch of the reconciler, has changed.
type PlacementAltered struct {
	Unpinned bool // What was placed by hand is released. The answer to a forwarded request does not have it.
}

// TopicCreated says that there is a new topic.
type TopicCreated struct{ Topic *Topic }

// TopicDeleted says that a topic was deleted. Topic is its last state.
type TopicDeleted struct{ Topic *Topic }

// PartitionsCreated says that a topic has more partitions, those from index From on.
type PartitionsCreated struct {
	Topic *Topic
	From  int32
}

// TopicConfigured says that the configs of a topic changed.
type TopicConfigured struct{ Topic *Topic }

// BrokerConfigured says that the dynamic configs of a broker changed, or those of all brokers.
type BrokerConfigured struct {
	Broker  int32
	Default bool // of all brokers; Broker means nothing then
}

// GroupConfigured says that the dynamic configs of a consumer group changed.
type GroupConfigured struct{ Group string }

// ClientMetricsConfigured says that the client metrics subscription of this name changed.
type ClientMetricsConfigured struct{ Name string }

// ProducerIDsAllocated says that a broker was given the producer ids [First, First+Count).
type ProducerIDsAllocated struct {
	Broker       int32
	First, Count int64
}

// FeaturesUpdated says at which levels features were finalized; level 0 is off.
type FeaturesUpdated struct{ Levels map[string]int32 }

// ACLsAltered says which ACLs were added and which removed.
type ACLsAltered struct{ Added, Removed []acl.Binding }

// MembersAltered says which memberships were added and which removed.
type MembersAltered acl.MemberChange

// CredentialAltered says that a SCRAM credential was set or removed.
type CredentialAltered struct {
	Key     users.Key
	Removed bool
}

// QuotaAltered says that the quotas of an entity changed.
type QuotaAltered struct{ Entity quotas.Entity }

// TokensAltered says which delegation token, if any, was added or got a new expiry time, and which were
// removed.
type TokensAltered struct {
	ID      string
	Expires int64 // milliseconds since 1970
	Removed []string
}

func (ClientMetricsConfigured) isEvent() {}

func (Rejected) isEvent()              {}
func (ClusterFormed) isEvent()         {}
func (BrokerRegistered) isEvent()      {}
func (BrokerUnregistered) isEvent()    {}
func (BrokerExpected) isEvent()        {}
func (PartitionsReassigned) isEvent()  {}
func (ReassignmentCompleted) isEvent() {}
func (PlacementAltered) isEvent()      {}
func (TopicCreated) isEvent()          {}
func (TopicDeleted) isEvent()          {}
func (PartitionsCreated) isEvent()     {}
func (TopicConfigured) isEvent()       {}
func (BrokerConfigured) isEvent()      {}
func (GroupConfigured) isEvent()       {}
func (ProducerIDsAllocated) isEvent()  {}
func (FeaturesUpdated) isEvent()       {}
func (ACLsAltered) isEvent()           {}
func (CredentialAltered) isEvent()     {}
func (MembersAltered) isEvent()        {}
func (QuotaAltered) isEvent()          {}
func (TokensAltered) isEvent()         {}
