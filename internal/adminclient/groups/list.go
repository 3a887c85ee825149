package groups

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// unknown is what tables have for what is not known, and none for what there is not.
const (
	unknown = "?"
	none    = "-"
)

// List prints one line for each group.
type List struct {
	Group []string // Names, or patterns with * and ?.
	Ages  int      // The limit on partitions whose time lag is measured. 0 means maxAges; see NoAges.
	Topic string   // If it is set, only the groups that read this topic are listed, with their lag in it.

	MembersOnly bool // No offsets are fetched, so the lag is unknown and Topic has no effect.
	SkipMissing bool // Group has exact names, and those that do not exist are left out.
	RequireAll  bool // Run prints the list and then fails if a node has not listed its groups.
}

// NoAges is the value of Ages with which no record is read, so that only the lag in offsets is known,
// and no reasons.
const NoAges = -1

// Summary holds the figures of a group. Unknown values are nil.
type Summary struct {
	Name           string   `json:"name"`
	Type           string   `json:"type"`
	State          string   `json:"state"`
	Members        int      `json:"members"`
	Topics         *int64   `json:"topics"`
	Lag            *int64   `json:"lag"`
	TimeLag        *float64 `json:"lag_seconds"`
	TimeLagAtLeast bool     `json:"lag_seconds_at_least,omitempty"`

	LagAtLeast    bool   `json:"lag_at_least,omitempty"`
	NothingToRead bool   `json:"nothing_to_read,omitempty"`
	Reasons       []Kind `json:"reasons"`             // why the group does not advance
	Unchecked     bool   `json:"unchecked,omitempty"` // There may be further reasons.
}

// Stuck returns the reasons in words. Without any, it is "?" if not all could be checked, and otherwise "".
func (s *Summary) Stuck() string {
	words := make([]string, len(s.Reasons))
	for i, kind := range s.Reasons {
		words[i] = kind.String()
	}
	if len(words) == 0 && s.Unchecked {
		return unknown
	}
	return strings.Join(words, ", ")
}

// Result returns the summaries of the groups.
func (l *List) Result(s *ops.Session) ([]*Summary, error) {
	c, err := connect(s)
	if err != nil {
		return nil, err
	}
	groups, err := l.read(c, withMembers)
	return summarize(groups), err
}

func summarize(groups []*Group) []*Summary {
	summaries := make([]*Summary, len(groups))
	for i, g := range groups {
		summaries[i] = &Summary{
			Name: g.Name, Type: g.Type, State: g.State, Members: len(g.Members), Topics: new(int64(len(g.topics()))),
			Lag: g.Lag, LagAtLeast: g.LagAtLeast, TimeLag: g.TimeLag, TimeLagAtLeast: g.TimeLagAtLeast,
			NothingToRead: g.NothingToRead, Reasons: kindsOf(g.Reasons), Unchecked: len(g.Unchecked) > 0,
		}
	}
	return summaries
}

// Run lists the groups.
func (l *List) Run(s *ops.Session) error {
	c, err := connect(s)
	if err != nil {
		return err
	}
	groups, err := l.read(c, withMembers)
	if err != nil {
		return err
	}
	if err := printList(s, groups); err != nil || !l.RequireAll {
		return err
	}
	return c.checkComplete(l.Group)
}

// checkComplete returns an error if a node that has not answered may have groups that the patterns select.
func (c *cluster) checkComplete(patterns []string) error {
	exactNames := len(patterns) > 0 && !strings.ContainsAny(strings.Join(patterns, ""), "*?")
	if c.unlisted == nil || exactNames {
		return nil
	}
	return fmt.Errorf("the list may lack groups: %w", c.unlisted)
}

func printList(s *ops.Session, groups []*Group) error {
	summaries := summarize(groups)
	if s.JSON {
		return s.Value(summaries)
	}
	table := s.Table("GROUP", "TYPE", "STATE", "MEMBERS", "TOPICS", "LAG", "BEHIND", "STUCK")
	for i, one := range groups {
		lag, behind := one.lag(s.Printer), one.behind(s.Printer)
		if len(one.Positions) == 0 && !one.incomplete() {
			lag, behind = show.Right(none), show.Right(none)
		}
		if !s.Terminal() && (one.LagAtLeast || one.TimeLag != nil && one.TimeLagAtLeast) {
			s.Note("The group %s may be further behind: not all partitions are known.", show.Text(one.Name))
		}
		table.Row(one.Name, one.Type, one.State, len(one.Members), len(one.topics()), lag, behind,
			cmp.Or(summaries[i].Stuck(), none))
	}
	return table.End()
}

// read returns the groups with their lag. It asks for the members of those that toDescribe selects.
func (l *List) read(c *cluster, toDescribe func([]*Group) []*Group) ([]*Group, error) {
	pick := c.pick
	if l.SkipMissing {
		pick = c.existing
	}
	groups, err := pick(l.Group)
	if err != nil {
		return nil, err
	}
	described := toDescribe(groups)
	if l.Topic != "" { // One group that the user may not describe would fail the list of every topic.
		described = slices.DeleteFunc(described, func(g *Group) bool {
			return c.session.Lacks(acl.Describe, acl.Group(g.Name))
		})
	}
	if err := c.describe(described); err != nil {
		return nil, err
	}
	if l.MembersOnly {
		return groups, nil
	}
	if c.fetchOffsets(groups); l.Topic != "" {
		groups = onlyTopic(groups, l.Topic)
	}
	if err := c.measureLag(groups); err != nil {
		return nil, err
	}
	if err := c.measureTimeLag(groups, l.Ages); err != nil {
		return nil, err
	}
	for _, one := range groups {
		one.sum()
	}
	if l.Ages == NoAges {
		return groups, nil
	}
	return groups, c.diagnose(groups)
}

func count(known *int64) show.Cell { return show.Optional(known, show.Count, unknown) }

func (g *Group) lag(p *show.Printer) show.Cell {
	if g.LagAtLeast {
		return show.Right(p.Wording("", "> ") + show.Count(*g.Lag))
	}
	return markedLag(p, g.Lag, g.NothingToRead)
}

// markedLag formats a lag, and says so if none of its offsets has a record to read.
func markedLag(p *show.Printer, lag *int64, nothingToRead bool) show.Cell {
	if nothingToRead {
		return show.Right(show.Count(*lag) + p.Wording("", " (no records)"))
	}
	return count(lag)
}

func (g *Group) behind(p *show.Printer) show.Cell {
	if g.TimeLag != nil && g.TimeLagAtLeast {
		return show.Right(p.Wording("", "> ") + length(*g.TimeLag))
	}
	return seconds(g.TimeLag)
}

func seconds(known *float64) show.Cell { return show.Optional(known, length, unknown) }

func length(seconds float64) string {
	if seconds == 0 {
		return none
	}
	return show.Time(time.Duration(seconds * float64(time.Second)))
}
