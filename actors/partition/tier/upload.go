package tier

import (
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// partitionTask holds the immutable inputs of one background task for a partition.
type partitionTask struct {
	options   *Options
	metrics   *metrics
	system    *kit.System
	ownership archive.Ownership
	replica   *partition.Replica
	epoch     protocol.LeaderEpoch
	version   uint64        // of the metadata image on which the task is based
	waiting   *atomic.Int32 // number of partitions in the actor's queue
}

// proposeTimeout bounds the wait for the partition's group.
const proposeTimeout = 30 * time.Second

// propose proposes request to the partition's Raft group and waits for the result. All errors wrap errMoved.
func (e *partitionTask) propose(ctx context.Context, request any) error {
	ctx, cancel := context.WithTimeout(ctx, proposeTimeout)
	defer cancel()
	answer, err := kit.Ask[group.Proposed](ctx, e.system, e.replica.Core, func(replyTo kit.Address) any {
		return group.Propose{Request: request, ReplyTo: replyTo, Group: e.replica.Group}
	})
	if err = errors.Join(err, answer.Err); err != nil {
		return fmt.Errorf("%w: %w", errMoved, err)
	}
	return nil
}

// change proposes a change of the remote segments.
func (e *partitionTask) change(ctx context.Context, c partitionlog.RemoteChange) error {
	c.Version = e.version
	return e.propose(ctx, partition.ChangeRemote{Change: c, Epoch: e.epoch})
}

// upload uploads the next records of view, up to the offset to, and commits a RemoteAdd for the new segment.
func (e *partitionTask) upload(ctx context.Context, view *partitionlog.View, to protocol.Offset) error {
	if e.options.BeforeUpload != nil {
		if err := e.options.BeforeUpload(ctx); err != nil && ctx.Err() == nil {
			e.options.Log.Warn().Err(err).Str("topic", e.replica.Topic).Int32("partition", e.replica.Partition).
				Msg("cannot save the newest schemas before uploading records; the next backup has them")
		}
	}
	sum, throttle := md5.New(), newThrottle(ctx, e.replica, e.waiting)
	u, err := view.Pack(to, throttledWriter{sum, throttle})
	if errors.Is(err, partitionlog.ErrOffsetOutOfRange) {
		return errMoved
	}
	if err != nil {
		return err
	}
	defer u.Region.Release()
	u.Segment.Owner, u.Segment.Group = e.ownership.Owner, uint32(e.replica.Group)
	u.Segment.Unique, u.Segment.Uploaded = kit.Random.Uint32(), e.system.Now().UnixMilli()
	name := archive.Name(e.ownership.Root, e.replica.Origin(), u.Segment.RemoteID)
	into := e.options.Prefix.Bucket()
	e.metrics.copies.Inc()
	body := bucket.Body{ReaderAt: throttledReader{u.Region, throttle}, Bytes: u.Region.Length}
	sum.Sum(body.MD5[:0])
	if err = into.Put(ctx, name+archive.SuffixLog, body); err == nil {
		err = into.Put(ctx, name+archive.SuffixIndex, bucket.BodyOf(u.Index()))
	}
	if err != nil {
		e.metrics.copyErrors.Inc()
		return err
	}
	e.metrics.copied.Add(float64(u.Segment.Bytes))
	return e.change(ctx, partitionlog.RemoteChange{
		Kind: partitionlog.RemoteAdd, Segments: []partitionlog.RemoteSegment{u.Segment},
	})
}
