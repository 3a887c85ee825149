package walactor

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/wal"
)

const (
	// maxMessages bounds a turn, so that one reply is never further than this away.
	maxMessages = 8192
	// maxFrameBytes is where a turn is split: half of a usual file, so that frames fit in files.
	maxFrameBytes = 32 << 20
	// maxSubscribers is a sanity bound; the subscribers are the janitor and the sorter.
	maxSubscribers = 16
	// proofDelay is how soon after its last write an idle log proves that the write was complete.
	proofDelay = 100 * time.Millisecond
)

// Config has the settings of the actor. The log belongs to it: nobody else may use it, and the actor closes
// it.
type Config struct {
	Log     zerolog.Logger
	WAL     *wal.WAL
	Metrics prometheus.Registerer // nil: not registered

	// SlowSync is the fsync latency above which the WAL writes the next frame while the last one syncs. The
	// default is 500 µs. A negative value always overlaps them.
	SlowSync time.Duration
	// ProbeInterval is the time between two probes of a disk that gets no appends. With 0 there are none.
	ProbeInterval time.Duration
	Latency       *Latency // may be nil
}

// hangPolicy never fences, because a write cannot be taken back. Package health compares the wait with that
// of the other nodes.
var hangPolicy = kit.HangPolicy{Then: kit.Report, Affects: kit.AllCallers, Disk: true}

// Spec says how to make the actor.
func Spec(c Config) kit.Spec {
	metrics := newMetrics(c.Metrics) // They must be registered when the parent says that the shard is open.
	return kit.Spec{
		New:     func() kit.Actor { return newActor(c, metrics) },
		Mailbox: kit.Batched(maxMessages),
		Log:     &c.Log,
		Hang:    hangPolicy,
	}
}

// walActor is the actor. All of its work happens inside of its turns.
type walActor struct {
	wal     *wal.WAL
	metrics *metrics
	latency *Latency
	stall   *stallWatch
	failed  error // set once; nothing is written after it
	busy    bool  // in a turn; still set in Stopped if the turn panicked

	endsTurn    bool  // no write or fsync follows the next acknowledgements in this turn
	batch       batch // the content of the next frame
	delay       frameDelay
	inflight    inflightFrames
	proof       kit.Timer // sends proveDurable; nil while the last frame is proven
	probeEvery  time.Duration
	probedFrame uint64 // the last frame at the time of the previous probeDisk
	loads       loads
	refused     map[wal.GroupID]error // groups that must Load before they append again
	generations generations
	subscribers []kit.Address
	sequence    uint64 // of the current file when the listeners were told last
	lacks       int64  // Stats.Lacks at that time
	full        bool   // the listeners know that there is no space
}

func newActor(c Config, metrics *metrics) *walActor {
	return &walActor{
		wal:         c.WAL,
		latency:     c.Latency,
		metrics:     metrics,
		stall:       newStallWatch(c.Log),
		inflight:    newInflightFrames(c.SlowSync),
		probeEvery:  c.ProbeInterval,
		refused:     map[wal.GroupID]error{},
		generations: generations{of: map[wal.GroupID]uint64{}},
	}
}

// Receive implements kit.Actor.
func (a *walActor) Receive(c *kit.Context) {
	a.stall.begin()
	defer a.stall.end()
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case kit.Batch:
		a.turn(c, func() { a.onBatch(c, m) })
	case kit.ChildFailed:
		a.turn(c, func() { a.onSyncFailed(c, m) })
	case kit.Stopping:
		a.loads.refuse(c.Failed())
		a.onStopping(c.Failed())
	case kit.Stopped:
		a.onStopped(c)
	}
}

func (a *walActor) onStarted(c *kit.Context) {
	a.sequence, a.lacks = a.wal.Sequence(), a.wal.Lacks()
	a.metrics.show(a.wal.Stats())
	if a.probeEvery > 0 {
		c.Every(a.probeEvery, probeDisk{})
	}
	c.Log().Info().Int("groups", len(a.wal.Groups())).Msg("write-ahead log is open")
}

// turn runs whatever may handle messages. A Load among them may take further turns.
func (a *walActor) turn(c *kit.Context, work func()) {
	a.busy = true
	a.loads.begin()
	work()
	a.loads.end(c)
	a.busy = false
}

// onBatch gathers appends until something else needs the log, or until they are many.
func (a *walActor) onBatch(c *kit.Context, b kit.Batch) {
	for _, message := range b.Messages {
		_, isSynced := message.(synced)
		a.endsTurn = isSynced && len(b.Messages) == 1 && len(a.batch.appends) == 0
		a.handle(c, message)
	}
	a.endsTurn = true
	if !a.pipelineFull() && !a.delaysFrame(c) {
		a.commit(c)
	}
	a.endsTurn = false
}

// handle takes one message. All but Append find everything durable that was sent before them.
func (a *walActor) handle(c *kit.Context, message any) {
	switch m := message.(type) {
	case Append:
		a.gather(c, m)
		return
	case synced:
		a.onSynced(c, m)
		return
	case endDelay:
		a.delay.onEnd(m)
		return
	case proveDurable:
		a.onProveDurable(c)
		return
	case probeDisk:
		a.onProbeDisk(c)
		return
	}
	a.settle(c)
	switch m := message.(type) {
	case Load:
		a.onLoad(m)
	case Reuse:
		a.maintain(c, func() error { return a.wal.Reuse(m.Files) })
	case MakeRoom:
		a.maintain(c, a.wal.MakeRoom)
	case Erase:
		a.onErase(c, m)
	case Abandon:
		a.maintain(c, func() error { return a.wal.Abandon(m.File) })
	case readOn:
		a.loads.readOn()
	case Pins:
		a.onPins(m)
	case Release:
		a.onRelease(c, m)
	case Subscribe:
		a.onSubscribe(m)
	}
}

func (a *walActor) gather(c *kit.Context, m Append) {
	if size := sizeOf(&m.Update); a.batch.bytes > 0 && a.batch.bytes+size > maxFrameBytes {
		a.commit(c)
	}
	refusal := a.refusal(&m.Update)
	if m.Refused != nil && m.Refused.Load() {
		refusal = kit.ErrStopped
	}
	if refusal == nil {
		refusal = a.generations.refusal(&m)
	}
	if m.Update.Remove {
		delete(a.refused, m.Update.Group)
		a.generations.end(m.Update.Group)
	}
	a.batch.add(m, refusal)
	a.delay.note(&m)
}

// refusal returns why an update cannot be taken, without looking at the log.
func (a *walActor) refusal(u *wal.Update) error {
	if a.failed != nil {
		return a.failed
	}
	if err := a.refused[u.Group]; err != nil && dependent(u) {
		return err
	}
	return nil
}

// dependent reports whether an update builds on earlier ones of its group.
func dependent(u *wal.Update) bool {
	return !u.Remove && (u.Hard != nil || u.ConfState != nil || len(u.Entries) > 0)
}

// commit writes the collected updates, and acknowledges the durable ones in order.
func (a *walActor) commit(c *kit.Context) {
	if len(a.batch.appends) == 0 {
		return
	}
	if a.delay.reset(); a.batch.open > 0 {
		a.write(c)
	}
	a.batch = a.inflight.add(a.batch, a.wal.Frame())
	if a.failed == nil && a.wal.Durable() < a.wal.Frame() && !a.startSync(c) {
		a.sync(c)
	}
	a.ackDurable(c)
}

// settle makes everything durable that was sent so far, and answers it.
func (a *walActor) settle(c *kit.Context) {
	a.commit(c)
	if a.failed == nil && a.wal.Durable() < a.wal.Frame() {
		a.sync(c)
	}
	a.ackDurable(c)
}

// ackDurable replies to the appends of all durable frames, or fails all appends if the WAL has failed.
func (a *walActor) ackDurable(c *kit.Context) {
	if a.failed != nil {
		a.inflight.refuse(a.failed)
		return
	}
	a.noteLatency(c)
	if a.endsTurn && a.wal.Sequence() == a.sequence { // After a new file, afterCommit allocates a spare.
		c.HandOff()
	}
	if a.inflight.ackDurable(a.wal.Durable()) {
		a.afterCommit(c)
	}
}

// write appends all valid updates. Each round of the loop refuses at least one update, or succeeds.
func (a *walActor) write(c *kit.Context) {
	for a.batch.open > 0 {
		err := a.wal.Append(a.batch.updates())
		if err == nil {
			a.metrics.written(a.batch.open, a.batch.bytes)
			a.noteSpace()
			if a.proof == nil {
				a.proof = c.Every(proofDelay, proveDurable{})
			}
			return
		}
		if update, ok := errors.AsType[*wal.UpdateError](err); ok {
			a.refuse(c, a.batch.position(update.Update), err)
			continue
		}
		if !errors.Is(err, wal.ErrNoSpace) {
			a.fail(c, err)
			return
		}
		a.refuseForSpace(c, err)
	}
}

func (a *walActor) sync(c *kit.Context) {
	begun := c.Now()
	err := a.wal.Sync()
	took := c.Now().Sub(begun)
	a.metrics.syncSeconds.Observe(took.Seconds())
	if a.inflight.small() {
		a.inflight.note(took)
	}
	if err != nil {
		a.fail(c, err)
	}
}

// proveDurable is the timer message for onProveDurable.
type proveDurable struct{}

func (a *walActor) onProveDurable(c *kit.Context) {
	if err := a.wal.ProveDurable(); err != nil {
		a.fail(c, err)
	}
	if a.proof != nil && (a.failed != nil || a.wal.Durable() == a.wal.Frame()) {
		a.proof.Stop()
		a.proof = nil
	}
}

// probeDisk is the timer message for onProbeDisk.
type probeDisk struct{}

// onProbeDisk writes to a disk that has had no frame for a whole interval. If that hangs or fails, the node
// finds out as it does for an append, and not only when a producer needs the disk.
func (a *walActor) onProbeDisk(c *kit.Context) {
	isIdle := a.probedFrame == a.wal.Frame() && a.wal.Durable() == a.wal.Frame()
	if a.probedFrame = a.wal.Frame(); !isIdle || a.failed != nil {
		return
	}
	if err := a.wal.SyncProof(); err != nil {
		a.fail(c, err)
	}
}

// noteSpace tells the subscribers that the WAL is no longer full, once it has accepted entries again.
func (a *walActor) noteSpace() {
	if a.full && a.failed == nil && slices.ContainsFunc(a.batch.updates(), func(u wal.Update) bool {
		return len(u.Entries) > 0
	}) {
		a.full = false
		a.tellGrown()
	}
}

// refuse gives up the update at a position of the batch, and everything of the same group that builds on
// it.
func (a *walActor) refuse(c *kit.Context, position int, err error) {
	refused := &a.batch.appends[position].Update
	a.batch.refuse(position, err)
	if !dependent(refused) {
		return
	}
	if !errors.Is(err, wal.ErrNoSpace) {
		c.Log().Error().Uint64("group", uint64(refused.Group)).Err(err).
			Msg("refused an update that contradicts the write-ahead log")
	}
	a.refused[refused.Group] = err
	for i := position + 1; i < len(a.batch.appends); i++ {
		if u := &a.batch.appends[i].Update; u.Group == refused.Group && dependent(u) {
			a.batch.refuse(i, err)
		}
	}
}

// refuseForSpace rejects the updates of all groups that have entries in the batch. If no group has entries,
// even small updates found no space, and all are rejected. The WAL's reserve rules that out unless the disk
// was full at the very first start.
func (a *walActor) refuseForSpace(c *kit.Context, err error) {
	before := a.batch.open
	for i := range a.batch.appends {
		if a.batch.errs[i] == nil && len(a.batch.appends[i].Update.Entries) > 0 {
			a.refuse(c, i, err)
		}
	}
	if a.batch.open == before {
		for i := range a.batch.appends {
			if a.batch.errs[i] == nil {
				a.refuse(c, i, err)
			}
		}
	}
	if !a.full {
		a.full = true
		c.Log().Warn().Err(err).Msg("disk is full; the write-ahead log refuses new entries")
		a.tellGrown()
	}
}

// fail gives up the log. The updates that are not answered yet may or may not be on disk.
func (a *walActor) fail(c *kit.Context, err error) {
	if a.failed != nil {
		return
	}
	if !errors.Is(err, ErrFailed) {
		err = fmt.Errorf("%w: %w", ErrFailed, err)
	}
	a.failed = err
	a.inflight.refuse(err)
	a.batch.refuseAll(err)
	c.Log().Error().Err(err).Msg("write-ahead log has failed")
	c.Parent().Tell(Failed{Err: err})
}

// afterCommit does the work that nobody waits for.
func (a *walActor) afterCommit(c *kit.Context) {
	if err := a.wal.Maintain(); err != nil {
		a.fail(c, err)
		return
	}
	if sequence := a.wal.Sequence(); sequence != a.sequence {
		a.sequence, a.full = sequence, false
		a.tellGrown()
	} else if a.wal.Lacks() != a.lacks {
		a.tellGrown()
	}
}

func (a *walActor) onLoad(m Load) {
	if a.failed != nil {
		m.Refuse(a.failed)
		return
	}
	delete(a.refused, m.Group)
	a.loads.add(m, a.wal.Read(m.Group), a.generations.begin(m.Group))
}

func (a *walActor) onPins(m Pins) {
	if a.failed != nil {
		m.Refuse(a.failed)
		return
	}
	m.ReplyTo.Tell(Pinned{Groups: a.wal.Pins(m.Keep), Stats: a.wal.Stats(), Token: m.Token})
}

func (a *walActor) onRelease(c *kit.Context, m Release) {
	if a.failed != nil {
		m.Refuse(a.failed)
		return
	}
	err := a.wal.Release(m.Seal)
	if err != nil && !errors.Is(err, wal.ErrNoSpace) {
		a.fail(c, err)
		err = a.failed
	}
	m.ReplyTo.Tell(Released{Stats: a.wal.Stats(), Token: m.Token, Err: err})
	if a.failed == nil {
		a.afterCommit(c)
	}
}

// maintain runs work on the spare files that nobody waits for.
func (a *walActor) maintain(c *kit.Context, work func() error) {
	switch err := work(); {
	case errors.Is(err, ErrFailed):
		a.fail(c, err)
	case err != nil:
		c.Log().Warn().Err(err).Msg("cannot reuse or replace a file of the write-ahead log")
	default:
		a.afterCommit(c)
	}
}

func (a *walActor) onSubscribe(m Subscribe) {
	for i := range a.subscribers {
		if a.subscribers[i].Equal(m.Who) {
			a.subscribers = append(a.subscribers[:i], a.subscribers[i+1:]...)
			break
		}
	}
	if len(a.subscribers) == maxSubscribers {
		a.subscribers = a.subscribers[1:]
	}
	a.subscribers = append(a.subscribers, m.Who)
	m.Who.Tell(Grown{Stats: a.wal.Stats(), Full: a.full})
}

func (a *walActor) tellGrown() {
	stats := a.wal.Stats()
	a.lacks = stats.Lacks
	a.metrics.show(stats)
	for _, who := range a.subscribers {
		who.Tell(Grown{Stats: stats, Full: a.full})
	}
}

// onStopped closes the log, unless a panic has left it in the middle of something.
func (a *walActor) onStopped(c *kit.Context) {
	if a.busy {
		return
	}
	// The next start need not replay a sealed file, so damage to that file costs only the batches that it hits.
	_ = a.wal.Release(true) // Close reports a failed log
	if err := a.wal.Close(); err != nil && a.failed == nil {
		c.Log().Error().Err(err).Msg("cannot close the write-ahead log")
	}
}
