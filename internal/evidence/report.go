package evidence

import (
	"slices"
	"time"
)

// Report is a node's answer to a Query. It leaves out the topics that the caller may not describe.
type Report struct {
	Error      string              `json:"error,omitempty"`     // why the query was refused
	Histories  map[string]*History `json:"histories,omitempty"` // by group, if the group has answered
	Fetches    []Fetch             `json:"fetches,omitempty"`
	Denials    []Denial            `json:"denials,omitempty"`
	Throttles  []Throttle          `json:"throttles,omitempty"`
	Incomplete bool                `json:"incomplete,omitempty"` // Some fetches or denials are missing.
}

// History is what a coordinator has seen of a group since it has loaded the group.
type History struct {
	Observed   time.Duration   `json:"observed"`             // for how long
	Rebalances []Rebalance     `json:"rebalances,omitempty"` // the latest causes, oldest first
	Awaited    []Member        `json:"awaited,omitempty"`    // the members that a rebalance waits for
	Commits    []Commit        `json:"commits,omitempty"`
	NonMembers []Client        `json:"non_members,omitempty"` // have asked for offsets while it was empty
	Pending    []PendingCommit `json:"pending,omitempty"`
}

// Member is a present or former member of a group.
type Member struct {
	Name string `json:"member"` // the instance id of a static member, and otherwise the member id
	Client
}

// Cause is why a rebalance has begun.
type Cause string

// The causes of a rebalance.
const (
	Joined           Cause = "joined"
	Rejoined         Cause = "rejoined" // with another subscription, or to ask for a new assignment
	Left             Cause = "left"
	SessionTimeout   Cause = "session_timeout"
	RebalanceTimeout Cause = "rebalance_timeout"
)

// Rebalance is one cause of a rebalance. Causes with the same Epoch belong to the same rebalance.
type Rebalance struct {
	Member
	Cause  Cause         `json:"cause"`
	Reason string        `json:"reason,omitempty"` // in the client's words (KIP-800)
	Epoch  int32         `json:"epoch"`            // the generation or group epoch that it has ended
	Age    time.Duration `json:"age"`
}

// Partition identifies a partition.
type Partition struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
}

// Commit describes the offset commits of a group in one partition.
type Commit struct {
	Partition
	Still    time.Duration `json:"still"`              // since the offset has changed, at most History.Observed
	Interval time.Duration `json:"interval,omitempty"` // the usual time between commits; 0 if unknown
	By       *Client       `json:"by,omitempty"`       // the last committer, unless it was a member
}

// PendingCommit is a transaction that has sent offsets and has not ended.
type PendingCommit struct {
	ProducerID int64         `json:"producer_id"`
	Age        time.Duration `json:"age"`
	Partitions []Partition   `json:"partitions"`
}

// Fetch describes how an open connection reads one partition.
type Fetch struct {
	Client
	Partition
	ShareGroup string        `json:"share_group,omitempty"`
	Idle       time.Duration `json:"idle"` // since the wait of the last request has ended

	Offset    int64 `json:"offset"`              // of the last request
	Code      int16 `json:"code,omitempty"`      // its error
	Committed bool  `json:"committed,omitempty"` // It had the isolation level read_committed.
	Behind    bool  `json:"behind,omitempty"`    // There were records for it.
	Served    bool  `json:"served,omitempty"`    // The connection has ever got records of the partition.
	// From is the offset at which the connection has begun to get records, after a Pause or longer without any.
	// Busy is the time since then. For a share consumer, Busy is how long it has had records without
	// acknowledging any.
	From int64         `json:"from"`
	Busy time.Duration `json:"busy"`
}

// Pause is the time without records after which Fetch.From is set anew.
const Pause = 10 * time.Second

// Denial is an operation that the ACLs have denied to a client, and still deny.
type Denial struct {
	Client
	Principal string        `json:"principal,omitempty"` // only for callers who may describe the cluster
	Operation string        `json:"operation"`
	Topic     string        `json:"topic,omitempty"` // If it is empty, the operation was on the group.
	Group     string        `json:"group,omitempty"` // It is empty if the request has named no group.
	Age       time.Duration `json:"age"`
	// ReadableGroups are the groups of the query that the principal may read, as Clip returns them. The list
	// is nil if the request has named a group, or if the node is too old to tell.
	ReadableGroups []string `json:"readable_groups,omitzero"`
}

// MayConcern reports whether a denial that names no group can be that of a consumer of a group. The client id
// and the host do not settle that, since different users may share both.
func (d Denial) MayConcern(group string) bool {
	return d.ReadableGroups == nil || slices.Contains(d.ReadableGroups, Clip(group))
}

// Throttle says that a quota has delayed a client.
type Throttle struct {
	Client
	Quota string        `json:"quota"`
	Limit float64       `json:"limit,omitempty"` // only for callers who may describe quotas
	Delay time.Duration `json:"delay"`           // the length of the last delay
	Age   time.Duration `json:"age"`             // since that delay has ended
}
