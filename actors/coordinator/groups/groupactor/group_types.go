package groupactor

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/coordinator/groups/share"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// epochGroup is a consumer (KIP-848), share (KIP-932) or streams (KIP-1071) group, in which the coordinator
// computes the assignment and members have epochs. A call changes the group at once; Settle confirms or rolls
// back the changes since the last Settle.
type epochGroup interface {
	rebalancer
	Type() string // Kafka's name of the group type, which is also the protocol type
	StateName() string
	Epoch() int32
	Size() int      // members
	Recorded() bool // whether the group has records in the log, counting uncommitted ones

	HasMember(id string) bool
	// MemberBytes returns the memory of a member, or 0 if it is unknown.
	MemberBytes(id string, instance *string) int64
	// ConsumedTopics returns the topics that the members subscribe to. Names may be repeated.
	ConsumedTopics() []string
	// Configure applies the broker's settings, overridden by the group's own configs.
	Configure(settings *Settings, own map[string]string)
	// Answer handles a request. It returns the response, a protocol.Code, the stateOpID of an operation to
	// wait for, or nil if this group type does not support the request. A rejected request writes nothing.
	Answer(now time.Time, client classic.Client, body any, at topics) any
	Tick(now time.Time, at topics)
	EndSessions(now time.Time)  // lets the next Tick remove all members
	Next() time.Time            // when Tick is next due; zero if never
	NextNewDeadline() time.Time // earliest deadline set since the previous call; zero if none
	Remove()                    // writes the tombstones of an empty group
	Take() []batch.Record
	Settle(committed bool)

	// Committers returns the validator of offset requests, or nil if this group type has no committed
	// offsets.
	Committers() committers
}

// committers validates the offset commits and fetches of a group's members.
type committers interface {
	CheckCommit(epoch int32, id string, version int16) protocol.Code
	StaleCommit(epoch int32, id, topic string, index int32) bool
	CheckFetch(epoch int32, id *string) protocol.Code
	SubscribesTo(topic string) bool
}

// kind describes one type of epoch-based group. A new type needs a state machine, an adapter to epochGroup
// (see consumers.go), record formats, and cases in kindOf, kindIn, Invalid and Creates.
type kind struct {
	// begin returns the new group for a request, or an error. At this point the core has a classic group,
	// which may be an empty placeholder.
	begin func(c *core, now time.Time, body any, at topics) (epochGroup, error)
	// refused returns the response for an error of begin.
	refused func(body any, err error) any
	// restore builds the group from the latest value of each key. On an error it also returns an empty group.
	restore func(c *core, values map[records.EpochGroupKey][]byte, now time.Time) (epochGroup, error)
}

// kindOf returns the type of groups that a request may make, nil if it makes none.
func kindOf(body any) *kind {
	switch body.(type) {
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return &consumerKind
	case *kmsg.ShareGroupHeartbeatRequest, share.AlterOffsets:
		return &shareKind
	case *kmsg.StreamsGroupHeartbeatRequest:
		return &streamsKind
	}
	return nil
}

// kindIn returns the type of the group that records belong to. Each type has a record for its epoch.
func kindIn(values map[records.EpochGroupKey][]byte) *kind {
	for key := range values {
		switch key.Kind {
		case records.ShareEpochKind:
			return &shareKind
		case records.StreamsEpochKind:
			return &streamsKind
		}
	}
	return &consumerKind
}
