package api

import (
	"cmp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/spelling"
	"github.com/chronik-go/chronik/protocol"
)

// The parts that image.Mirror.Without may name.
const (
	ACLs   = "acls"
	Cuts   = "cuts"
	Groups = "groups"
	Users  = "users"
)

const (
	// DefaultMaxLag is how far a mirror may be behind before that is a problem.
	DefaultMaxLag = 30 * time.Second
	// DefaultTimeout is how long a promotion may take.
	DefaultTimeout = 2 * time.Minute
	// DefaultReadOnlyFor is how long a promotion may keep its source read-only.
	DefaultReadOnlyFor = 30 * time.Second
	// MaxCutLag is how far a cut may be behind the copy for a failover to go back to it unasked.
	MaxCutLag = time.Minute
)

// MaxLag returns how far a mirror may be behind.
func MaxLag(mirror *image.Mirror) time.Duration { return cmp.Or(mirror.MaxLag, DefaultMaxLag) }

// Copies reports whether a mirror copies a part such as ACLs.
func Copies(mirror *image.Mirror, part string) bool { return !slices.Contains(mirror.Without, part) }

// SelectionOf returns the topics of a mirror. They include that of the schema registry unless it is excepted,
// because records are useless without their schemas.
func SelectionOf(mirror *image.Mirror) rules.Selection {
	if len(mirror.Topics) == 0 {
		return rules.Select(nil, mirror.Except)
	}
	return rules.Select(append(slices.Clip(mirror.Topics), image.SchemasTopic), mirror.Except)
}

// Add tests a source from all nodes, and stores a mirror or changes its settings. The response is a Plan.
// A setting with its zero value keeps the stored value, unless Reset has its name in JSON.
type Add struct {
	image.Mirror
	// Adopt names the topics of this cluster that go on as copies. The caller has compared their records.
	Adopt  []Adoption `json:"adopt,omitempty"`
	DryRun bool       `json:"dry_run,omitempty"`
	Reset  []string   `json:"reset,omitempty"`
	// Confirm accepts Plan.Risks.
	Confirm bool `json:"confirm,omitempty"`
}

// Adoption is a topic of this cluster as the caller has compared it with the source's.
type Adoption struct {
	Topic string            `json:"topic"`
	ID    string            `json:"id"`
	Ends  []protocol.Offset `json:"ends"`
	// Truncate lets a Diverged topic go back to its forks. The caller has saved what only this cluster has.
	Truncate bool    `json:"truncate,omitempty"`
	Differs  []int32 `json:"differs,omitempty"` // the partitions that have other records before the fork too
	// Kept is PlannedTopic.Kept as the caller has seen it. No partition ends earlier, unless it Differs.
	Kept []protocol.Offset `json:"kept,omitempty"`
}

// Plan says what Add has done, or would do.
type Plan struct {
	Mirror   image.Mirror   `json:"mirror"`
	Replaces bool           `json:"replaces"` // a mirror of that name, which has not ended
	Topics   []PlannedTopic `json:"topics"`
	Notes    []string       `json:"notes"`
	Refusals []string       `json:"refusals"` // If there are any, nothing is stored.
	// Risks has a sentence for each change of a setting that may lose data or let somebody in.
	Risks []string `json:"risks,omitempty"`
}

// The values of PlannedTopic.State.
const (
	New      = "new"      // This cluster has no such topic.
	Mirrored = "mirrored" // It follows the mirror already.
	Empty    = "empty"    // It has never had a record here, and the mirror takes it over.
	Exists   = "exists"   // It has records here, and needs an Adoption.
	Returns  = "returns"  // The source's topic has forked from it, and it ends there. It needs an Adoption.
	Diverged = "diverged" // The source's topic has forked from it, and it ends elsewhere. See Truncates.
)

// PlannedTopic is a selected topic of the source.
type PlannedTopic struct {
	Name       string `json:"name"`
	Partitions int    `json:"partitions"`
	State      string `json:"state"`
	Compacted  bool   `json:"compacted,omitempty"`

	// The following fields describe the topic of this cluster, if it is not New or Mirrored.
	ID   string            `json:"id,omitempty"`
	Ends []protocol.Offset `json:"ends,omitempty"`
	// Stable has the last stable offsets.
	Stable []protocol.Offset `json:"stable,omitempty"`
	Forks  []partition.Fork  `json:"forks,omitempty"` // of the source's partitions, with Returns and Diverged
	// Final says that it is sealed and has no open transaction, so that Ends cannot change.
	Final bool `json:"final,omitempty"`
	// Truncates says that a Diverged topic takes an Adoption once it is Final. Otherwise it has to be deleted.
	Truncates bool `json:"truncates,omitempty"`
	// Kept has the offsets at which the partitions end after that. One that is below its fork is copied again
	// from there, or from its entry of SourceStarts.
	Kept         []protocol.Offset `json:"kept,omitempty"`
	SourceStarts []protocol.Offset `json:"source_starts,omitempty"`
	Differs      []int32           `json:"differs,omitempty"` // as in Adoption, as far as the leader epochs tell
}

// Action is what a Change does.
type Action string

// The actions.
const (
	Promote  Action = "promote"
	Failover Action = "failover"
	Pause    Action = "pause"
	Resume   Action = "resume"
	Limit    Action = "limit"
	Remove   Action = "remove"
	// Seal makes ordinary topics read-only before their Diverged records are saved. It needs no mirror.
	Seal Action = "seal"
	// Check changes nothing in either cluster, and fails with what a promotion would wait for.
	Check Action = "check"
	// Freeze stops the topics for a Failover, so that the records beyond the cut can be saved.
	Freeze Action = "freeze"
	// Discard ends a drill.
	Discard Action = "discard"
)

// Change changes a mirror, or some of its topics. It may be repeated. The response is Changed, and comes once
// the metadata has the change; the partitions follow.
type Change struct {
	Name    string        `json:"name"`
	Action  Action        `json:"action"`
	Topics  []string      `json:"topics,omitempty"`     // names and patterns; none: the whole mirror
	Timeout time.Duration `json:"timeout_ns,omitempty"` // of Promote; 0: DefaultTimeout
	Rate    int64         `json:"rate,omitempty"`       // of Limit, in bytes per second; 0: no limit
	DryRun  bool          `json:"dry_run,omitempty"`

	// The following fields are for Promote and Check; see those of image.Copy.
	ReadOnlyFor      time.Duration `json:"read_only_for_ns,omitempty"` // 0: DefaultReadOnlyFor
	NoCatchUp        bool          `json:"no_catch_up,omitempty"`      // The source is sealed at once.
	Redirect         bool          `json:"redirect,omitempty"`
	AllowStaleGroups bool          `json:"allow_stale_groups,omitempty"`

	// AsIs lets Failover and Remove open the topics as they are, whether or not the source answers.
	AsIs bool `json:"as_is,omitempty"`

	// The following fields are for Failover and Freeze.
	Drill         bool `json:"drill,omitempty"`
	Consistent    bool `json:"consistent,omitempty"`     // It goes back to a cut of any age, and fails without one.
	AbandonSource bool `json:"abandon_source,omitempty"` // The source may answer.
	Fence         bool `json:"fence,omitempty"`          // the default; see image.Copy.Fences
	NoFence       bool `json:"no_fence,omitempty"`
	// CutAt names the cut of Freeze, in Unix milliseconds, and says that the later records are saved.
	CutAt int64 `json:"cut_at,omitempty"`
}

// ReadOnlyBudget returns the value for image.Copy.ReadOnlyMillis.
func (c *Change) ReadOnlyBudget() time.Duration {
	if c.NoCatchUp {
		return 0
	}
	return cmp.Or(c.ReadOnlyFor, DefaultReadOnlyFor)
}

// Changed is the response to Change.
type Changed struct {
	Topics []string `json:"topics"` // that the change is about
	Notes  []string `json:"notes,omitempty"`
	// Checked says that the node has looked for what a Failover or Remove would lose.
	Checked bool `json:"checked,omitempty"`
	// SourceGone says that the source was probed, and has not answered.
	SourceGone bool `json:"source_gone,omitempty"`
	// Cut is what a failover goes back to. It is nil if no topic goes back.
	Cut *Cut `json:"cut,omitempty"`
	// Discarded counts the offsets that Discard removes.
	Discarded int64 `json:"discarded,omitempty"`
}

// Cut is a moment at which each transaction of the source was whole.
type Cut struct {
	At     time.Time  `json:"at"`
	Topics []CutTopic `json:"topics"`
}

// CutTopic says where the partitions of a topic end, and where they go back to.
type CutTopic struct {
	Name  string            `json:"name"`
	ID    string            `json:"id"`
	Ends  []protocol.Offset `json:"ends"`
	Forks []partition.Fork  `json:"forks"`
}

// Read asks a node for committed records of a partition of a source. The response is Records.
type Read struct {
	Mirror    image.Mirror    `json:"mirror"` // which need not be stored
	Topic     string          `json:"topic"`
	Partition int32           `json:"partition"`
	Offset    protocol.Offset `json:"offset"`
	OneBatch  bool            `json:"one_batch,omitempty"` // Otherwise the response has as many as fit.
}

// Records is the response to Read. If the offset is below Start or not below Stable, it has no batches.
type Records struct {
	Batches []byte                                               `json:"batches"`
	Aborted []kmsg.FetchResponseTopicPartitionAbortedTransaction `json:"aborted"`
	Start   protocol.Offset                                      `json:"start"`
	Stable  protocol.Offset                                      `json:"stable"`
}

// Describe asks for the Status of one mirror, or of all if Name is empty.
type Describe struct{ Name string }

// Few names some of many things.
func Few(names []string) string { return spelling.List(names, ", ", 3) }

// AppendNote adds a sentence that ends with a few of the names, unless there are none.
func AppendNote(notes []string, beginning string, names []string) []string {
	if len(names) == 0 {
		return notes
	}
	return append(notes, beginning+Few(names)+".")
}

// SavedInfix is in the name of each topic to which a failover or mirror reverse saves records.
const SavedInfix = "-unmirrored-"
