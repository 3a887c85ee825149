package chunks

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// The package comment says what happens at these bounds.
const (
	TargetBytes  = 8 << 20
	maxTransfers = 4
	maxProposals = 2000
)

// Leader answers requests for the partitions that this node leads. Any goroutine may use it.
type Leader struct {
	env       *request.Env
	prefix    *archive.Prefix
	transfers chan struct{}             // holds one value for each running Save and Load
	confirmed atomic.Pointer[time.Time] // when the bucket last named this cluster as its owner
	schemas   savedSchemas
	sampled   sync.Map // Partition → sampledLog
}

// NewLeader returns the leader for the replicas of a node and its bucket. Without one, it serves only the
// steps of a cut.
func NewLeader(env *request.Env, prefix *archive.Prefix) *Leader {
	return &Leader{
		env: env, prefix: prefix, transfers: make(chan struct{}, maxTransfers),
		schemas: savedSchemas{saving: make(chan struct{}, 1)},
	}
}

var errNotLeader = errors.New("the partition has no leader on this node")

// bucketError marks an error of the bucket, which has been retried already.
type bucketError struct{ error }

// Serve answers a request. After an error the request may be repeated, at the leader of that time.
func (l *Leader) Serve(ctx context.Context, r Request) (response Response, err error) {
	switch {
	case l.prefix == nil && (r.Save != nil || r.Load != nil || r.SaveSchemas != nil):
		err = errors.ErrUnsupported
	case r.Save != nil || r.Load != nil:
		return l.transfer(ctx, r)
	case r.Limit != nil:
		l.limitCompaction(r.Limit)
	case r.Hold != nil:
		response.Coordinators, err = l.hold(ctx, r.Hold)
	case r.Sample != nil:
		response.Samples = l.sample(r.Sample)
	case r.Release != 0:
		response.Coordinators, err = l.release(ctx, r.Release)
	case r.Compare != nil:
		err = l.compare(r.Compare)
	case r.Confirm != nil:
		err = l.confirm(ctx, r.Confirm)
	case r.Commits != nil:
		response.Commits, response.Compacted, err = l.commits(ctx, r.Commits)
	case r.FindTransaction != nil:
		response.Transactional, err = l.findTransaction(*r.FindTransaction)
	case r.SaveSchemas != nil:
		err = l.saveSchemas(ctx, *r.SaveSchemas)
	default:
		response.Logs = l.describe(r.Describe)
	}
	return response, err
}

// transfer answers a request that moves an object.
func (l *Leader) transfer(ctx context.Context, r Request) (response Response, err error) {
	select {
	case l.transfers <- struct{}{}:
		defer func() { <-l.transfers }()
	case <-ctx.Done():
		return Response{}, ctx.Err()
	}
	if r.Save != nil {
		response.Saved, err = l.save(ctx, r.Save)
	} else {
		err = l.load(ctx, r.Load)
	}
	if errors.Is(err, ErrUnusable) {
		return Response{Unusable: err.Error()}, nil
	}
	if _, is := errors.AsType[bucketError](err); is && ctx.Err() == nil {
		return Response{BucketError: err.Error()}, nil
	}
	return response, err
}

func (l *Leader) describe(partitions []Partition) []Log {
	logs := make([]Log, len(partitions))
	for i, p := range partitions {
		if led, err := l.open(p); err != nil {
			logs[i].Error = err.Error()
		} else {
			logs[i] = led.state
		}
	}
	return logs
}

// leaderLog is a partition that this node leads, at one moment.
type leaderLog struct {
	replica *partition.Replica
	log     *partitionlog.Log
	view    *partitionlog.View // taken after the compaction state
	state   Log
}

// leaderView returns a partition that this node leads, with only Group and Epoch in its state. It never
// waits.
func (l *Leader) leaderView(p Partition) (*leaderLog, error) {
	replica := l.env.Replicas.LookupID([16]byte(p.Topic), p.Index)
	if replica == nil {
		return nil, errNotLeader
	}
	// The leadership is the same before and after, so the view has all that was committed in earlier epochs.
	leadership, log := replica.Leadership(), replica.Log()
	if log == nil || !leadership.Ready {
		return nil, errNotLeader
	}
	view := log.View()
	if now := replica.Leadership(); !now.Ready || now.Epoch != leadership.Epoch {
		return nil, errNotLeader
	}
	if replica.Adopting(view) {
		return nil, errors.New("the partition has not yet adopted its segments in the bucket")
	}
	return &leaderLog{replica, log, view, Log{Group: uint64(replica.Group), Epoch: int32(leadership.Epoch)}}, nil
}

// open is leaderView with the whole state, for which it may wait on a compaction.
func (l *Leader) open(p Partition) (*leaderLog, error) {
	before, err := l.leaderView(p)
	if err != nil {
		return nil, err
	}
	compaction := before.log.CompactionState()
	led, err := l.leaderView(p)
	if err != nil {
		return nil, err
	}
	if led.log != before.log {
		return nil, errReplaced
	}
	led.view = l.viewAtCut(p, led, compaction)
	replica, view := led.replica, led.view
	state := Log{
		Group: led.state.Group, Epoch: led.state.Epoch, Bytes: view.Size(),
		Start: int64(view.Start()), Stable: int64(view.LastStable()), Untiered: int64(view.LocalStart()),
		// A replica that has copied a compacted log knows only what was purged from it.
		Compacted: int64(max(compaction.Compacted, compaction.Purged)),
		Mapped:    int64(compaction.Mapped), Purged: int64(compaction.Purged),
	}
	state.Fork = int64(view.StartAbove(protocol.LeaderEpoch(replica.BaseTerm)))
	if replica.Config().Tiered {
		state.Untiered, state.Uploads = int64(view.Remote().End), uploadsOf(view.Remote().Segments)
	}
	led.state = state
	return led, nil
}

func uploadsOf(segments []partitionlog.RemoteSegment) *manifest.Uploads {
	u := &manifest.Uploads{MaxTimestamp: -1}
	if len(segments) > 0 {
		last := segments[len(segments)-1]
		u.FirstTimestamp, u.Last = segments[0].MaxTimestamp, manifest.SegmentID{
			Base: int64(last.Base), End: int64(last.End), Owner: last.Owner, Group: last.Group, Unique: last.Unique,
		}
	}
	for _, s := range segments {
		u.MaxTimestamp = max(u.MaxTimestamp, s.MaxTimestamp)
		if last := len(u.Ranges) - 1; last >= 0 && int64(s.Base) <= u.Ranges[last].End {
			u.Ranges[last].End = int64(s.End)
		} else {
			u.Ranges = append(u.Ranges, manifest.Range{Start: int64(s.Base), End: int64(s.End)})
		}
	}
	return u
}

// read returns the batches in [from, to) and the number of bytes read. It stops at maxBytes or at the end of
// a segment, but reads at least one batch. The batches of transactions that are still open count as
// committed.
func (l *leaderLog) read(from, to protocol.Offset, maxBytes int) (scanned, int, error) {
	region, err := l.view.ReadBelow(to, from, maxBytes)
	if err != nil {
		return scanned{}, 0, err
	}
	defer region.Release()
	if region.Length == 0 {
		return scanned{}, 0, errors.New("the end of the partition has gone back")
	}
	aborted, err := l.view.Aborted(from, region)
	if err != nil {
		return scanned{}, 0, err
	}
	// Compaction removes aborted records together with their index entries. If it has replaced the segment
	// since the read, the region has records that the list no longer names.
	if region.Gone() {
		return scanned{}, 0, errReplaced
	}
	data := make([]byte, region.Length)
	if _, err := region.ReadAt(data, 0); err != nil {
		return scanned{}, 0, err
	}
	found, err := scan(data, aborted, to)
	if err == nil && found.next <= from {
		err = errors.New("a batch of the log is damaged")
	}
	return found, len(data), err
}

var errReplaced = errors.New("the log was replaced while it was read")

// lacks reports whether the log has diverged from the expected batch. It returns false if that cannot be
// checked, because the records are no longer local or may have been compacted.
func (l *leaderLog) lacks(expected manifest.Fingerprint) (bool, error) {
	at := protocol.Offset(expected.Offset)
	if at < l.view.LocalStart() || expected.Offset < l.state.Mapped {
		return false, nil
	}
	found, _, err := l.read(at, at+1, 0)
	if len(found.committed) == 0 {
		return true, err
	}
	// A restore and erasure cut the batch in which the log starts, which changes its CRC.
	has := stripped(found.committed[:1])[0]
	mayBeCut := has.BaseOffset() < l.view.Start() ||
		l.replica.Config().Restored != "" && has.BaseOffset() == l.view.Start()
	return has.CRC() != expected.CRC && !mayBeCut, err
}
