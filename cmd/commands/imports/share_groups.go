package imports

import (
	"cmp"
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/internal/finished"
	"github.com/chronik-go/chronik/internal/requests"
)

// share is the group type of share groups, which have start offsets in the place of committed ones.
const share = "share"

var errOnlyStarts = errors.New("it has taken only the start offsets, and would deliver finished jobs " +
	"again; upgrade all its nodes, and repeat the import")

// fetchShareStarts adds the start offsets of the source's share groups to the positions, or notes why they
// are unknown.
func (r *run) fetchShareStarts(ctx context.Context) {
	known := r.finished
	r.finished = requests.Known{}
	for name := range r.shares {
		starts := r.from.shareStarts(ctx, name, requests.Known{name: known[name]})
		starts.Fetched.Each(func(o kadm.OffsetResponse) {
			r.finished.Add(name, o.Topic, o.Partition, finishedIn(o.Offset))
		})
		if r.shares[name] = r.from.fetchError(starts); r.shares[name] == nil {
			r.positions[name] = starts
		}
	}
}

// shareStarts returns the start offsets of a share group in the form of committed offsets, whose metadata
// are the finished ranges.
func (c *cluster) shareStarts(ctx context.Context, name string, known requests.Known,
) (starts kadm.FetchOffsetsResponse) {
	starts.Group = name
	starts.Err = retry(ctx, func() error {
		response, err := c.client.Request(ctx, known.FetchOffsets(true, false, name))
		starts.Fetched = kadm.OffsetResponses{}
		if err != nil {
			return err
		}
		for _, answer := range known.FetchedOffsets(response, name) {
			err = cmp.Or(err, kerr.ErrorForCode(answer.ErrorCode))
			for _, p := range answer.Offsets {
				err = cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
				at := kadm.Offset{Topic: p.Topic.Name, Partition: p.Partition, At: p.Offset, Metadata: string(p.Finished)}
				starts.Fetched.Add(kadm.OffsetResponse{Offset: at})
			}
		}
		return err
	})
	return starts
}

// finishedIn returns the finished ranges in an offset from shareStarts.
func finishedIn(start kadm.Offset) finished.Ranges { return finished.Ranges(start.Metadata) }

// changeShareStarts is changeOffsets for a share group. A start offset of -1 stands for none.
func (c *cluster) changeShareStarts(ctx context.Context, done *group, plan groupPlan) error {
	var starts []requests.GroupOffset
	hasFinished := false
	add := func(o kadm.Offset) {
		starts = append(starts, requests.GroupOffset{
			Topic: requests.Topic{Name: o.Topic}, Partition: o.Partition, Offset: o.At,
			Finished: finishedIn(o), Replaces: finishedIn(offsetIn(plan.here, o.Topic, o.Partition)),
		})
		hasFinished = hasFinished || finishedIn(o) != ""
	}
	for _, o := range plan.commit.Sorted() {
		add(o)
	}
	committed := len(starts)
	for _, topic := range plan.remove.Sorted() {
		for _, partition := range topic.Partitions {
			add(kadm.Offset{Topic: topic.Topic, Partition: partition, At: -1})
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
		err = kerr.ErrorForCode(requests.CommitErrorCode(response))
		if err == nil && hasFinished && !requests.TakesFinished(response) {
			return errOnlyStarts
		}
		return err
	})
	if err == nil {
		done.Positions, done.Removed = committed, len(starts)-committed
	} else if errors.Is(err, kerr.GroupIDNotFound) {
		err = errors.New("it has a group of another type with that name; delete that group")
	}
	return err
}
