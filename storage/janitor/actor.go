package janitor

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// Config has the settings of the janitor. Zero durations and sizes get defaults.
type Config struct {
	Log     zerolog.Logger
	Metrics prometheus.Registerer // nil: not registered
	WAL     kit.Address
	Space   *Space

	CheckpointBytes int64         // WAL size, or bytes of a snapshot transfer, that start a round; 256 MiB
	Window          int           // groups that are asked or wait for their flush; 256
	Deadline        time.Duration // for the answer to Capture; 10 s
	Retry           time.Duration // until the next round when groups were missed; 15 s
	Rest            time.Duration // time between two rounds over all groups; 15 min
	Look            time.Duration // interval of the free space check; 2 s
	Limits          Limits
}

func (c Config) withDefaults() Config {
	c.CheckpointBytes = orDefault(c.CheckpointBytes, 256<<20)
	c.Window = orDefault(c.Window, 256)
	c.Deadline = orDefault(c.Deadline, 10*time.Second)
	c.Retry = orDefault(c.Retry, 15*time.Second)
	c.Rest = orDefault(c.Rest, 15*time.Minute)
	c.Look = orDefault(c.Look, 2*time.Second)
	return c
}

func orDefault[T int | int64 | time.Duration](value, standard T) T {
	if value == 0 {
		return standard
	}
	return value
}

// Spec says how to make the actor.
func Spec(c Config) kit.Spec {
	c = c.withDefaults()
	metrics := newMetrics(c.Metrics) // once, even if the actor is made again
	return kit.Spec{
		New: func() kit.Actor { return newJanitor(c, metrics) }, Log: &c.Log,
		Hang: kit.HangPolicy{After: c.Deadline * 3 / 2, Then: kit.Report, Disk: true},
	}
}

type (
	flush  struct{} // run the next flush
	expire struct{} // look for groups that have not answered
	again  struct{} // start a round if the log is still too large
	look   struct{} // look at the free space
	late   struct{} // the time of a round is over
)

// janitor is the actor.
type janitor struct {
	config  Config
	metrics *metrics
	groups  map[wal.GroupID]Register
	copied  map[wal.GroupID]int64 // bytes since the group was asked last
	wanted  map[wal.GroupID]bool  // since then

	live      int64 // bytes of the log as far as known
	full      bool  // the log refuses entries
	lacks     int64 // free space that it needs for its spare files; 0 if it has them
	fileBytes int64 // size of its next file
	round     *round
	sealed    time.Time       // when the last round began that covered all groups and the current file
	waiting   []CheckpointNow // for the round after this one
	token     uint64
	asked     uint64 // how many Capture messages were sent
	flushing  bool   // a flush message is under way
	expiring  bool   // an expire message is under way
}

func newJanitor(c Config, m *metrics) *janitor {
	return &janitor{
		config: c, metrics: m, groups: map[wal.GroupID]Register{}, copied: map[wal.GroupID]int64{},
		wanted: map[wal.GroupID]bool{},
	}
}

// Receive implements kit.Actor.
func (j *janitor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		j.onStarted(c)
	case Register:
		j.onRegister(c, m)
	case Unregister:
		j.onUnregister(c, m)
	case Captured:
		j.onCaptured(c, m)
	case Copied:
		j.onCopied(c, m)
	case Wanted:
		j.onWanted(c, m)
	case Seal:
		j.onSeal(c)
	case CheckpointNow:
		j.onCheckpointNow(c, m)
	case walactor.Grown:
		j.onGrown(c, m)
	case walactor.Pinned:
		j.onPinned(c, m)
	case walactor.Appended:
		j.onAppended(c, m)
	case walactor.Released:
		j.onReleased(c, m)
	case flush:
		j.onFlush(c)
	case expire:
		j.onExpire(c)
	case again:
		j.maybeBegin(c)
	case look:
		j.onLook(c)
	case late:
		j.onLate(c)
	case kit.Stopped:
		j.onStopped()
	}
}

// Waiting implements kit.Waiter. A group that does not answer is missed after Config.Deadline, so every round
// advances.
func (j *janitor) Waiting() (string, uint64) {
	if j.round == nil {
		return "", 0
	}
	return "a round of checkpoints", j.token<<32 + j.asked + uint64(j.round.made+j.round.missed)
}

func (j *janitor) onStarted(c *kit.Context) {
	j.sealed = c.Now()
	j.onLook(c)
	c.Every(j.config.Look, look{})
	j.config.WAL.Tell(walactor.Subscribe{Who: c.Self()})
}

func (j *janitor) onRegister(c *kit.Context, m Register) {
	j.groups[m.Group] = m
	if j.round != nil && j.round.forget(m.Group) {
		j.ask(c, m.Group)
	}
}

func (j *janitor) onUnregister(c *kit.Context, m Unregister) {
	delete(j.groups, m.Group)
	delete(j.copied, m.Group)
	delete(j.wanted, m.Group)
	if j.round != nil {
		j.round.drop(m.Group)
		j.advance(c)
	}
}

func (j *janitor) onCopied(c *kit.Context, m Copied) {
	j.copied[m.Group] += m.Bytes
	if j.round == nil && j.hasCopied(m.Group) {
		j.begin(c, j.config.CheckpointBytes)
	}
}

// fewCopied is the size below which received snapshot data is not worth a checkpoint at shutdown.
const fewCopied = 1 << 20

// hasCopied reports whether a group has copied so much that it is worth a checkpoint.
func (j *janitor) hasCopied(group wal.GroupID) bool {
	return j.copied[group] >= j.config.CheckpointBytes
}

// onWanted starts a round, or has the group be part of the next one.
func (j *janitor) onWanted(c *kit.Context, m Wanted) {
	if _, runs := j.groups[m.Group]; !runs {
		return
	}
	j.wanted[m.Group] = true
	if j.round == nil {
		j.begin(c, j.config.CheckpointBytes)
	}
}

// onSeal makes the round over all groups due.
func (j *janitor) onSeal(c *kit.Context) {
	j.sealed = time.Time{}
	j.onLook(c)
}

func (j *janitor) onGrown(c *kit.Context, m walactor.Grown) {
	j.live, j.full, j.lacks, j.fileBytes = m.Stats.LiveBytes, m.Full, m.Stats.Lacks, m.Stats.FileBytes
	if m.Full {
		j.lacks = max(j.lacks, m.Stats.FileBytes)
	}
	j.onLook(c) // fast producers fill a disk between two ticks; the log has just taken so much, too
	j.maybeBegin(c)
}

// maybeBegin starts a round if there is reason to and none is under way.
func (j *janitor) maybeBegin(c *kit.Context) {
	if j.round == nil && (j.full || j.live >= j.config.CheckpointBytes) {
		j.begin(c, j.config.CheckpointBytes/2)
	}
}

func (j *janitor) onCheckpointNow(c *kit.Context, m CheckpointNow) {
	j.waiting = append(j.waiting, m)
	if j.round == nil {
		j.begin(c, 0)
	} else {
		j.advance(c)
	}
}

// within returns how much time there is for the next round, 0 for no limit.
func (j *janitor) within() (longest time.Duration) {
	for _, w := range j.waiting {
		longest = max(longest, w.Within)
	}
	return longest
}

// begin starts a round, for all callers that wait for one, after which at most keep bytes of the log should
// be needed.
func (j *janitor) begin(c *kit.Context, keep int64) {
	if j.full {
		keep = 0
	}
	j.token++
	j.round = &round{logging: map[uint64]Checkpointed{}, begun: c.Now()}
	within := j.within()
	if within > 0 {
		j.round.until = c.Now().Add(within)
		c.After(within, late{})
	}
	j.round.waiters, j.waiting = j.waiting, nil
	j.config.WAL.Tell(walactor.Pins{Keep: keep, ReplyTo: c.Self(), Token: j.token})
}

func (j *janitor) onLate(c *kit.Context) {
	if j.round != nil {
		j.advance(c)
	}
}

func (j *janitor) onPinned(c *kit.Context, m walactor.Pinned) {
	if j.round == nil || m.Token != j.token {
		return
	}
	if m.Err != nil {
		c.Log().Warn().Err(m.Err).Msg("cannot ask the write-ahead log which groups need a checkpoint")
	}
	j.round.pinned, j.round.queue = true, m.Groups
	more := maps.Clone(j.wanted)
	for group, bytes := range j.copied {
		if j.hasCopied(group) || !j.round.until.IsZero() && bytes >= fewCopied {
			more[group] = true
		}
	}
	for _, group := range m.Groups {
		delete(more, group)
	}
	j.round.queue = append(j.round.queue, slices.Sorted(maps.Keys(more))...)
	j.advance(c)
}

// advance asks as many groups as may be busy at once, and ends the round when none is left.
func (j *janitor) advance(c *kit.Context) {
	if j.round.pinned && (j.round.late(c.Now()) || j.within() > 0) {
		j.round.cut()
	}
	for {
		group, more := j.round.next(j.config.Window)
		if !more {
			break
		}
		j.ask(c, group)
	}
	if j.round.over() {
		j.end(c)
	}
}

// ask asks a group for its state; one that does not run is missed.
func (j *janitor) ask(c *kit.Context, group wal.GroupID) {
	delete(j.copied, group)
	delete(j.wanted, group)
	one, runs := j.groups[group]
	if !runs {
		j.round.missed++
		return
	}
	j.round.asked.Add(group, group, c.Now().Add(j.config.Deadline))
	j.asked++
	one.Who.Tell(Capture{Group: group, ReplyTo: c.Self()})
	if !j.expiring {
		j.expiring = true
		c.After(j.config.Deadline, expire{})
	}
}

func (j *janitor) onExpire(c *kit.Context) {
	j.expiring = false
	if j.round == nil {
		return
	}
	if late := j.round.expire(c.Now()); late > 0 {
		c.Log().Warn().Int("groups", late).Dur("deadline", j.config.Deadline).
			Msg("groups did not answer a request for a checkpoint in time")
		j.advance(c)
	}
	if j.round != nil && j.round.asked.Len() > 0 && !j.expiring {
		j.expiring = true
		c.After(j.round.asked.Next().Sub(c.Now()), expire{})
	}
}

func (j *janitor) onCaptured(c *kit.Context, m Captured) {
	if j.round == nil {
		return
	}
	if j.round.onCaptured(m, kit.IsGone(m.Err)) {
		j.flushSoon(c)
	}
	j.advance(c)
}

// flushSoon runs the next flush in a turn of its own, after the messages that are in the mailbox now.
func (j *janitor) flushSoon(c *kit.Context) {
	if !j.flushing {
		j.flushing = true
		c.Self().Tell(flush{})
	}
}

// onFlush makes the files of one group durable and sends its checkpoint to the log.
func (j *janitor) onFlush(c *kit.Context) {
	j.flushing = false
	if j.round == nil {
		return
	}
	m, ok := j.round.takeCaptured()
	if !ok {
		return
	}
	begun := c.Now()
	machine, err := runFlush(m.Flush)
	j.metrics.flushSeconds.Observe(c.Now().Sub(begun).Seconds())
	if err != nil {
		j.round.missed++
		switch {
		case vfs.IsNotExist(err), errors.Is(err, fs.ErrClosed): // its topic is deleted, or it is built again
			c.Log().Info().Uint64("group", uint64(m.Group)).Err(err).
				Msg("skipped checkpoint: the files are gone")
		case !vfs.IsNoSpace(err) || !j.round.full: // a full disk affects all groups, in each round
			c.Log().Error().Uint64("group", uint64(m.Group)).Err(err).
				Msg("cannot sync files for a checkpoint")
		}
		j.round.full = j.round.full || vfs.IsNoSpace(err)
	} else {
		j.log(c, m, machine)
	}
	if len(j.round.captured) > 0 {
		j.flushSoon(c)
	}
	j.advance(c)
}

// runFlush turns a panic into an error: the function belongs to a group, and its bugs must not stop the
// checkpoints of all the others.
func runFlush(flush func() ([]byte, error)) (machine []byte, err error) {
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("flush panicked: %v", reason)
		}
	}()
	return flush()
}

// log sends a checkpoint to the log.
func (j *janitor) log(c *kit.Context, m Captured, machine []byte) {
	j.token++
	j.round.logging[j.token] = Checkpointed{Group: m.Group, Index: m.Index, Machine: machine}
	checkpoint := &wal.Checkpoint{Index: m.Index, Term: m.Term, ConfState: m.ConfState, Machine: machine}
	j.config.WAL.Tell(walactor.Append{
		Update:     wal.Update{Group: m.Group, Checkpoint: checkpoint, Compaction: true},
		ReplyTo:    c.Self(),
		Token:      j.token,
		Generation: j.groups[m.Group].Generation, // the WAL actor rejects it if it is stale by now
	})
}

func (j *janitor) onAppended(c *kit.Context, m walactor.Appended) {
	if j.round == nil {
		return
	}
	if done, ok := j.round.onAppended(m.Token, m.Err); ok {
		j.groups[done.Group].Who.Tell(done)
	}
	j.advance(c)
}

// end closes the round and starts the next one if there are callers for it. The round stays set until its
// callers are answered: if this fails, onStopped answers them.
func (j *janitor) end(c *kit.Context) {
	r := j.round
	j.metrics.made.Add(float64(r.made))
	j.metrics.missed.Add(float64(r.missed))
	c.Log().Debug().Int("made", r.made).Int("missed", r.missed).Dur("took", c.Now().Sub(r.begun)).
		Msg("checkpoints written")
	for _, w := range r.waiters {
		w.ReplyTo.Tell(CheckpointsMade{Made: r.made, Missed: r.missed, Token: w.Token})
	}
	j.round = nil
	if r.full && j.config.Space.Low() { // deleted segments stay until a flush succeeds
		j.config.WAL.Tell(walactor.MakeRoom{})
	}
	if j.config.Space.Low() || j.full || r.seals {
		j.config.WAL.Tell(walactor.Release{Seal: r.seals, ReplyTo: c.Self()})
	}
	switch {
	case len(j.waiting) > 0:
		j.begin(c, 0)
		return
	case len(j.wanted) > 0:
		j.begin(c, j.config.CheckpointBytes)
	}
	if r.missed > 0 {
		c.After(j.config.Retry, again{})
	}
}

func (j *janitor) onReleased(c *kit.Context, m walactor.Released) {
	if m.Err != nil {
		c.Log().Warn().Err(m.Err).Msg("cannot release files of the write-ahead log")
		return
	}
	j.live = m.Stats.LiveBytes
}

// onLook updates the free disk space. If it cannot be read, the error is logged and nothing changes.
func (j *janitor) onLook(c *kit.Context) {
	space := j.config.Space
	changed, err := space.look(j.config.Limits, j.lacks)
	if err != nil {
		c.Log().Warn().Err(err).Msg("cannot read the free disk space")
		return
	}
	j.metrics.show(space)
	if !space.Low() {
		space.allowance.Store(j.fileBytes / allowanceShare)
	}
	switch {
	case !changed:
	case space.Low():
		c.Log().Error().Int64("free", space.Free()).Bool("lacks_inodes", space.LacksInodes()).
			Msg("disk is nearly full; refusing new data")
		j.config.WAL.Tell(walactor.Release{ReplyTo: c.Self()})
	default:
		c.Log().Info().Int64("free", space.Free()).Msg("disk has space again; accepting new data")
	}
	// Deleted files leave the disk with the next checkpoint. A node with few writes would not reach one for
	// days, or never when the disk is full.
	due := c.Now().Sub(j.sealed) >= j.config.Rest
	if j.round == nil && (space.Low() || due) {
		j.begin(c, 0)
		if due {
			j.round.seals, j.sealed = true, c.Now()
		}
	}
}

// onStopped answers the callers of a round that will not come.
func (j *janitor) onStopped() {
	waiters := j.waiting
	if j.round != nil {
		waiters = append(waiters, j.round.waiters...)
	}
	for _, w := range waiters {
		w.Refuse(kit.ErrOutcomeUnknown)
	}
}
