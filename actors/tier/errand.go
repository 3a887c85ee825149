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

// errand is one piece of work for a partition, on a goroutine of its own. Nothing in it changes.
type errand struct {
	options *Options
	metrics *metrics
	system  *kit.System
	claim   archive.Claim
	replica *partition.Replica
	epoch   protocol.LeaderEpoch
	version uint64        // of the image that has asked for it
	waiting *atomic.Int32 // partitions in the actor's line
}

// proposeTime bounds the wait for the partition's group.
const proposeTime = 30 * time.Second

// propose asks the partition's group. Its errors are errMoved.
func (e *errand) propose(ctx context.Context, request any) error {
	ctx, cancel := context.WithTimeout(ctx, proposeTime)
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
func (e *errand) change(ctx context.Context, c partitionlog.RemoteChange) error {
	c.Version = e.version
	return e.propose(ctx, partition.ChangeRemote{Change: c, Epoch: e.epoch})
}

// upload puts the next records of a view into the bucket, up to an offset, and tells the replicas.
func (e *errand) upload(ctx context.Context, view *partitionlog.View, to protocol.Offset) error {
	sum, pace := md5.New(), newPace(ctx, e.replica, e.waiting)
	u, err := view.Pack(to, pacedWriter{sum, pace})
	if errors.Is(err, partitionlog.ErrOffsetOutOfRange) {
		return errMoved
	}
	if err != nil {
		return err
	}
	defer u.Region.Release()
	u.Segment.Owner, u.Segment.Group = e.claim.Owner, uint32(e.replica.Group)
	u.Segment.Unique, u.Segment.Uploaded = kit.Random.Uint32(), e.system.Now().UnixMilli()
	name, into := archive.Name(e.claim.Root, e.replica.Origin(), u.Segment.RemoteID), e.options.Place.Bucket()
	e.metrics.copies.Inc()
	body := bucket.Body{ReaderAt: pacedReader{u.Region, pace}, Bytes: u.Region.Length}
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
