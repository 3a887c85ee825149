package capacity

import (
	"strings"

	"github.com/chronik-go/chronik/protocol"
)

// Resource is a kind of thing that clients make a node hold.
type Resource uint8

// The resources. Their count is NumResources, so that a loop can range over it.
const (
	Replicas Resource = iota
	Groups
	Offsets
	Producers
	TransactionalIDs
	Connections
	FetchSessions
	ShareStates
	ShareSessions
	Metadata
	Schemas
	TelemetryClients
	NumResources
)

// The fixed costs in bytes. Whatever a client can make longer, such as an id, counts with its size besides.
const (
	ReplicaBytes          = 15 << 10
	GroupBytes            = 6 << 10
	IdleGroupBytes        = 560 // its offsets count with their packed size
	OffsetBytes           = 250
	ProducerBytes         = 700 // in each replica that knows the producer, with the copies of a leader
	TransactionalIDBytes  = 250
	ConnectionBytes       = 12 << 10
	TLSConnectionBytes    = 20 << 10
	SessionPartitionBytes = 250
	ShareStateBytes       = 300     // of one share group in one replica
	SharePartitionBytes   = 3 << 10 // of one share group in a partition that it is reading
)

var resources = [NumResources]struct {
	name       string
	user       string        // what its users are
	code       protocol.Code // of a refusal
	reserve    int64         // the divisor of the memory
	isObserved bool          // It has no Ledger; see Account.Observe.
}{
	Replicas:         {"replicas", "topic", protocol.PolicyViolation, 32, true},
	Groups:           {"groups", "ids like", protocol.GroupMaxSizeReached, 32, false},
	Offsets:          {"offsets", "groups like", protocol.InvalidCommitOffsetSize, 32, false},
	Producers:        {"producers", "topic", protocol.ThrottlingQuotaExceeded, 32, true},
	TransactionalIDs: {"transactional ids", "ids like", protocol.CoordinatorNotAvailable, 32, false},
	// The clients of a node that has stored more than its memory must still get in.
	Connections: {"connections", "address", protocol.PolicyViolation, 8, false},
	// As in Kafka, a consumer that gets no session is served without one.
	FetchSessions:    {"fetch sessions", "address", protocol.None, 32, false},
	ShareStates:      {"share states", "topic", protocol.GroupMaxSizeReached, 32, true},
	ShareSessions:    {"share sessions", "groups like", protocol.ShareSessionLimitReached, 32, false},
	Metadata:         {"metadata entries", "kind", protocol.PolicyViolation, 32, true},
	Schemas:          {"schemas", "topic", protocol.PolicyViolation, 32, true},
	TelemetryClients: {"telemetry clients", "address", protocol.ThrottlingQuotaExceeded, 32, false},
}

// String returns the name of the resource, in the plural.
func (r Resource) String() string { return resources[r].name }

// Amount is a number of things, with their memory.
type Amount struct{ Count, Bytes int64 }

// Of returns the amount of count things that cost the same.
func Of(count, bytesEach int) Amount { return Amount{int64(count), int64(count) * int64(bytesEach)} }

// Plus returns the sum of two amounts.
func (a Amount) Plus(other Amount) Amount {
	return Amount{a.Count + other.Count, a.Bytes + other.Bytes}
}

// Negated returns the amount that undoes a.
func (a Amount) Negated() Amount { return Amount{-a.Count, -a.Bytes} }

// maxUserBytes bounds the result of UserOf, apart from its star.
const maxUserBytes = 64

// UserOf returns the user of a group id or a transactional id. Programs make such ids from a name and a
// number or a UUID, so a star replaces the id from the first word with a digit on: "report-*".
func UserOf(id string) string {
	head := id[:min(len(id), maxUserBytes)]
	if digit := strings.IndexAny(head, "0123456789"); digit >= 0 {
		if head = head[:digit]; strings.ContainsAny(head, "-_.:/ ") {
			head = head[:strings.LastIndexAny(head, "-_.:/ ")+1]
		}
	}
	if head == id {
		return id
	}
	return head + "*"
}
