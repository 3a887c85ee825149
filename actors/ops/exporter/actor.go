package exporter

import (
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

const (
	// maxQueries bounds the queued queries. Each node has one query in flight at a time.
	maxQueries = 64
	// turnTime is how long the actor works before it looks at its mailbox.
	turnTime = 20 * time.Millisecond
)

// Actor answers lag queries for the partitions that this node leads. See the package comment for its card.
type Actor struct {
	table          *partition.Table
	open           []*query // the first one is being answered
	timestampCache timestampCache
	unfinished     kit.Reminder // repeats more
}

// query is a lag query in progress.
type query struct {
	positions []Position
	skipTimes bool
	backlogs  []Backlog
	// After diskDeadline no timestamp is read from disk, so that the response arrives before the caller times
	// out.
	diskDeadline time.Time
	answer       func([]Backlog, error)
}

// Spec returns how to spawn the actor.
func Spec(table *partition.Table, log zerolog.Logger) kit.Spec {
	return kit.Spec{
		New:  func() kit.Actor { return &Actor{table: table, timestampCache: newTimestampCache()} },
		Log:  &log,
		Hang: kit.HangPolicy{Then: kit.Replace, Disk: true},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case Locate:
		a.ask(c, m, queryTimeout, func(backlogs []Backlog, err error) {
			m.ReplyTo.Tell(Located{Backlogs: backlogs, Err: err})
		})
	case link.Incoming:
		a.onIncoming(c, m)
	case more:
		a.work(c)
	case kit.Stopping:
		for _, one := range a.open {
			one.answer(nil, kit.ErrStopped)
		}
	}
}

func (a *Actor) onIncoming(c *kit.Context, m link.Incoming) {
	if asked, ok := queryMethod.Accept(m); ok {
		a.ask(c, asked, m.Timeout, func(backlogs []Backlog, err error) {
			queryMethod.Answer(m, encodeBacklogs(backlogs), err)
		})
	}
}

// ask queues a query, or fails it with link.ErrBusy if the queue is full.
func (a *Actor) ask(c *kit.Context, m Locate, within time.Duration, answer func([]Backlog, error)) {
	if len(a.open) >= maxQueries {
		answer(nil, link.ErrBusy)
		return
	}
	a.open = append(a.open, &query{
		positions: m.Positions, skipTimes: m.SkipTimes, backlogs: make([]Backlog, 0, len(m.Positions)),
		diskDeadline: c.Now().Add(within / 2), answer: answer,
	})
	if len(a.open) == 1 {
		a.work(c)
	}
}

// work processes queries for up to turnTime. Once half of a query's timeout has passed, only cached
// timestamps are used, because a late response would lose the lag in records too. The next query gets
// further, since the timestamps read so far are cached.
func (a *Actor) work(c *kit.Context) {
	a.unfinished.Stop()
	began := c.Now()
	for len(a.open) > 0 {
		one := a.open[0]
		late := one.skipTimes || began.After(one.diskDeadline)
		for len(one.backlogs) < len(one.positions) {
			at := one.positions[len(one.backlogs)]
			one.backlogs = append(one.backlogs, a.backlogAt(c, at, one.skipTimes, late))
			if !late && c.Now().Sub(began) > turnTime {
				c.Self().Tell(more{})
				a.unfinished.Set(c, time.Second, more{})
				return
			}
		}
		one.answer(one.backlogs, nil)
		a.open = a.open[1:]
	}
	a.open = nil
}

// backlogAt returns the backlog of a partition from an offset. If late is set, it does not read the disk.
func (a *Actor) backlogAt(c *kit.Context, at Position, skipTime, late bool) Backlog {
	replica := a.table.LookupID(at.Topic, at.Partition)
	if replica == nil {
		return unknownBacklog
	}
	view, leadership := replica.Observe()
	if view == nil || !leadership.Ready {
		return unknownBacklog
	}
	s := Backlog{End: view.End(), Since: upToDate, ShareStart: protocol.NoOffset}
	var complete int64
	if at.ShareGroup != "" {
		progress := replica.ShareProgress(at.ShareGroup)
		at.Offset, s.ShareStart, complete = progress.Start, progress.Start, progress.Complete
	}
	from := max(at.Offset, view.Start())
	// The records that a share group has completed may be among the deleted ones, so only the larger of the
	// two counts is taken off.
	if s.Lag = max(0, min(int64(s.End-from), int64(s.End-at.Offset)-complete)); s.Lag == 0 {
		return s
	}
	if skipTime {
		s.Since = notKnown
		return s
	}
	s.Since = a.since(c, replica, view, from, late)
	return s
}

// since returns Backlog.Since for an offset, from the cache if possible.
func (a *Actor) since(
	c *kit.Context, replica *partition.Replica, view *partitionlog.View, from protocol.Offset, late bool,
) int64 {
	key := recordAt{replica.Group, from}
	cached, known := a.timestampCache.get(key, c.Now().UnixMilli())
	switch {
	case known && cached.holds(view):
		return cached.since
	case late:
		return notKnown
	}
	since, at, err := timeFrom(view, max(from, cached.at))
	if err != nil {
		c.Log().Debug().Err(err).Str("partition", replica.Name()).Msg("cannot tell how old the unread records are")
		return notKnown
	}
	cached = cachedTimestamp{since: since, at: at, unstable: at >= view.LastStable()}
	if replica.Config().Compact {
		cached.until = c.Now().Add(compactedTTL).UnixMilli()
	}
	if a.timestampCache.Add(key, cached); since == skipping {
		return notKnown
	}
	return since
}
