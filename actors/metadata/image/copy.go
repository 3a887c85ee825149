package image

import (
	"encoding/json"
	"path"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/protocol"
)

// CopyConfig is the topic config that holds a Copy as JSON.
const CopyConfig = "internal.copy"

// CopyPhase says who may write to a topic or to a partition. Package actors/partition has the table of what
// each phase admits.
type CopyPhase string

// The phases. Those with a comment occur only in a topic or only in a partition.
const (
	Writable  CopyPhase = ""
	Importing CopyPhase = "importing"
	Following CopyPhase = "following"
	Sealed    CopyPhase = "sealed"

	Promoting CopyPhase = "promoting" // The topic still follows, until its source has ended.
	Promoted  CopyPhase = "promoted"  // The topic is writable, and its mirror remembers it.
	Drilling  CopyPhase = "drilling"  // The topic is writable, until a discard takes it back to its fork.

	Restoring CopyPhase = "restoring" // The partition takes the records of a backup.
	Adopting  CopyPhase = "adopting"  // The partition waits for its segments in the bucket.
	Failed    CopyPhase = "failed"    // The partition cannot follow its source any further.
	Aborting  CopyPhase = "aborting"  // The partition has forked, and aborts its open transactions.
)

// Copy is the state of a topic that an import or a mirror fills, or that a standby cluster has sealed. It is
// the target of the topic's partitions, whose own logs say how far they have got.
//
//	phase      by                 next
//	(none)     import             importing
//	           mirror add         following
//	           a standby cluster  sealed
//	importing  import             (none)
//	following  mirror promote     promoting
//	           mirror failover    promoted, or drilling with --drill
//	drilling   mirror discard     following
//	promoting  the mirror         promoted, or following at the deadline
//	promoted   mirror remove      (none); otherwise as (none)
//	sealed     the standby        (none), if it gives the promotion up
//	           mirror reverse     following
type Copy struct {
	Phase CopyPhase `json:"phase"`
	// Version is the version of the image that has stored this state. A request names that of the state which
	// it replaces, or 0 for none, and is refused if the topic has another.
	Version uint64 `json:"version,omitempty"`
	// Since is the version at which the partitions last had to change. A request asks for that with 0.
	Since uint64 `json:"since,omitempty"`
	// Retry lets failed partitions check their source again at Since.
	Retry bool `json:"retry,omitempty"`

	Mirror  string `json:"mirror,omitempty"`
	Cluster string `json:"cluster,omitempty"` // the id of the source, or of the standby that has sealed the topic
	Source  string `json:"source,omitempty"`  // the id of the source's topic; "" if the source has no ids
	Paused  bool   `json:"paused,omitempty"`
	// Ends has an offset for each partition. While the topic follows, they are the ends that it had when the
	// mirror adopted it. Once it is promoted, they are the ends of a source that could not be sealed.
	Ends []protocol.Offset `json:"ends,omitempty"`
	// CurrentAt is when an adopted topic last had all that the source had, in Unix milliseconds; 0: unknown.
	CurrentAt int64 `json:"current_at,omitempty"`
	// LostBelow has, by partition, the end of the last range whose records this cluster has given up.
	LostBelow map[int32]protocol.Offset `json:"lost_below,omitempty"`
	// BaseTerm raises Partition.BaseTerm.
	BaseTerm uint64 `json:"base_term,omitempty"`
	// Configs are the topic configs that the mirror has set.
	Configs map[string]string `json:"configs,omitempty"`

	// Attempt identifies a promotion in both clusters. It is the Version of the standby's topic before it.
	Attempt  uint64 `json:"attempt,omitempty"`
	Deadline int64  `json:"deadline,omitempty"` // of the promotion, in Unix milliseconds
	Together int    `json:"together,omitempty"` // how many topics the promotion has
	GivenUp  string `json:"given_up,omitempty"` // what the last promotion still waited for at its deadline
	// ReadOnlyMillis is how long the promotion may keep its source read-only, which it then seals only once the
	// copy has caught up. With 0 it does not wait for the copy, and the seal lasts until the deadline.
	ReadOnlyMillis int64 `json:"read_only_ms,omitempty"`
	// AllowsStaleGroups lets the promotion end although a group with members here lacks the source's offsets.
	AllowsStaleGroups bool `json:"allows_stale_groups,omitempty"`
	// Fences lets a topic that was failed over make its former source read-only, once that can be reached.
	Fences bool `json:"fences,omitempty"`
	// Redirects says that a sealed topic sends its clients to their bootstrap address, if all topics do. In a
	// promotion it asks for that at the source.
	Redirects bool `json:"redirects,omitempty"`
	// Reserved is set in the seals of a standby that takes over a whole mirror. It would never copy new topics.
	Reserved *TopicPatterns `json:"reserved,omitempty"`

	// Frozen keeps the logs as they are until they are truncated. A topic that follows is also Paused then.
	Frozen bool `json:"frozen,omitempty"`
	// Discards says that the topic follows again after a drill, or will once it is no longer frozen.
	Discards bool `json:"discards,omitempty"`
	// CutAt is the time, in Unix milliseconds, of the cut that a failover has gone back to, or is going to.
	CutAt int64 `json:"cut_at,omitempty"`
}

// TopicPatterns stands for the names that match one of Topics and none of Except, with * and ? as wildcards.
type TopicPatterns struct {
	Topics []string `json:"topics"`
	Except []string `json:"except,omitempty"`
}

// Match reports whether a name is among the patterns, which may be nil.
func (p *TopicPatterns) Match(name string) bool {
	matches := func(pattern string) bool {
		matched, _ := path.Match(pattern, name) // A malformed pattern matches nothing.
		return matched
	}
	return p != nil && slices.ContainsFunc(p.Topics, matches) && !slices.ContainsFunc(p.Except, matches)
}

// storedCopy is the value of CopyConfig. It gives a drill the phase Following, so that a source of an older
// release sees a topic that follows it, and does not reverse.
type storedCopy struct {
	Copy
	Drills bool `json:"drills,omitempty"`
}

// ParseCopy reads the value of CopyConfig. The error is a *protocol.Error with INVALID_CONFIG.
func ParseCopy(value string) (*Copy, error) {
	parsed := new(storedCopy)
	phases := []CopyPhase{Writable, Importing, Following, Promoting, Promoted, Sealed}
	if json.Unmarshal([]byte(value), parsed) != nil || !slices.Contains(phases, parsed.Phase) {
		return nil, protocol.Errorf(protocol.InvalidConfig, "Only imports and mirrors can set %s.", CopyConfig)
	}
	if parsed.Drills && parsed.Phase == Following {
		parsed.Phase = Drilling
	}
	return &parsed.Copy, nil
}

// String returns the value of CopyConfig.
func (c Copy) String() string {
	stored := storedCopy{c, c.Phase == Drilling}
	if stored.Drills {
		stored.Phase = Following
	}
	text, _ := json.Marshal(stored) // It has only plain values.
	return string(text)
}

// Is reports whether c, which may be nil, is in one of the phases.
func (c *Copy) Is(phases ...CopyPhase) bool { return c != nil && slices.Contains(phases, c.Phase) }

// Follows reports whether a mirror copies the topic. c may be nil.
func (c *Copy) Follows() bool { return c.Is(Following, Promoting) }

// IsFrozen reports whether c, which may be nil, is Frozen.
func (c *Copy) IsFrozen() bool { return c != nil && c.Frozen }

// InDrill reports whether the topic may have the records of a drill. c may be nil.
func (c *Copy) InDrill() bool { return c.Is(Drilling) || c.IsFrozen() && c.Discards }

// Value returns a copy of c that a request may change, or the zero value if c is nil.
func (c *Copy) Value() Copy {
	if c == nil {
		return Copy{}
	}
	return *c
}

// End returns the entry of Ends for a partition, or 0.
func (c *Copy) End(partition int32) protocol.Offset {
	if int(partition) < len(c.Ends) {
		return c.Ends[partition]
	}
	return 0
}

// HasSource reports whether a mirror or an import still fills a topic, at the offsets of its source.
func HasSource(t *Topic) bool {
	return t.Copy != nil && (t.Copy.Phase == Following || t.Copy.Phase == Promoting || t.Copy.Phase == Importing)
}

// IsHandedOver reports whether a standby has taken over all topics with records of applications, and has
// asked for their clients.
func IsHandedOver(i *Image) (redirects bool) {
	for topic := range i.Topics() {
		switch {
		case topic.Copy.Is(Sealed) && topic.Copy.Redirects:
			redirects = true
		case !systemtopics.Has(topic.Name) && !topic.Copy.Follows():
			return false
		}
	}
	return redirects
}

// readCopy derives Copy and the base terms from the configs of a topic that is not shared yet.
func (t *Topic) readCopy() (err error) {
	value, set := t.Configs[CopyConfig]
	if t.Copy = nil; !set {
		return nil
	}
	if t.Copy, err = ParseCopy(value); err != nil {
		return conflict("topic %s with %s=%s", t.Name, CopyConfig, value)
	}
	if slices.ContainsFunc(t.Partitions, func(p Partition) bool { return p.BaseTerm < t.Copy.BaseTerm }) {
		t.Partitions = slices.Clone(t.Partitions)
		for index := range t.Partitions {
			t.Partitions[index].BaseTerm = max(t.Partitions[index].BaseTerm, t.Copy.BaseTerm)
		}
	}
	return nil
}
