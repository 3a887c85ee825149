package imports

import (
	"cmp"
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/internal/requests"
)

// share is the group type of share groups, which have start offsets in the place of committed ones.
const share = "share"

// fetchShareStarts adds the start offsets of the source's share groups to the positions, or notes why they
// are unknown.
func (r *run) fetchShareStarts(ctx context.Context) {
	for name := range r.shares {
		starts := r.from.shareStarts(ctx, name)
		if r.shares[name] = r.from.fetchError(starts); r.shares[name] == nil {
			r.positions[name] = starts
		}
	}
}

// shareStarts returns the start offsets of a share group in the form of committed offsets.
func (c *cluster) shareStarts(ctx context.Context, name string) (starts kadm.FetchOffsetsResponse) {
	starts.Group = name
	starts.Err = retry(ctx, func() error {
		response, err := c.client.Request(ctx, requests.FetchOffsets(true, false, name))
		starts.Fetched = kadm.OffsetResponses{}
		if err != nil {
			return err
		}
		for _, answer := range requests.FetchedOffsets(response, name) {
			err = cmp.Or(err, kerr.ErrorForCode(answer.ErrorCode))
			for _, p := range answer.Offsets {
				err = cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
				at := kadm.Offset{Topic: p.Topic.Name, Partition: p.Partition, At: p.Offset}
				starts.Fetched.Add(kadm.OffsetResponse{Offset: at})
			}
		}
		return err
	})
	return starts
}

// changeShareStarts is changeOffsets for a share group. A start offset of -1 stands for none.
func (c *cluster) changeShareStarts(ctx context.Context, done *group, plan groupPlan) error {
	var starts []requests.GroupOffset
	add := func(topic string, partition int32, at int64) {
		starts = append(starts,
			requests.GroupOffset{Topic: requests.Topic{Name: topic}, Partition: partition, Offset: at})
	}
	for _, o := range plan.commit.Sorted() {
		add(o.Topic, o.Partition, o.At)
	}
	committed := len(starts)
	for _, topic := range plan.remove.Sorted() {
		for _, partition := range topic.Partitions {
			add(topic.Topic, partition, -1)
		}
	}
	if len(starts) == 0 {
		return nil
	}
	err := retry(ctx, func() error {
		response, err := c.client.Request(ctx, requests.CommitOffsets(done.Name, true, starts))
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(requests.CommitErrorCode(response))
	})
	if err == nil {
		done.Positions, done.Removed = committed, len(starts)-committed
	} else if errors.Is(err, kerr.GroupIDNotFound) {
		err = errors.New("it has a group of another type with that name; delete that group")
	}
	return err
}
