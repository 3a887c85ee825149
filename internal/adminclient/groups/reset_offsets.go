package groups

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/transactions"
	"github.com/chronik-go/chronik/internal/show"
)

// Seek resets the offsets of a group that has no members.
type Seek struct {
	Group string   // It may be a new group if Topic is set.
	To    string   // "start", "end", an offset, a shift such as "-100", or a time for ops.Moment.
	Like  string   // A group whose offsets are copied, in place of To.
	File  []byte   // The text of a file with offsets, in place of To, unless it is nil.
	Topic []string // Selections such as "orders" or "orders:0-3,7". Empty means all topics of the group.
	Yes   bool     // Skip the confirmation.
}

// Move is what happens to one position.
type Move struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Now       *int64 `json:"now"`
	Then      int64  `json:"then"`
	Skipped   int64  `json:"skipped"`  // offsets that the group will not read
	Repeated  int64  `json:"repeated"` // offsets that it will read again
}

// Run shows the moves and makes them.
func (k *Seek) Run(s *ops.Session) error { return s.Perform(k, k.Yes) }

// Plan implements ops.Change.
func (k *Seek) Plan(s *ops.Session) (*ops.Plan, error) {
	c, g, moves, err := k.prepare(s)
	switch {
	case err != nil:
		return nil, err
	case len(moves) == 0:
		return nil, fmt.Errorf("group %s has no position to move; --topic gives it one", show.Text(k.Group))
	}
	plan := &ops.Plan{
		Question: "Reset the offsets of group " + g.Name + "?", Verb: "Reset offsets", Final: true,
		Table: ops.Table{Texts: 1, Head: []string{
			"Topic", "Partition", "Current offset", "New offset", "Offsets skipped", "Offsets repeated",
		}},
		Print: func() error { return printMoves(s, moves) },
		Send:  func() error { return c.commit(g, moves) },
		Done:  "The offsets of group " + g.Name + " were reset.",
	}
	var skipped, repeated int64
	for _, m := range moves {
		skipped, repeated = skipped+m.Skipped, repeated+m.Repeated
		plan.State = show.Digest(plan.State, m.Topic, m.Partition, offsetText(m.Now))
		plan.Table.Rows = append(plan.Table.Rows, []string{
			m.Topic, fmt.Sprint(m.Partition), offsetText(m.Now), show.Count(m.Then), show.Count(m.Skipped),
			show.Count(m.Repeated),
		})
	}
	if skipped > 0 {
		plan.Facts = append(plan.Facts,
			"At most "+show.Counted(skipped, "record", "records")+" will be skipped: the group does not read them.")
	}
	if repeated > 0 {
		plan.Facts = append(plan.Facts,
			"At most "+show.Counted(repeated, "record", "records")+" will be read again.")
	}
	if !slices.ContainsFunc(moves, func(m Move) bool { return m.Now == nil || *m.Now != m.Then }) {
		plan.Facts = []string{"The group already has these offsets."}
	}
	return plan, nil
}

func offsetText(offset *int64) string {
	if offset == nil {
		return none
	}
	return show.Count(*offset)
}

func (k *Seek) prepare(s *ops.Session) (*cluster, *Group, []Move, error) {
	to := target{kind: likeGroup, group: k.Like}
	var saved kadm.OffsetResponses
	selections, err := parseSelections(k.Topic)
	switch {
	case err != nil:
	case k.File != nil:
		saved, err = parseOffsets(k.File, k.Group)
	case k.Like == "":
		to, err = parseTarget(k.To, time.Now())
	}
	if err != nil {
		return nil, nil, nil, err
	}
	c, err := connect(s)
	if err != nil {
		return nil, nil, nil, err
	}
	g, err := c.emptyGroup(k.Group, len(selections) > 0 || k.File != nil)
	if err != nil {
		return nil, nil, nil, err
	}
	moves, err := c.plan(g, to, saved, selections)
	c.noteBlockedMoves(moves)
	return c, g, moves, err
}

// noteBlockedMoves warns of the moves to offsets at which read_committed consumers have to wait.
func (c *cluster) noteBlockedMoves(moves []Move) {
	partitions := map[string][]int32{}
	for _, move := range moves {
		partitions[move.Topic] = append(partitions[move.Topic], move.Partition)
	}
	found := transactions.FindBlocked(c.session, c.client, partitions)
	var blocked []transactions.Blocked
	for _, move := range moves {
		if b := found.At(move.Topic, move.Partition); b != nil && move.Then >= b.LastStable {
			blocked = append(blocked, *b)
		}
	}
	transactions.Note(c.session, blocked, "Moving the group does not get it past the transaction: it gets no "+
		"committed records until that ends, and skips those before its new offset.")
}

// emptyGroup returns the named group if it has no members, so that its offsets may be changed. If mayBeNew is
// set, the group need not exist.
func (c *cluster) emptyGroup(name string, mayBeNew bool) (*Group, error) {
	all, err := c.list()
	if err != nil {
		return nil, err
	}
	for _, one := range all {
		if one.Name != name {
			continue
		}
		if !slices.Contains([]string{"", classicType, consumerType, shareType}, one.Type) {
			return nil, fmt.Errorf("%s is a %s group; only classic, consumer and share groups can be moved",
				show.Text(name), show.Text(one.Type))
		}
		if err := c.describe([]*Group{one}); err != nil {
			return nil, err
		}
		if err := one.inUse("moved"); err != nil {
			return nil, err
		}
		if c.fetchOffsets([]*Group{one}); one.offsetsErr != nil {
			return nil, fmt.Errorf("group %s: %w", show.Text(name), one.offsetsErr)
		}
		return one, nil
	}
	if err := c.missing(name); errors.Is(err, kerr.GroupAuthorizationFailed) || !mayBeNew {
		return nil, err
	}
	return &Group{Name: name}, nil
}

// inUse returns an error if the group has members, which would miss the change or overwrite it.
func (g *Group) inUse(change string) error {
	if len(g.Members) == 0 {
		return nil
	}
	const named = 3
	var clients []string
	for i := range g.Members[:min(len(g.Members), named)] {
		one := &g.Members[i]
		clients = append(clients, show.Text(one.Client+" at "+one.Host))
	}
	if len(g.Members) > named {
		clients = append(clients, "…")
	}
	return fmt.Errorf("group %s has %s (%s): it can be %s when they have stopped", show.Text(g.Name),
		show.Counted(len(g.Members), "member", "members"), strings.Join(clients, ", "), change)
}

func printMoves(s *ops.Session, moves []Move) error {
	if s.JSON {
		return s.Value(append([]Move{}, moves...))
	}
	table := s.Table("TOPIC", "PARTITION", "NOW", "THEN", "RECORDS")
	for _, one := range moves {
		now, records := show.Right(none), "the same"
		if one.Now != nil {
			now = show.Right(fmt.Sprint(*one.Now))
		} else {
			records = none
		}
		switch {
		case one.Skipped > 0:
			records = s.CountAtMost(one.Skipped) + " skipped"
		case one.Repeated > 0:
			records = s.CountAtMost(one.Repeated) + " repeated"
		}
		table.Row(one.Topic, one.Partition, now, one.Then, show.Right(records))
	}
	return table.End()
}

// commit writes the new positions, all in one request: the coordinator stores them together. Those of a share
// group are stored by the leaders of the partitions.
func (c *cluster) commit(g *Group, moves []Move) error {
	offsets := make(kadm.Offsets)
	for _, one := range moves {
		offsets.Add(kadm.Offset{Topic: one.Topic, Partition: one.Partition, At: one.Then, LeaderEpoch: -1})
	}
	var answers interface{ Error() error }
	var err error
	if g.Type == shareType {
		answers, err = c.admin.AlterShareGroupOffsets(c.ctx, g.Name, offsets)
	} else {
		answers, err = c.admin.CommitOffsets(c.ctx, g.Name, offsets)
	}
	switch err := cmp.Or(err, answers.Error()); {
	case errors.Is(err, kerr.UnknownMemberID), errors.Is(err, kerr.IllegalGeneration),
		errors.Is(err, kerr.NonEmptyGroup), errors.Is(err, kerr.StaleMemberEpoch),
		errors.Is(err, kerr.RebalanceInProgress):
		return fmt.Errorf("group %s has got members in the meantime: it can be moved when they have stopped (%w)",
			show.Text(g.Name), err)
	case err != nil:
		return fmt.Errorf("group %s: %w", show.Text(g.Name), err)
	}
	c.session.Note("moved group %s in %s", show.Text(g.Name),
		show.Counted(len(moves), "partition", "partitions"))
	return nil
}
