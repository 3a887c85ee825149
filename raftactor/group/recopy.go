package group

import (
	"errors"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/catchup"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/storage/janitor"
)

// recopy is the state of the repair of a replica whose machine has damaged files. Raft takes no part in it:
// the replica keeps its vote and its entries, and goes on applying them to the damaged files.
//
//	step                                                       after a crash
//	catchup fetches snapshots into a second copy, from one     Open deletes the copy
//	replica after the other
//	the machine adds what it has applied meanwhile             the same
//	the janitor writes a checkpoint that names the copy        Open replaces the damaged files
//	the host restarts the unit, and Open replaces the files    the same
//
// If the files cannot be opened (Config.Unreadable), the new checkpoint has the index of the old one. So the
// snapshot must have reached that index.
//
// Installing the copy as a Raft snapshot would not work: raft ignores a snapshot that its log has reached.
type recopy struct {
	running  bool // Actor.catchup fills the copy
	ticks    int  // Repair messages since the copy was last seen to grow
	attempts int
	failures int    // attempts since then
	pause    int    // Repair messages to skip
	furthest uint64 // see catchup.Done.Position
	machine  []byte // of the checkpoint, once the copy is complete
}

// Repair is sent by the host every second while a replica is damaged or its Status has a Recopy.
type Repair struct {
	Yield  bool // transfer the leadership to an intact replica
	Recopy bool // copy the replica again
}

// Reopen asks the host to restart a unit. Repaired says that its checkpoint names a complete copy.
type Reopen struct {
	Name        string // of the actor
	Incarnation uint32
	Repaired    bool
}

// RecopyStatus describes a recopy. Err says why it does not advance, and is nil while it does.
type RecopyStatus struct{ Err error }

// Recopy returns nil unless the replica is being copied again.
func (s *Status) Recopy() *RecopyStatus { return s.recopy.Load() }

// ErrNoSource is the RecopyStatus.Err of a replica that can reach no other.
var ErrNoSource = errors.New("no other replica is available")

// These times count Repair messages.
const (
	maxRecopyPause = 60
	// abandonTicks is how long a copy that does not grow may take disk space and hold deleted records.
	abandonTicks = 3600
	// reopenTicks is the time after which unreadable files are tried again, if nothing has been copied.
	reopenTicks = 15
)

func (a *Actor) repair(c *kit.Context, m Repair) {
	if m.Yield {
		a.core.Yield()
	}
	a.perform(c) // The applier must hear of an installed snapshot before a recopy begins.
	if a.recopy == nil && m.Recopy {
		a.recopy = new(recopy)
		a.publishRecopy(c, &RecopyStatus{})
		c.Log().Warn().Str("group", a.config.Name).Msg("replica is damaged; copying it again")
	}
	r := a.recopy
	if r == nil || !a.catchup.IsZero() || a.core.snapshotTransfer.installing > 0 {
		return
	}
	switch r.ticks++; {
	case r.machine != nil:
		a.config.Janitor.Tell(janitor.Wanted{Group: a.config.Group})
	case a.config.Unreadable && (r.ticks > abandonTicks || r.ticks > reopenTicks && r.furthest == 0):
		a.reopen(c, false)
	case !m.Recopy || r.ticks > abandonTicks:
		a.applier.Tell(applier.DiscardRecopy{})
		a.recopy = nil
		a.publishRecopy(c, nil)
	case r.pause > 0:
		r.pause--
	default:
		a.startRecopy(c)
	}
}

func (a *Actor) publishRecopy(c *kit.Context, status *RecopyStatus) {
	c.Guard(func() { a.config.Status.recopy.Store(status) })
}

func (a *Actor) reopen(c *kit.Context, repaired bool) {
	c.Parent().Tell(Reopen{Name: c.Self().Name(), Incarnation: a.config.Incarnation, Repaired: repaired})
}

func (a *Actor) startRecopy(c *kit.Context) {
	r, sources := a.recopy, a.core.members.recopySources(!a.config.Unreadable)
	if len(sources) == 0 || !a.canFetch() {
		a.publishRecopy(c, &RecopyStatus{Err: ErrNoSource})
		return
	}
	if r.failures == 0 {
		a.publishRecopy(c, &RecopyStatus{})
	}
	from := sources[r.attempts%len(sources)]
	config := a.fetchConfig(from)
	config.Recopy, config.Local = true, from == a.config.Replica
	if a.config.Unreadable {
		config.MinIndex = a.config.Status.checkpoint.Load()
	}
	r.attempts++
	r.running, a.catchup = true, c.Spawn("catchup", catchup.Spec(config))
}

func (a *Actor) recopied(c *kit.Context, m catchup.Done) {
	r := a.recopy
	a.publishRecopy(c, &RecopyStatus{Err: m.Err})
	if r.running = false; m.Err == nil {
		r.machine = m.Machine
		a.config.Janitor.Tell(janitor.Wanted{Group: a.config.Group})
		return
	}
	c.Log().Info().Err(m.Err).Str("group", a.config.Name).Msg("copy of a damaged replica was interrupted")
	if r.failures++; m.Position > r.furthest {
		r.furthest, r.failures, r.ticks = m.Position, 0, 0
	}
	r.pause = min(r.failures/4, maxRecopyPause)
}

// sources returns the other reachable data replicas among ids, the intact ones first.
func (ms *members) sources(ids []uint64) []uint64 {
	var intact, others []uint64
	for _, id := range union(ids) {
		switch {
		case id == ms.replica || IsWitness(id) || !ms.reachable(id):
		case ms.needsRepair(id):
			others = append(others, id)
		default:
			intact = append(intact, id)
		}
	}
	return append(intact, others...)
}

// recopySources includes this replica if all others are damaged too, since it may have what they lack.
func (ms *members) recopySources(isReadable bool) []uint64 {
	sources := ms.sources(slices.Concat(ms.all(), ms.want.Voters))
	if len(sources) > 0 && ms.needsRepair(sources[0]) && isReadable {
		return append(sources, ms.replica)
	}
	return sources
}

// Yield transfers the leadership of a damaged replica to a member of the ISR that can keep it. Damaged
// replicas do not pass it to each other.
func (c *Core) Yield() {
	if c.drainReady(); !c.raft.leading || c.transfer.running() {
		return
	}
	intact := slices.DeleteFunc(slices.Clone(c.members.Voters), func(id uint64) bool {
		return c.members.needsRepair(id) || c.members.gradeOf(id) >= health.Impaired
	})
	c.beginTransfer(c.transfer.successor(intact))
}

// awaitsRepair reports whether a voter that is to leave may have the only intact copy of a batch, because one
// that stays is damaged and no intact one is in sync.
func (r *reconfiguration) awaitsRepair() bool {
	staying := WithoutWitnesses(r.members.want.Voters)
	leaves := func(id uint64) bool { return !IsWitness(id) && !r.members.want.has(id) }
	complete := func(id uint64) bool { return r.isr.has(id) && !r.members.needsRepair(id) }
	return slices.ContainsFunc(r.members.Voters, leaves) &&
		slices.ContainsFunc(staying, r.members.needsRepair) && !slices.ContainsFunc(staying, complete)
}
