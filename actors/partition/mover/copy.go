package mover

import (
	"errors"
	"io"
	"math"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/wal"
)

const (
	// The copy has caught up after a round of at most smallRound bytes, or of at most largeRound if the rounds
	// have stopped shrinking. The switch then has about as many bytes of entries to carry over.
	smallRound, largeRound = 4 << 20, 64 << 20
	// growingRounds is after how many rounds that do not shrink a copy counts as falling behind.
	growingRounds = 3
	// maxSetbacks is how many rounds in a row may fail without progress. A round fails if retention or
	// compaction overtakes it, or if the replica restarts.
	maxSetbacks  = 5
	setbackPause = 200 * time.Millisecond

	// minPause is the shortest pause that is worth a timer. The pacer adds up shorter ones.
	minPause = 10 * time.Millisecond

	checkpointPoll     = 5 * time.Millisecond
	maxCheckpointPolls = 1000
	// maxHold bounds how long a round keeps the replica from writing checkpoints.
	maxHold      = 10 * time.Second
	replyTimeout = 30 * time.Second
)

var errBehind = errors.New("the replica has not applied its log yet")

// holdOver is the timer message for maxHold.
type holdOver struct{}

// step is the timer message that continues the work.
type step struct{}

// CopySpec returns a mover that copies a replica to the shard of the options. It stops when it has set the
// Outcome. After a success the replica writes no checkpoints, until its HoldCheckpoints ends that.
func CopySpec(replica *partition.Replica, to *partition.Options, table *Table, progress *Progress) kit.Spec {
	return specOf(to, func() kit.Actor {
		return &copier{replica: replica, to: to, table: table, progress: progress, lastBytes: math.MaxInt32}
	})
}

func specOf(options *partition.Options, build func() kit.Actor) kit.Spec {
	return kit.Spec{
		New: build, Log: &options.Log, Hang: kit.HangPolicy{After: time.Minute, Then: kit.Fence, Disk: true},
	}
}

type copier struct {
	replica  *partition.Replica
	to       *partition.Options
	table    *Table
	progress *Progress
	future   *partition.Future
	next     func(*kit.Context) // what the next step does

	source    applier.SnapshotSource // of the present round; nil between rounds
	position  wal.Checkpoint         // of that source, without Machine
	chunks    int
	bytes     int64
	held      kit.Alarm // sends holdOver while the round holds checkpoints
	lastBytes int64
	growing   int
	setbacks  int
	furthest  protocol.Offset
	polls     int
	prepared  bool // the checkpoint and the transfer of leadership have been tried
	closing   bool // the next round may be the last
}

// Receive implements kit.Actor.
func (a *copier) Receive(c *kit.Context) {
	if _, stops := c.Message().(kit.Stopping); !stops && a.progress.Outcome() != nil {
		return
	}
	switch m := c.Message().(type) {
	case kit.Started:
		a.future = a.to.NewFuture(a.replica)
		a.beginRound(c)
	case applier.SnapshotOpened:
		a.onOpened(c, m)
	case group.Transferred:
		a.beginRound(c)
	case step:
		a.next(c)
	case holdOver:
		a.hold(c, false)
	case kit.Stopping:
		a.closeSource()
		a.future.Close()
	}
}

func (a *copier) after(c *kit.Context, delay time.Duration, next func(*kit.Context)) {
	if a.next = next; delay > 0 {
		c.After(delay, step{})
	} else {
		c.Self().Tell(step{})
	}
}

func (a *copier) hold(c *kit.Context, on bool) {
	c.Guard(func() { a.replica.HoldCheckpoints(on) })
	if a.held.Stop(); on {
		a.held.Set(c, maxHold, holdOver{})
	}
}

func (a *copier) beginRound(c *kit.Context) {
	if err := a.future.CheckRoom(); err != nil {
		a.end(c, Outcome{Err: err})
		return
	}
	a.hold(c, a.closing)
	a.replica.Core.Call(c.Self(), replyTimeout, func(replyTo kit.Address) kit.Request {
		return applier.OpenSnapshot{Have: a.future.Have(), ReplyTo: replyTo}
	})
}

func (a *copier) onOpened(c *kit.Context, m applier.SnapshotOpened) {
	if m.Err != nil {
		a.retry(c, m.Err)
		return
	}
	if a.source = m.Source; m.Index == 0 || m.Index < a.position.Index {
		a.retry(c, errBehind)
		return
	}
	a.position = wal.Checkpoint{Index: m.Index, Term: m.Term, ConfState: m.ConfState}
	a.chunks, a.bytes = 0, 0
	a.copyChunk(c)
}

// copyChunk copies one chunk, and lets the next wait for the rate.
func (a *copier) copyChunk(c *kit.Context) {
	begun := c.Now()
	chunk, err := a.source.Next()
	if errors.Is(err, io.EOF) {
		a.endRound(c)
		return
	}
	if err != nil {
		a.retry(c, err)
		return
	}
	if err := a.future.Restore(chunk, a.chunks == 0); err != nil {
		a.end(c, Outcome{Err: err})
		return
	}
	a.chunks, a.bytes = a.chunks+1, a.bytes+int64(len(chunk))
	end, size := a.future.Progress()
	a.progress.end.Store(int64(end))
	a.progress.bytes.Store(size)
	var pause time.Duration
	for _, pacer := range a.table.pacers(a.replica.Shard(), a.to.Shard) {
		pacer.Spend(begun, int64(len(chunk)))
		pause = max(pause, pacer.Pause(c.Now()))
	}
	if pause < minPause {
		pause = 0
	}
	a.after(c, pause, a.copyChunk)
}

// retry gives up a round. The next one continues the copy if it can.
func (a *copier) retry(c *kit.Context, err error) {
	a.closeSource()
	a.hold(c, false)
	a.closing = false
	if end, _ := a.future.Progress(); end > a.furthest {
		a.furthest, a.setbacks = end, 0
	}
	if a.setbacks++; a.setbacks > maxSetbacks {
		a.end(c, Outcome{Err: err})
		return
	}
	a.after(c, setbackPause, a.beginRound)
}

// endRound makes the copy durable, and decides what comes next.
func (a *copier) endRound(c *kit.Context) {
	a.closeSource()
	machine, err := a.future.Finish()
	if err != nil {
		a.end(c, Outcome{Err: err})
		return
	}
	shrinks := a.bytes < a.lastBytes/4*3
	a.closing = a.bytes <= smallRound || a.bytes <= largeRound && !shrinks
	if a.growing++; shrinks || a.closing {
		a.growing = 0
	}
	a.lastBytes, a.setbacks = a.bytes, 0
	a.progress.fallsBehind.Store(a.growing >= growingRounds)
	switch {
	case a.closing && a.held.IsSet():
		a.position.Machine = machine
		a.end(c, Outcome{Checkpoint: a.position})
	case a.closing && !a.prepared:
		a.prepared = true
		a.prepare(c)
	default:
		a.beginRound(c)
	}
}

// prepare shortens the pause of the clients. The switch is safe without it, so it ignores failures.
func (a *copier) prepare(c *kit.Context) {
	_, size := a.future.Progress()
	muchToLoad := size > smallRound && a.replica.CheckpointIndex() < a.position.Index
	if muchToLoad && a.polls < maxCheckpointPolls {
		if a.polls++; a.polls%100 == 1 {
			a.replica.Shard().Janitor.Tell(janitor.Wanted{Group: a.replica.Group})
		}
		a.after(c, checkpointPoll, a.prepare)
		return
	}
	if a.replica.InSync() < 2 {
		a.beginRound(c)
		return
	}
	a.replica.Core.Call(c.Self(), replyTimeout, func(replyTo kit.Address) kit.Request {
		return group.Transfer{ReplyTo: replyTo}
	})
}

func (a *copier) closeSource() {
	if a.source != nil {
		a.source.Close()
		a.source = nil
	}
}

func (a *copier) end(c *kit.Context, outcome Outcome) {
	a.progress.outcome.Store(&outcome)
	c.Stop(c.Self())
}
