package groups

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/adminclient/transactions"
	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/internal/show"
)

// Kind classifies a Reason. Its values are part of the JSON output.
type Kind string

// The kinds of reasons. docs/use/groups.md explains them.
const (
	NoLeader         Kind = "no_leader"
	DeniedACL        Kind = "denied_acl"
	OffsetOutOfRange Kind = "offset_out_of_range"
	OpenTransaction  Kind = "open_transaction"
	FetchError       Kind = "fetch_error"
	Quota            Kind = "quota"
	Rebalances       Kind = "rebalances"
	SlowRebalance    Kind = "slow_rebalance"
	NoMembers        Kind = "no_members"
	Unassigned       Kind = "unassigned"
	NotFetching      Kind = "not_fetching"
	NotCommitting    Kind = "not_committing"
)

// kinds is the order in which reasons are shown: a cause comes before what may follow from it.
var kinds = []Kind{
	NoLeader, DeniedACL, OffsetOutOfRange, OpenTransaction, FetchError, Quota, Rebalances, SlowRebalance,
	NoMembers, Unassigned, NotFetching, NotCommitting,
}

// String returns the kind in words, for tables.
func (k Kind) String() string {
	if k == DeniedACL {
		return "denied ACL"
	}
	return strings.ReplaceAll(string(k), "_", " ")
}

// Bounds of a diagnosis. What exceeds them is counted.
const (
	maxFacts         = 6 // of a reason
	maxReasonsOfKind = 5
)

// Reason says why a group does not advance. Summary, Facts and Advice are safe for a terminal.
type Reason struct {
	Kind        Kind                      `json:"kind"`
	Summary     string                    `json:"summary"`
	Facts       []string                  `json:"facts,omitempty"`
	Advice      string                    `json:"advice,omitempty"`
	Partitions  map[string][]int32        `json:"partitions,omitempty"` // all that it concerns, by topic
	Clients     []evidence.Member         `json:"clients,omitempty"`    // The member is "" for one that is none.
	Transaction *transactions.Transaction `json:"transaction,omitempty"`

	facts int // including those beyond maxFacts
}

// reasons collects the reasons of a group, and merges those with the same summary.
type reasons struct {
	list      []*Reason
	bySummary map[string]*Reason
}

// add adds a reason with one fact, which may be empty. If p is not nil, the fact is about that partition.
func (r *reasons) add(reason Reason, p *Position, fact string) {
	merged := r.bySummary[reason.Summary]
	if merged == nil {
		if r.bySummary == nil {
			r.bySummary = make(map[string]*Reason)
		}
		merged = &reason
		merged.Partitions = make(map[string][]int32)
		r.list, r.bySummary[reason.Summary] = append(r.list, merged), merged
	}
	if p != nil {
		merged.Partitions[p.Topic] = append(merged.Partitions[p.Topic], p.Partition)
		fact = fmt.Sprintf("%s-%d: %s", show.Text(p.Topic), p.Partition, fact)
	}
	if fact == "" || slices.Contains(merged.Facts, fact) {
		return
	}
	if merged.facts++; merged.facts <= maxFacts {
		merged.Facts = append(merged.Facts, fact)
	}
}

// sorted returns the reasons in the order of kinds, within the bounds.
func (r *reasons) sorted() []Reason {
	all := []Reason{}
	for _, kind := range kinds {
		count := 0
		for _, reason := range r.list {
			if reason.Kind != kind {
				continue
			}
			if reason.facts > maxFacts {
				reason.Facts = append(reason.Facts, "and "+show.Count(int64(reason.facts-maxFacts))+" more")
			}
			if count++; count <= maxReasonsOfKind {
				all = append(all, *reason)
			}
		}
		if more := count - maxReasonsOfKind; more > 0 {
			summary := fmt.Sprintf("And %s of this kind: %s.", show.Counted(more, "more case", "more cases"), kind)
			all = append(all, Reason{Kind: kind, Summary: summary})
		}
	}
	return all
}

// kindsOf returns the distinct kinds of sorted reasons.
func kindsOf(sorted []Reason) []Kind {
	found := []Kind{}
	for _, reason := range sorted {
		found = append(found, reason.Kind)
	}
	return slices.Compact(found)
}

// who names a member, or a client that is none: `member m-1 (client "billing" on 10.0.0.7)`.
func who(m evidence.Member) string {
	client := fmt.Sprintf(`client "%s"`, show.Text(m.ID))
	if m.Host != "" {
		client += " on " + show.Text(m.Host)
	}
	if m.Name == "" {
		return client
	}
	return fmt.Sprintf("member %s (%s)", show.Text(m.Name), client)
}

// capitalized begins a sentence with text, whose first character is an ASCII letter.
func capitalized(text string) string { return strings.ToUpper(text[:1]) + text[1:] }

func roughly(length time.Duration) string {
	return show.Time(max(length.Round(time.Second), time.Second))
}

// argument returns a name for a suggested command, or placeholder if a shell might interpret the name.
func argument(name, placeholder string) string {
	const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
	if name == "" || name[0] == '-' || strings.Trim(name, plain) != "" {
		return placeholder
	}
	return name
}
