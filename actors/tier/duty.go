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

// duty is what the actor knows of one partition in one term.
type duty struct {
	replica *partition.Replica
	epoch   protocol.LeaderEpoch
	queued  bool // it is in the line
	busy    bool // its errand is under way
	retry   retry

	// The records below waits were not uploaded at since.
	waits protocol.Offset
	since time.Time
	// The log has ended at stable, for readers of committed records, since still.
	stable protocol.Offset
	still  time.Time

	compared bool            // a sweep has compared the bucket with the log, which uploads wait for
	untidy   bool            // there may be objects that nothing refers to
	first    protocol.Offset // end of the first remote segment at the last look; 0: there was none
	swept    time.Time
	findings      // of that sweep; garbage is what is left to remove
	last     task // of the last errand
}

// task is what an errand does.
type task int

const (
	nothing task = iota
	adopt
	sweep
	discard
	upload
)

// ended says that the errand of a partition is over.
type ended struct {
	duty     *duty
	task     task
	findings findings // of a sweep
	err      error
}

// tend proposes what needs no bucket, and lets the partition wait in line if there is more to do.
func (a *actor) tend(c *kit.Context, d *duty) {
	view := d.replica.View()
	if change := a.changeOf(c, d, view); change != nil {
		request := partition.ChangeRemote{Change: *change, Epoch: d.epoch}
		d.replica.Core.Tell(group.Propose{Request: request, ReplyTo: c.Self(), Group: d.replica.Group})
	}
	d.notice(c.Now(), view)
	if d.busy || d.queued {
		return
	}
	if next, _ := a.taskOf(c.Now(), d, view); next == nothing {
		if d.retry.due(c.Now()) {
			d.retry = retry{} // what has failed is not needed any more
		}
	} else if d.retry.due(c.Now()) {
		a.line, d.queued = append(a.line, d), true
	}
}

// changeOf returns the change that the topic's configs ask for, nil if there is none.
func (a *actor) changeOf(c *kit.Context, d *duty, view *partitionlog.View) *partitionlog.RemoteChange {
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
	if to = min(to, view.ConfirmedEnd()); to > view.EvictionOffset() && config.Uploads {
		return &partitionlog.RemoteChange{Kind: partitionlog.RemoteEvict, Offset: to}
	}
	return nil
}

// notice follows the log: since when records wait, and whether segments have left it.
func (d *duty) notice(now time.Time, view *partitionlog.View) {
	remote := view.Remote()
	if remote.End >= d.waits {
		d.waits, d.since = view.LastStable(), now
	}
	if stable := view.LastStable(); stable != d.stable || d.still.IsZero() {
		d.stable, d.still = stable, now
	}
	first := protocol.Offset(0)
	if len(remote.Segments) > 0 {
		first = remote.Segments[0].End
	}
	d.untidy = d.untidy || d.first != 0 && d.first != first
	d.first = first
}

// taskOf returns what the partition needs next, and for an upload the offset that it goes up to. Removals and
// uploads take turns, since neither may starve the other.
func (a *actor) taskOf(now time.Time, d *duty, view *partitionlog.View) (task, protocol.Offset) {
	if d.replica.Adopting(view) {
		return adopt, 0
	}
	if !d.compared {
		return sweep, 0
	}
	grace := a.options.Grace
	if d.untidy && len(d.garbage) == 0 && grace >= 0 && now.Sub(d.swept) >= max(grace, lookEvery) {
		return sweep, 0
	}
	to, due := a.uploadable(now, d, view)
	switch {
	case len(d.garbage) > 0 && (!due || d.last != discard):
		return discard, 0
	case due:
		return upload, to
	}
	return nothing, 0
}

// uploadable returns how far the next upload goes, and false if none is due. An open segment is uploaded when
// its records have waited long enough, or when local retention wants it gone. That waits for a pause: records
// with old timestamps are too old as they come, and each would become an object.
func (a *actor) uploadable(now time.Time, d *duty, view *partitionlog.View) (protocol.Offset, bool) {
	config := d.replica.Config().Log
	if !config.Uploads {
		return 0, false
	}
	if to, due := view.Uploadable(false); due {
		return to, true
	}
	_, _, evicts := view.Evictable(now.UnixMilli(), config)
	pauses := view.LastStable() == d.stable && now.Sub(d.still) >= lookEvery
	late := a.options.Lag >= 0 && view.Remote().End < d.waits && now.Sub(d.since) >= a.options.Lag
	return view.Uploadable(evicts && pauses || late)
}

// send starts the errand that a partition needs now, if it still needs one.
func (a *actor) send(c *kit.Context, d *duty) {
	current, view := a.options.Image(), d.replica.View()
	next, to := a.taskOf(c.Now(), d, view)
	topic := current.TopicByID(d.replica.TopicID)
	adds := next == upload || next == adopt
	if next == nothing || topic == nil || adds && !kafkaconfig.IsTiered(topic.Configs) {
		return
	}
	e := &errand{
		options: &a.options, metrics: a.metrics, system: c.System(), claim: a.claim,
		replica: d.replica, epoch: d.epoch, version: current.Version(), waiting: &a.waiting,
	}
	result := ended{duty: d, task: next}
	work := e.adopt
	switch next {
	case sweep:
		before := d.suspects
		d.untidy = false
		work = func(ctx context.Context) (err error) {
			result.findings, err = e.sweep(ctx, before)
			return err
		}
	case discard:
		some := d.garbage[:min(len(d.garbage), claimEvery)]
		work = func(ctx context.Context) error { return remove(ctx, e.options.Place, e.metrics, some) }
	case upload:
		work = func(ctx context.Context) error { return e.upload(ctx, view, to) }
	}
	d.busy = true
	a.running++
	a.errands.Go(c, work, func(err error) any {
		result.err = err
		return result
	})
}

// onEnded notes how an errand has ended, and goes on with its partition at once.
func (a *actor) onEnded(c *kit.Context, m ended) {
	d := m.duty
	blocksUploads := m.task == upload || m.task == adopt || !d.compared
	d.busy, d.last = false, m.task
	a.running--
	switch {
	case m.task == sweep:
		if d.swept = c.Now(); m.err == nil {
			a.noteFindings(c, d, m.findings)
		}
	case m.task == discard && m.err == nil:
		d.garbage = d.garbage[min(len(d.garbage), claimEvery):]
	case m.task == discard: // the next sweep finds it again
		for _, name := range d.garbage {
			d.suspects[name] = true
		}
		d.garbage = nil
	}
	d.untidy = d.untidy || m.err != nil || len(d.suspects) > 0 || m.task == adopt
	a.judge(c, m, blocksUploads)
	if a.dutyOf(d.replica) == d {
		a.tend(c, d)
		a.checks.maybeQueue(c.Now(), a.checks.replicas[d.replica])
		a.startChecks(c)
	}
	a.begin(c)
}

// judge paces and reports a partition whose errand has failed. Sweeps after the first have their own pace,
// and must not hold up uploads: a bucket may well allow no removal at all.
func (a *actor) judge(c *kit.Context, m ended, blocksUploads bool) {
	d := m.duty
	moved := errors.Is(m.err, errMoved)
	if blocksUploads {
		if d.retry.after(c.Now(), m.err); moved {
			d.retry.err = nil
		}
	}
	if m.err == nil || moved {
		return
	}
	a.until = time.Time{} // reading a segment for nothing costs more than asking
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
