package eventlog

import (
	"encoding/json"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	// copies is how many other nodes get the events that only this one sees.
	copies = 2
	// linkTime is how long copies wait for links, before the next attempt.
	linkTime     = 3 * time.Second
	retryTime    = 5 * time.Second // after events could not be written
	maxUnwritten = 1000            // bounds the unsent ones too
	// TimeFormat is RFC 3339 with milliseconds.
	TimeFormat = "2006-01-02T15:04:05.000Z07:00"
)

// Options are the parts that the actor works with.
type Options struct {
	Node       int32
	Recorder   *events.Recorder
	Process    *Process
	FS         vfs.FS
	Dir        string
	LacksSpace func() bool // reports whether the rest of the disk is for the WAL; may wait for the disk
	Peers      *link.Peers // nil on a standalone node
	Log        zerolog.Logger
}

// Process is what all instances of the actor share, from the start of a node to its end.
type Process struct {
	Began      time.Time
	IsRetry    bool        // of a start that has failed, which is recorded already
	IsDamaged  bool        // the files of the data directory were set aside
	IsEmpty    bool        // the data directory belonged to no cluster then
	IsStopping atomic.Bool // in order
	isRecorded atomic.Bool // the start
}

// Actor is the event log of a node. See the package comment for its card.
type Actor struct {
	options   Options
	store     store
	timer     kit.Reminder
	retry     kit.Reminder
	unsent    []events.Event
	unwritten []events.Event
	gap       gap
	stored    *gap // as on the disk; nil if it is not there
}

// Spec returns how to spawn the actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New:  func() kit.Actor { return &Actor{options: options, store: store{fs: options.FS, dir: options.Dir}} },
		Log:  &options.Log,
		Hang: kit.HangPolicy{After: 15 * time.Second, Then: kit.Fence, Disk: true},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case Wake:
		a.flush(c, false)
	case retry:
		a.retry.Stop()
		a.save(c, nil, false)
	case link.Noticed:
		a.onNoticed(c, m)
	case read:
		m.replyTo.Tell(found{report: a.read(c, m.query)})
	case link.Incoming:
		readMethod.Serve(m, func(query events.Query) (events.Report, error) { return a.read(c, query), nil })
	case kit.Stopping:
		a.onStopping(c)
	}
}

func (a *Actor) onStarted(c *kit.Context) {
	if process := a.options.Process; !process.isRecorded.Swap(true) && !process.IsRetry {
		started := events.OfNode(events.NodeStarted, a.options.Node, "has started")
		switch stop := a.store.takeLastStop(); {
		case process.IsDamaged:
			started = events.OfNode(events.NodeCrashed, a.options.Node, "has started without its data").
				Because("its files are damaged, so it copies everything from the other nodes")
		case process.IsEmpty:
			started.Text += " with an empty data directory"
		case stop == orderlyStop:
			started.Text += " after an orderly stop"
		case stop == unknownStop:
			started.Cause = "it is not known how it had stopped"
		case stop == abruptStop:
			started = events.OfNode(events.NodeCrashed, a.options.Node, "has started after a crash").
				Because("it was killed, had lost power, or had failed")
		}
		started.Time = process.Began
		a.options.Recorder.Record(started)
	}
	if a.stored = a.store.loadGap(); a.stored != nil {
		if a.gap = *a.stored; a.gap.unwritten != 0 {
			a.gap.lose(a.gap.unwritten, c.Now().UnixMilli())
		}
	}
	a.flush(c, false)
}

func (a *Actor) onStopping(c *kit.Context) {
	if c.Failed() != nil {
		return
	}
	if a.flush(c, true); !a.options.Process.IsStopping.Load() {
		return
	}
	if err := a.store.noteOrderlyStop(); err != nil {
		c.Log().Info().Err(err).Msg("cannot note the orderly stop; the next start reports a crash")
	}
}

// flush logs, copies and stores the events that are complete, or all. The disk comes last, since it may hang.
func (a *Actor) flush(c *kit.Context, all bool) {
	taken, next := a.options.Recorder.Take(all)
	for at := range taken {
		writeLine(c.Log(), &taken[at])
		if a.options.Peers != nil && !taken[at].Kind.Define().IsSeenByAll() && len(a.unsent) < maxUnwritten {
			a.unsent = append(a.unsent, taken[at])
		}
	}
	if a.sendCopies(c); len(a.unsent) > 0 && next == 0 {
		next = linkTime
	}
	if a.timer.Stop(); next > 0 {
		a.timer.Set(c, next, Wake{})
	}
	a.save(c, taken, all)
}

// writeLine uses the level info for faults too, since the part that has met one logs its own warning.
func writeLine(log *zerolog.Logger, e *events.Event) {
	line := log.Info().Str("event", string(e.Kind)).Str("happened", e.Time.Format(TimeFormat))
	if len(e.Nodes) > 0 {
		line.Ints32("nodes", e.Nodes)
	}
	for at, names := range [...][]string{e.Topics, e.Groups, e.Transactions} {
		if len(names) > 0 {
			line.Strs([...]string{"topics", "groups", "transactional_ids"}[at], names)
		}
	}
	if e.Count > 0 {
		line.Int64("count", e.Count)
	}
	if e.Cause != "" {
		line.Str("cause", e.Cause)
	}
	line.Msg(e.Headline())
}

// sendCopies sends the unsent events to the linked nodes that follow this one, in the circle of their ids. A
// node that starts first gives its links the time to come up.
func (a *Actor) sendCopies(c *kit.Context) {
	if len(a.unsent) == 0 {
		return
	}
	peers, process := a.options.Peers, a.options.Process
	nodes := peers.Nodes()
	linked := slices.DeleteFunc(slices.Clone(nodes), func(node int32) bool { return !peers.Alive(node) })
	isStarting := c.Now().Sub(process.Began).Abs() < linkTime && !process.IsStopping.Load()
	if len(linked) < copies && isStarting || len(linked) == 0 && len(nodes) > 0 {
		return
	}
	next, _ := slices.BinarySearch(linked, a.options.Node)
	body, _ := json.Marshal(a.unsent) // An event has only plain values.
	for step := range min(copies, len(linked)) {
		peers.Link(linked[(next+step)%len(linked)]).Tell(link.Notice{Service: link.ServiceEvents, Body: body})
	}
	a.unsent = nil
}

func (a *Actor) onNoticed(c *kit.Context, m link.Noticed) {
	var list []events.Event
	if err := json.Unmarshal(m.Body, &list); err != nil {
		c.Log().Warn().Err(err).Int32("peer", m.From).Msg("cannot decode the events of another node")
		return
	}
	a.save(c, list, false)
}

// save leaves the last space of a full disk to the WAL, until the node stops. What it cannot write is tried
// again, and becomes a gap if the actor ends before.
func (a *Actor) save(c *kit.Context, list []events.Event, isLast bool) {
	if a.unwritten = append(a.unwritten, list...); isLast || len(a.unwritten) > 0 && !a.options.LacksSpace() {
		var err error
		if a.unwritten, err = a.store.append(c.Now(), a.unwritten); err != nil {
			c.Log().Debug().Err(err).Msg("cannot write events; they stay in memory")
		}
	}
	if excess := len(a.unwritten) - maxUnwritten; excess > 0 {
		for _, e := range a.unwritten[:excess] {
			a.gap.lose(e.Time.UnixMilli(), e.Time.UnixMilli())
		}
		a.unwritten = slices.Delete(a.unwritten, 0, excess)
	}
	if a.updateGap(c); len(a.unwritten) > 0 && !isLast && !a.retry.IsSet() {
		a.retry.Set(c, retryTime, retry{})
	}
}

// updateGap notes on the disk since when there are events that are only in memory.
func (a *Actor) updateGap(c *kit.Context) {
	if a.gap.unwritten = 0; len(a.unwritten) > 0 {
		oldest := slices.MinFunc(a.unwritten, func(x, y events.Event) int { return x.Time.Compare(y.Time) })
		a.gap.unwritten = oldest.Time.UnixMilli()
	}
	if a.stored != nil && *a.stored == a.gap {
		return
	}
	if err := a.store.saveGap(a.stored, a.gap); err != nil {
		c.Log().Debug().Err(err).Msg("cannot note which events are not written")
	}
	a.stored = a.store.loadGap()
}

// read returns the events that this node has. Its gaps continue "node N".
func (a *Actor) read(c *kit.Context, query events.Query) events.Report {
	report := a.store.read(&query)
	for _, e := range slices.Concat(a.unwritten, a.options.Recorder.Pending()) {
		if query.Matches(&e) {
			report.Events = append(report.Events, e)
		}
	}
	a.gap.report(&report, &query, c.Now())
	report.Keep(query.MaxEvents())
	return report
}
