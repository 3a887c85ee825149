package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
)

// The offsets of groups are fetched before the cut, so a plain commit is never ahead of its input or output.
// An offset that a transaction commits must not be behind its output either. So the transactions between that
// fetch and the cut are read from __consumer_offsets, and their offsets replace the fetched ones.

// errDuringCut ends the errors that another cut is unlikely to meet.
var errDuringCut = errors.New("while the cut was taken")

// sampleOffsets returns the ends of the partitions of __consumer_offsets that answer before the offsets are
// fetched. The result is nil if there is no such topic yet.
func (n *Node) sampleOffsets(ctx context.Context, i *image.Image) (map[int32]manifest.Cut, error) {
	topic := i.Topic(image.OffsetsTopic)
	if topic == nil {
		return nil, nil
	}
	ends, extents := map[int32]manifest.Cut{}, extentsOf([]*image.Topic{topic})
	_, err := n.askLeaders(ctx, extents, queryTimeout, n.sampleAt, func(int) {})
	for _, e := range extents {
		if e.sample != nil {
			ends[e.index] = e.sample.Cut
		}
	}
	return ends, err
}

// addCommits brings the fetched offsets of a backup up to the cut. since is the result of sampleOffsets.
func (c *cut) addCommits(ctx context.Context, m *manifest.Manifest, since map[int32]manifest.Cut) error {
	if c.image.Topic(image.TransactionsTopic) == nil {
		return nil
	}
	stale := func(g manifest.Group) bool { return g.Carried && !g.Share } // Share groups have no transactions.
	if m.Unlisted || slices.ContainsFunc(m.Groups, stale) {
		return errors.New("a group coordinator has not answered, so offsets may be older than their output")
	}
	extents := slices.DeleteFunc(slices.Clone(c.extents), func(e *extent) bool {
		return e.topic.Name != image.OffsetsTopic
	})
	commits := make([][]chunks.Commit, len(extents))
	err := each(ctx, len(extents), func(ctx context.Context, i int) (err error) {
		e := extents[i]
		if commits[i], err = c.commitsOf(ctx, e, since); err != nil {
			return fmt.Errorf("%s-%d: %w", e.topic.Name, e.index, err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	all := slices.Concat(commits...)
	for _, commit := range all {
		if c.added[transaction.TopicPartition{Topic: commit.Name, Partition: commit.Partition}] {
			return fmt.Errorf("%s-%d was created and consumed %w", commit.Name, commit.Partition, errDuringCut)
		}
	}
	m.Groups = withCommits(m.Groups, all, c.image)
	return nil
}

func (c *cut) commitsOf(ctx context.Context, e *extent, ends map[int32]manifest.Cut,
) ([]chunks.Commit, error) {
	since, answered := ends[e.index]
	switch {
	case e.sample == nil:
		return nil, e.err
	case ends != nil && !answered: // Old transactions could not be told from those after the fetch.
		return nil, fmt.Errorf("it has got a leader only %w", errDuringCut)
	case since.Stable() == e.sample.End:
		return nil, nil
	}
	r := chunks.Commits{Partition: e.partition(), Since: since, Until: e.sample.Cut}
	response, err := c.callLeader(ctx, r.Partition, chunks.Request{Commits: &r}, requestTimeout)
	if err == nil && response.Compacted {
		err = errPassed
	}
	return response.Commits, err
}

// withCommits returns groups with the offsets of some commits, except those for topics that an image lacks.
func withCommits(groups []manifest.Group, commits []chunks.Commit, i *image.Image) []manifest.Group {
	added := map[string][]manifest.Position{}
	for _, commit := range commits {
		topic := i.Topic(commit.Name)
		if topic == nil || topic.Internal() || commit.Offset < 0 {
			continue
		}
		if id := manifest.TopicID(topic.ID); cmp.Or(commit.Topic, id) == id {
			commit.Topic = id
			added[string(commit.Group)] = append(added[string(commit.Group)], commit.Position)
		}
	}
	for at := range groups {
		name := string(groups[at].Name)
		if positions, has := added[name]; has {
			groups[at].Positions = firstOfEach(append(positions, groups[at].Positions...))
			delete(added, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(added)) {
		groups = append(groups, manifest.Group{Name: []byte(name), Positions: firstOfEach(added[name])})
	}
	return groups
}
