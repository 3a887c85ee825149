package jobs

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/protocol"
)

const findCoordinatorVersion = 3

// errHasMembers says why a group takes no positions.
var errHasMembers = errors.New("it has members already")

func (r *restore) commitConsumerGroups(ctx context.Context) error { return r.commitAll(ctx, false) }

func (r *restore) commitShareGroups(ctx context.Context) error { return r.commitAll(ctx, true) }

// commitAll commits the offsets of the consumer groups or of the share groups. An offset beyond the restored
// records is lowered to their end.
func (r *restore) commitAll(ctx context.Context, share bool) error {
	groups := slices.DeleteFunc(slices.Clone(r.backup.Groups), func(g manifest.Group) bool {
		return g.Share != share
	})
	if slices.ContainsFunc(groups, manifest.Group.HasFinished) && !r.Env.Image().Reads(image.QueueFormat) {
		r.note("Share groups deliver the finished jobs after their start offsets again, since some nodes are not " +
			"upgraded.")
	}
	topics := map[manifest.TopicID]*Topic{}
	for _, one := range r.report.Topics {
		topics[one.source.ID] = one
	}
	var moved atomic.Int64
	refusals, done := make([]error, len(groups)), r.progress.counter("setting positions of groups", len(groups))
	err := each(ctx, len(groups), func(ctx context.Context, i int) error {
		positions, changed := clamped(groups[i].Positions, topics)
		moved.Add(int64(changed))
		for batch := range slices.Chunk(positions, perRequest) {
			refused, err := r.commit(ctx, &groups[i], batch)
			if err != nil {
				return fmt.Errorf("set the positions of group %q: %w", groups[i].Name, err)
			}
			refusals[i] = cmp.Or(refusals[i], refused)
		}
		done()
		return nil
	})
	for i, refused := range refusals {
		if refused != nil {
			r.note("Some positions of group %q are not set: %v.", groups[i].Name, refused)
		}
	}
	if count := moved.Load(); count > 0 {
		r.note("Positions of groups that were outside of what came back are moved to its start or end: %d.", count)
	}
	return err
}

// clamped clamps group offsets and finished ranges to the restored range of their partitions, and counts the
// offsets that it changed.
func clamped(
	positions []manifest.Position, topics map[manifest.TopicID]*Topic,
) (all []requests.GroupOffset, moved int) {
	for _, one := range positions {
		topic := topics[one.Topic]
		if topic == nil || one.Partition < 0 || int(one.Partition) >= len(topic.Partitions) {
			continue
		}
		p := &topic.Partitions[one.Partition]
		if offset := min(max(one.Offset, p.Start), p.End); offset != one.Offset {
			one.Offset = offset
			moved++
		}
		all = append(all, requests.GroupOffset{
			Topic: requests.Topic{Name: topic.Name}, Partition: one.Partition, Offset: one.Offset,
			Metadata:    new(string(withTopicID(one.Metadata, one.Topic, topic.ID))),
			LeaderEpoch: -1, // Those of the old cluster mean nothing here.
			Finished:    one.Finished.Within(one.Offset, p.End),
		})
	}
	return all, moved
}

// withTopicID replaces a topic's former id in the metadata of a commit. A broker.Group stores the id there,
// and would consume a topic with another id again from its start.
func withTopicID(metadata []byte, former, current manifest.TopicID) []byte {
	return bytes.ReplaceAll(metadata, []byte(image.TopicID(former).String()),
		[]byte(image.TopicID(current).String()))
}

// commit commits offsets, and retries until the group has a coordinator. The result refused is a permanent
// rejection, which repeating the restore would not fix.
func (r *restore) commit(
	ctx context.Context, group *manifest.Group, batch []requests.GroupOffset,
) (refused, err error) {
	name := string(group.Name)
	for wait := (retrier{limit: stallTimeout}); ; {
		coordinator, err := r.findCoordinator(ctx, name)
		if err == nil {
			err = r.commitOffsets(ctx, coordinator, requests.CommitOffsets(name, group.Share, batch))
		}
		switch protocol.CodeOf(err) {
		case protocol.None:
			return nil, nil
		case protocol.UnknownMemberID, protocol.NonEmptyGroup, protocol.IllegalGeneration,
			protocol.RebalanceInProgress, protocol.StaleMemberEpoch:
			if !r.whole { // the group may be at work on other topics
				return errHasMembers, nil
			}
			return nil, fmt.Errorf("%w, so stop them first: %w", errHasMembers, err)
		case protocol.InvalidGroupID, protocol.GroupIDNotFound, protocol.OffsetMetadataTooLarge,
			protocol.UnsupportedVersion:
			return err, nil
		case protocol.InvalidCommitOffsetSize, protocol.GroupMaxSizeReached:
			return nil, fmt.Errorf("node %d has no room for the offsets, so raise its %s, or max.message.bytes "+
				"of %s: %w", coordinator, capacity.MemorySetting, image.OffsetsTopic, err)
		}
		if !wait.pause(ctx) {
			return nil, err
		}
	}
}

// findCoordinator returns a group's coordinator. If none is known it sends FindCoordinator like a client,
// which also creates the offsets topic.
func (n *Node) findCoordinator(ctx context.Context, group string) (int32, error) {
	if known := n.Env.Coordinator(image.OffsetsTopic, group); known >= 0 {
		return known, nil
	}
	r := &kmsg.FindCoordinatorRequest{Version: findCoordinatorVersion, CoordinatorKey: group}
	response, err := ask[*kmsg.FindCoordinatorResponse](ctx, n, n.Env.NodeID, r)
	if err != nil {
		return 0, err
	}
	return response.NodeID, kafkaclient.ErrorOf(response.ErrorCode, nil)
}

func (n *Node) commitOffsets(ctx context.Context, coordinator int32, r kmsg.Request) error {
	response, err := ask[kmsg.Response](ctx, n, coordinator, r)
	return cmp.Or(err, kafkaclient.ErrorOf(requests.CommitErrorCode(response), nil))
}
