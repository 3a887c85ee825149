package tier

import (
	"context"
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// uploadState is the upload and cleanup state of one partition in one leader epoch.
type uploadState struct {
	replica *partition.Replica
	epoch   protocol.LeaderEpoch
	clones  int32 // actor.clones when the state was created
	queued  bool  // the partition is in actor.queue
	busy    bool  // a background task is running for the partition
	retry   retry

	// The records below pendingEnd have been waiting for their upload since pendingSince.
	pendingEnd   protocol.Offset
	pendingSince time.Time
	// stable is the last stable offset, which has not changed since stableSince.
	stable      protocol.Offset
	stableSince time.Time

	compared     bool // a cleanup has compared the bucket with the log, which uploads wait for
	needsCleanup bool // there are segments to look for, or may be objects that nothing refers to
	cleanedAt    time.Time
	findings          // of the last cleanup; garbage is what is left to delete
	last         task // kind of the last task
}

// task says what a background task does for a partition.
type task int

const (
	nothing task = iota
	adopt
	cleanup
	discard
	upload
)

// ended says that the task of a partition is over.
type ended struct {
	state    *uploadState
	task     task
	findings findings // of a cleanup
	err      error
}

// schedule proposes the changes that need no access to the bucket, and queues the partition if it needs a
// background task.
func (a *actor) schedule(c *kit.Context, d *uploadState) {
	view := d.replica.View()
	if change := a.changeOf(c, d, view); change != nil {
		request := partition.ChangeRemote{Change: *change, Epoch: d.epoch}
		group.Call(d.replica.Core, 0, group.Propose{Request: request, ReplyTo: c.Self(), Group: d.replica.Group})
	}
	d.observe(c.Now(), view)
	if d.busy || d.queued {
		return
	}
	if next, _ := a.taskOf(c.Now(), d, view); next == nothing {
		if d.retry.due(c.Now()) {
			d.retry = retry{} // what has failed is not needed any more
		}
	} else if d.retry.due(c.Now()) {
		a.queue, d.queued = append(a.queue, d), true
	}
}

// changeOf returns the change that the topic's configs ask for, nil if there is none.
func (a *actor) changeOf(c *kit.Context, d *uploadState, view *partitionlog.View) *partitionlog.RemoteChange {
	current := a.options.Image()
	topic := current.TopicByID(d.replica.TopicID)
	if topic == nil || len(view.Remote().Segments) == 0 {
		return nil
	}
	if !kafkaconfig.IsTiered(topic.Configs) {
		return &partitionlog.RemoteChange{Kind: partitionlog.RemoteForget, Version: current.Version()}
	}
	config := d.replica.Config().Log
	to, _, _ := view.Evictable(c.Now().UnixMilli(), config)
	to = partitionlog.EvictableBelow(view, to, d.replica.Hold().Stable)
	if to = min(to, view.ConfirmedEnd()); to > view.EvictionOffset() && config.Uploads {
		return &partitionlog.RemoteChange{Kind: partitionlog.RemoteEvict, Offset: to}
	}
	return nil
}

// observe notes since when records wait for their upload.
func (d *uploadState) observe(now time.Time, view *partitionlog.View) {
	if view.Remote().End >= d.pendingEnd {
		d.pendingEnd, d.pendingSince = view.LastStable(), now
	}
	if stable := view.LastStable(); stable != d.stable || d.stableSince.IsZero() {
		d.stable, d.stableSince = stable, now
	}
}

// taskOf returns what the partition needs next, and for an upload the offset that it goes up to. Uploads take
// turns with cleanups and removals, since none may starve another. A cleanup is always due if the partition
// waits in the queue for longer than remote.grace.
func (a *actor) taskOf(now time.Time, d *uploadState, view *partitionlog.View) (task, protocol.Offset) {
	if d.replica.Adopting(view) {
		return adopt, 0
	}
	if !d.compared {
		return cleanup, 0
	}
	grace := a.options.Grace()
	cleans := d.needsCleanup && grace >= 0 && now.Sub(d.cleanedAt) >= max(grace, tickInterval)
	to, due := a.uploadable(now, d, view)
	switch {
	case cleans && len(d.garbage) == 0 && (!due || d.last == upload):
		return cleanup, 0
	case len(d.garbage) > 0 && (!due || d.last != discard):
		return discard, 0
	case due:
		return upload, to
	}
	return nothing, 0
}

// uploadable returns the end offset of the next upload, and false if no upload is due. An open segment is
// uploaded when its records have waited for Options.Lag, or when local retention wants to delete it. The
// second case waits for a pause in the writes: records with old timestamps expire as they arrive, and each
// would become an object.
func (a *actor) uploadable(now time.Time, d *uploadState, view *partitionlog.View) (protocol.Offset, bool) {
	config := d.replica.Config().Log
	if !config.Uploads {
		return 0, false
	}
	if to, due := view.Uploadable(false); due {
		return to, true
	}
	_, _, evicts := view.Evictable(now.UnixMilli(), config)
	pauses := view.LastStable() == d.stable && now.Sub(d.stableSince) >= tickInterval
	lag := a.options.Lag()
	late := lag >= 0 && view.Remote().End < d.pendingEnd && now.Sub(d.pendingSince) >= lag
	return view.Uploadable(evicts && pauses || late)
}

// startTask starts the background task that a partition needs now, if it still needs one.
func (a *actor) startTask(c *kit.Context, d *uploadState) {
	current, view := a.options.Image(), d.replica.View()
	next, to := a.taskOf(c.Now(), d, view)
	topic := current.TopicByID(d.replica.TopicID)
	adds := next == upload || next == adopt
	if next == nothing || topic == nil || adds && !kafkaconfig.IsTiered(topic.Configs) {
		return
	}
	e := &partitionTask{
		options: &a.options, metrics: a.metrics, system: c.System(), ownership: a.ownership,
		replica: d.replica, epoch: d.epoch, version: current.Version(), waiting: &a.waiting,
	}
	result := ended{state: d, task: next}
	work := e.adopt
	switch next {
	case cleanup:
		before := d.suspects
		d.needsCleanup = len(view.Remote().Segments) > 0
		work = func(ctx context.Context) (err error) {
			result.findings, err = e.cleanup(ctx, before)
			return err
		}
	case discard:
		some := d.garbage[:min(len(d.garbage), deletesPerCheck)]
		work = func(ctx context.Context) error { return remove(ctx, e.options.Prefix, e.metrics, some) }
	case upload:
		work = func(ctx context.Context) error { return e.upload(ctx, view, to) }
	}
	d.busy = true
	a.running++
	a.tasks.Go(c, work, func(err error) any {
		result.err = err
		return result
	})
}

// onEnded records the result of a task and schedules the partition's next work at once.
func (a *actor) onEnded(c *kit.Context, m ended) {
	d := m.state
	blocksUploads := m.task == upload || m.task == adopt || !d.compared
	d.busy, d.last = false, m.task
	a.running--
	switch {
	case m.task == cleanup:
		if d.cleanedAt = c.Now(); m.err == nil {
			a.noteFindings(c, d, m.findings)
		}
	case m.task == discard && m.err == nil:
		d.garbage = d.garbage[min(len(d.garbage), deletesPerCheck):]
	case m.task == discard: // the next cleanup finds it again
		for _, name := range d.garbage {
			d.suspects[name] = true
		}
		d.garbage = nil
	}
	d.needsCleanup = d.needsCleanup || m.err != nil || len(d.suspects) > 0 || m.task == adopt ||
		m.task == upload
	a.noteResult(c, m, blocksUploads)
	if a.stateOf(d.replica) == d {
		a.schedule(c, d)
		a.checks.maybeQueue(c.Now(), a.checks.replicas[d.replica])
		a.startChecks(c)
	}
	a.startTasks(c)
}

// noteResult updates the back-off of a partition and logs a failed task. Cleanups after the first have their
// own schedule and must not delay uploads, because a bucket may forbid deletion altogether.
func (a *actor) noteResult(c *kit.Context, m ended, blocksUploads bool) {
	d := m.state
	moved := errors.Is(m.err, errMoved)
	if blocksUploads {
		if d.retry.after(c.Now(), m.err); moved {
			d.retry.err = nil
		}
	}
	if m.err == nil || moved {
		return
	}
	a.until = time.Time{} // check ownership first: that is cheaper than reading a segment in vain
	event := a.log.Warn().Err(m.err).Str("topic", d.replica.Topic).Int32("partition", d.replica.Partition)
	switch {
	case m.task == adopt:
		event.Msg("cannot restore partition from the bucket")
	case blocksUploads:
		event.Msg("cannot upload records; they stay on the local disk")
	default:
		event.Msg("cannot remove what has expired from the bucket")
	}
}
