package api

import (
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
)

// CurrentWithin is the greatest age at which a partition counts as current.
const CurrentWithin = 5 * time.Second

// State is the state of a mirror, a topic or a partition. A topic has that of its least advanced partition.
type State string

// The states.
const (
	Unknown   State = "unknown" // No leader has reported on the partition.
	Failed    State = "failed"
	Paused    State = "paused"
	Promoting State = "promoting"
	Behind    State = "behind"  // It follows, and is not known to be current.
	Current   State = "current" // It has all that the source had at most CurrentWithin ago.
	Promoted  State = "promoted"
)

// States has all states, the least advanced first.
var States = []State{Unknown, Failed, Paused, Promoting, Behind, Current, Promoted}

// Status is the response to Describe.
type Status struct {
	Mirrors []Mirror `json:"mirrors"`
}

// Progress says how far something follows its source.
type Progress struct {
	State State `json:"state"`
	// Lag counts the offsets that were missing at the last contact. It is nil unless all partitions had one.
	Lag *int64 `json:"lag"`
	// Age is the time since the source last had nothing more, in seconds. It is nil if that is not known.
	Age *float64 `json:"age_seconds"`
}

// Mirror is the status of one mirror.
type Mirror struct {
	Settings image.Mirror `json:"settings"`
	Progress
	// Parts has what is copied besides records, in the order of the constants for Part.Name.
	Parts    []Part   `json:"parts"`
	Topics   []Topic  `json:"topics"`
	Uncopied []string `json:"uncopied,omitempty"` // selected topics of the source that cannot be copied
	Waiting  string   `json:"waiting,omitempty"`  // what a promotion waits for
	// CutAge is the age, in seconds, of the cut that a consistent failover goes back to; nil if none is known.
	CutAge *float64 `json:"cut_age_seconds,omitempty"`
	// Redirected says that a promotion has had the source send its clients to their bootstrap address.
	Redirected bool     `json:"redirected,omitempty"`
	Problems   []string `json:"problems"`
	Notes      []string `json:"notes"`
}

// The values of Part.Name besides ACLs, Groups and Users.
const (
	Topics  = "topics"
	Schemas = "schemas"
)

// Part says when something was last copied in full.
type Part struct {
	Name    string   `json:"name"`
	Age     *float64 `json:"age_seconds"` // nil: not since the controller has changed
	Problem string   `json:"problem,omitempty"`
	Off     string   `json:"off,omitempty"` // why it is not copied
}

// Topic is the status of one topic.
type Topic struct {
	Name string `json:"name"`
	Progress
	Problem    string      `json:"problem,omitempty"`
	Promoted   bool        `json:"promoted"`              // in the metadata; its partitions follow within moments
	FailedOver bool        `json:"failed_over,omitempty"` // It was promoted as it was, and may lack records.
	Deadline   time.Time   `json:"deadline,omitzero"`     // of its promotion
	GivenUp    string      `json:"given_up,omitempty"`    // what its last promotion waited for in vain
	Drill      bool        `json:"drill,omitempty"`       // It is failed over until mirror discard.
	CutAt      time.Time   `json:"cut_at,omitzero"`       // that its failover has gone back to
	Partitions []Partition `json:"partitions"`
}

// Partition is the status of one partition, as its leader reports it.
type Partition struct {
	Index int32 `json:"partition"`
	Progress
	Node      int32           `json:"node"`
	Epoch     int32           `json:"leader_epoch"`
	Start     protocol.Offset `json:"start"`
	Stable    protocol.Offset `json:"stable"`
	End       protocol.Offset `json:"end"`
	SourceEnd protocol.Offset `json:"source_end"` // at the last contact, or -1
	Problem   string          `json:"problem,omitempty"`
	// Open counts the transactions that a failover would abort.
	Open int             `json:"open_transactions,omitempty"`
	Fork *partition.Fork `json:"fork,omitempty"` // once it is promoted
}
