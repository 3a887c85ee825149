package transactions

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// List prints one line for each open transaction, the oldest first. It includes those that only a partition
// knows.
type List struct {
	IDs       []string      // Transactional ids, or patterns with * and ?. None means all.
	Topic     string        // Only transactions in this topic.
	OlderThan time.Duration // Only transactions that are not known to be younger.
	All       bool          // Include the ids that have no open transaction.
}

// Found is a list of transactions.
type Found struct {
	Transactions []Transaction
	Incomplete   error // why others may be missing, apart from ACLs
}

// Result returns the transactions.
func (l *List) Result(s *ops.Session) (Found, error) {
	c, err := connect(s)
	if err != nil {
		return Found{}, err
	}
	var f filter
	if !l.All {
		f.states = []string{Ongoing, PrepareCommit, PrepareAbort}
	}
	found, err := c.survey(f, l.Topic)
	var ids []string
	for _, t := range found.Transactions {
		ids = append(ids, t.ID)
	}
	picked, _ := ops.MatchNames(ids, l.IDs)
	slices.Sort(picked)
	found.Transactions = slices.DeleteFunc(found.Transactions, func(t Transaction) bool {
		_, matches := slices.BinarySearch(picked, t.ID)
		return len(l.IDs) > 0 && (!matches || t.IsOrphan()) || !l.All && !t.IsOpen() ||
			l.Topic != "" && !slices.Contains(t.Topics(), l.Topic) || t.isYoungerThan(l.OlderThan)
	})
	return found, err
}

func (t Transaction) isYoungerThan(age time.Duration) bool {
	return age > 0 && !t.IsOrphan() && (t.AgeSeconds == nil || *t.AgeSeconds < age.Seconds())
}

// Run lists the transactions. It fails afterwards if some may be missing.
func (l *List) Run(s *ops.Session) error {
	found, err := l.Result(s)
	if err != nil {
		return err
	}
	if s.JSON {
		return errors.Join(s.Value(found.Transactions), found.Incomplete)
	}
	table := s.Table("TRANSACTIONAL ID", "STATE", "PRODUCER", "OPEN FOR", "TIMEOUT", "HOLDS BACK", "TOPICS")
	for _, t := range found.Transactions {
		table.Row(cmp.Or(t.ID, unknown), t.stateCell(s.Printer), idCell(t.ProducerID),
			show.Right(cmp.Or(t.Age(), unknown)), show.Right(cmp.Or(t.Timeout(), unknown)), countCell(t.HeldBack()),
			cmp.Or(strings.Join(t.Topics(), ", "), unknown))
	}
	return errors.Join(table.End(), found.Incomplete)
}

// survey returns the transactions that a filter of states or producers selects, with the orphans of those
// producers in one topic or, if topic is empty, in all.
func (c cluster) survey(f filter, topic string) (Found, error) {
	partitions, leaderless, err := c.partitionsOf(topic)
	if err != nil {
		return Found{}, err
	}
	l := c.list(f)
	if !l.answered {
		return Found{}, cmp.Or(l.err, errNoAnswer)
	}
	byID := map[string]Transaction{}
	for _, t := range c.describe(l, slices.Sorted(maps.Keys(l.coordinators))) {
		byID[t.ID] = t
	}
	states, unscanned := c.scan(partitions)
	var open []openTransaction
	for p, state := range states {
		if state.err != nil && !errors.Is(state.err, kerr.TopicAuthorizationFailed) {
			unscanned = fmt.Errorf("%v: %w", p, state.err)
		}
		for _, candidate := range state.open {
			if len(f.producers) == 0 || slices.Contains(f.producers, candidate.producer.ProducerID) {
				open = append(open, candidate)
			}
		}
	}
	all := []Transaction{}
	for _, t := range c.ownersOf(open) {
		if t.IsOrphan() {
			all = append(all, t)
		} else {
			byID[t.ID] = t
		}
	}
	all = slices.AppendSeq(all, maps.Values(byID))
	if len(f.producers) == 0 {
		all = append(all, unnamed(states, all)...)
	}
	addOffsets(all, states)
	slices.SortFunc(all, func(a, b Transaction) int {
		return cmp.Or(cmp.Compare(b.Seniority(), a.Seniority()), cmp.Compare(a.ID, b.ID),
			cmp.Compare(a.ProducerID, b.ProducerID), cmp.Compare(a.Reason, b.Reason))
	})
	found := Found{Transactions: all}
	if gap := cmp.Or(l.err, unscanned, leaderless); gap != nil {
		found.Incomplete = fmt.Errorf("transactions may be missing: %w", gap)
	}
	return found, c.session.Context.Err()
}

// Seniority orders transactions by their age. It is highest for orphans, and lowest for those that are over.
func (t Transaction) Seniority() float64 {
	switch {
	case t.IsOrphan():
		return math.MaxFloat64
	case t.AgeSeconds == nil:
		return -1
	}
	return *t.AgeSeconds
}

// partitionsOf returns the partitions with a leader of one topic or, if name is empty, of all. leaderless
// names a partition that is left out.
func (c cluster) partitionsOf(name string) (partitions map[string][]int32, leaderless, err error) {
	var names []string
	if name != "" {
		names = []string{name}
	}
	topics, err := kadm.NewClient(c.client).ListTopicsWithInternal(c.session.Context, names...)
	switch err = cmp.Or(err, topics[name].Err); {
	case errors.Is(err, kerr.UnknownTopicOrPartition):
		return nil, nil, fmt.Errorf("there is no topic %q", name)
	case err != nil:
		return nil, nil, err
	}
	topics.EachPartition(func(p kadm.PartitionDetail) {
		if p.Leader < 0 {
			leaderless = fmt.Errorf("%v has no leader", topicPartition{p.Topic, p.Partition})
		}
	})
	return WithLeader(topics.Sorted()...), leaderless, nil
}

// unnamed returns transactions for the blocked partitions that do not tell their producers and are in none of
// the known transactions, one for each reason.
func unnamed(states map[topicPartition]*partitionState, known []Transaction) (found []Transaction) {
	explained := map[topicPartition]bool{}
	for _, t := range known {
		for _, p := range t.Partitions {
			explained[p.key()] = true
		}
	}
	byReason := map[string][]Partition{}
	for p, state := range states {
		if state.err != nil && !explained[p] {
			reason := whyUnnamed(state.err)
			byReason[reason] = append(byReason[reason],
				Partition{Topic: p.topic, Partition: p.partition, FirstOffset: &state.lastStable})
		}
	}
	for reason, partitions := range byReason {
		sortPartitions(partitions)
		found = append(found,
			Transaction{State: Unknown, ProducerID: -1, ProducerEpoch: -1, Reason: reason, Partitions: partitions})
	}
	return found
}
