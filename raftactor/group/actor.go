package group

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/countdown"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/catchup"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// Config configures the actor of one replica.
type Config struct {
	CoreConfig // The actor sets Log and Want.
	Name       string
	Voters     []uint64 // initial voters; used only if the WAL has no state for the group
	// Former are the groups that this one replaces after a quorum loss, newest first; see
	// recovery_adopt_log.go. Their replicas on this node must have been stopped. Term is the group's first
	// term, which is higher than all of theirs. It may be 0 if there are none.
	Former    []wal.GroupID
	Term      uint64
	Open      applier.Open
	Rebuild   bool        // this process has had the machine open before
	AnySource bool        // the machine takes snapshots from followers too
	Events    kit.Address // gets LeaderChanged
	WAL       kit.Address
	Janitor   kit.Address
	Links     kit.Address // gets Send; zero: there are no peers
	Status    *Status
	Clock     *Clock // the parent drives it, and gets Awake
	Salvaged  bool   // the WAL may have lost all state of this group; see abstention.go
	// SkipsAfter says how many entries of Skip the first initial voter appends to the log that it adopts, by
	// the term of its last entry. nil stands for none.
	SkipsAfter func(term uint64) int
	// Adoptable returns what an initial voter adopts of the log of a former group, or nil for all of it. It
	// must not block, and is asked again until it is ready. It may be nil.
	Adoptable func(former wal.State) (_ *wal.State, ready bool)

	Fetch     catchup.Open // nil: there are no other nodes
	Pull      catchup.Pull // instead of Fetch, if it is not nil
	Admission kit.Address  // admission queue for snapshot transfers
}

// Actor drives a Core.
type Actor struct {
	config        Config
	core          *Core                  // nil until the state is loaded, and after the end
	applier       kit.Address            // started together with core
	proposals     []Propose              // of this turn, not yet given to core
	together      []*countdown.Countdown // Propose.Together of this turn
	bootstrap     *wal.Update            // the group's first WAL update, until it is durable
	early         []Step                 // messages that arrived before the state was loaded
	discarding    bool                   // the state in the log is being removed, see ofAnotherKind
	appendRefused atomic.Bool            // see walactor.Append
	generation    uint64                 // the group's generation in the WAL
	catchup       kit.Address            // the running snapshot transfer; zero if there is none
	progress      *atomic.Uint64         // see applier.Config
	adoptPause    time.Duration          // before Config.Adoptable is asked again; 0 if it never had to be
	failedSources int                    // see nextSource
	recopy        *recopy                // nil unless the replica is being copied again
}

// Spec returns the actor of a group, to be spawned by the host. A failure of the applier escalates to this
// actor, so the two are rebuilt as one unit.
func Spec(config Config) kit.Spec {
	return kit.Spec{
		New:      func() kit.Actor { return &Actor{config: config} },
		Children: kit.Escalate,
		Mailbox:  kit.Batched(maxBatch),
		Hang:     kit.HangPolicy{Then: kit.Replace, Affects: kit.SomeCallers},
		Brief:    true,
		Queued:   true,
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		c.OnReplace(a.config.withdraw) // The configuration never changes.
		c.Guard(func() { a.config.Status.timer.group.Store(new(c.Self())) })
		a.load(c, a.config.Group)
	case kit.Batch:
		a.turn(c, m)
	case kit.Terminated:
		a.catchup = kit.Address{} // the applier ends with this actor only
		if a.recopy != nil {
			a.recopy.running = false
		}
	case kit.Stopping:
		a.stop()
	}
}

// turn handles a batch: first all other messages, then all proposals at once. If it panics, kit refuses the
// messages that the loop has not reached, and stop answers all others that wait for this unit.
func (a *Actor) turn(c *kit.Context, batch kit.Batch) {
	if a.core != nil {
		a.core.AppliedSilently(a.progress.Load())
		a.core.Advance(a.config.Clock.now.Load())
	}
	for m := range batch.All() {
		switch p, ok := m.(Propose); {
		case !ok:
			a.handle(c, m)
		case p.Group != 0 && p.Group != a.config.Group:
			p.Refuse(ErrNotLeader{})
		default:
			a.proposals = append(a.proposals, p)
		}
	}
	for i := range a.proposals {
		if together := a.proposals[i].Together; together != nil {
			a.together = append(a.together, together)
		}
	}
	a.propose()
	a.perform(c)
	for _, together := range a.together {
		together.Done()
	}
	clear(a.together)
	a.together = a.together[:0]
}

func (a *Actor) handle(c *kit.Context, message any) {
	switch m := message.(type) {
	case walactor.Loaded:
		a.loaded(c, m)
	case adoptAgain:
		a.adoptLog(c, walactor.Loaded(m))
	case walactor.Appended:
		a.appended(c, m)
	case janitor.Capture:
		a.capture(m)
	case janitor.Checkpointed:
		a.checkpointed(c, m)
	case applier.OpenSnapshot:
		a.openSnapshot(m)
	case Want:
		a.want(c, m)
	case DescribeMembers:
		a.describe(c, m)
	case DescribeReplica:
		a.describeReplica(m)
	case catchup.Done:
		a.caughtUp(c, m)
	case Transfer:
		a.transfer(m)
	case Step:
		a.step(m)
	case NodeChanged:
		a.nodeChanged(m)
	default:
		if a.core != nil { // otherwise the message is stale, or will be repeated
			a.tellCore(c, message)
		}
	}
}

// maxEarly is how many Step messages are buffered while the state is loaded. A new group gets vote requests
// from its peers at once, and dropping them would make the peers repeat the election.
const maxEarly = 16

func (a *Actor) step(m Step) {
	switch {
	case a.core == nil && len(a.early) < maxEarly:
		a.early = append(a.early, m)
	case a.core != nil:
		for _, one := range m.Messages {
			a.core.Step(one)
		}
	}
}

// nodeChanged passes a link event to the core. If the core does not exist yet, it will never learn that the
// node went down. So the buffered messages of that node are dropped, or the core would follow a dead leader.
func (a *Actor) nodeChanged(m NodeChanged) {
	switch {
	case a.core != nil:
		a.core.NodeChanged(m)
	case m.Down:
		a.early = slices.DeleteFunc(a.early, func(kept Step) bool {
			return len(kept.Messages) > 0 && a.config.NodeOf(kept.Messages[0].GetFrom()) == m.Node
		})
	}
}

func (a *Actor) tellCore(c *kit.Context, message any) {
	switch m := message.(type) {
	case applier.Applied:
		m.Preparer = guarded(c, m.Preparer)
		a.core.Applied(m)
	case Tick:
		if a.core.Awake() { // Otherwise the turn itself is all that the core needs.
			a.core.Tick()
		}
	case Commit:
		a.core.StepCommit(m)
	case Unreachable:
		a.core.Unreachable(m.Replica)
	case ReplicaLost:
		a.core.ReplicaLost(m.Replica, m.Term)
	case ReplicaBack:
		a.core.ReplicaBack(m.Replica)
	case HealthChanged:
		a.core.HealthChanged()
	case Repair:
		a.repair(c, m)
	case Resign:
		a.core.Resign()
	case TellMembers:
		a.core.TellMembers()
	case RaiseTerm:
		a.core.RaiseTerm(m.To)
	default:
		panic(fmt.Sprintf("BUG: got message %T, want one that a group receives", message))
	}
}

// load asks for the durable state of this group, or of a former one. See the package comment for why it comes
// after the appends of an earlier unit of this name.
func (a *Actor) load(c *kit.Context, group wal.GroupID) {
	a.config.WAL.Call(c.Self(), 0, func(replyTo kit.Address) kit.Request {
		return walactor.Load{Group: group, ReplyTo: replyTo, Token: token(a.config.Incarnation, 0)}
	})
}

func (a *Actor) loaded(c *kit.Context, m walactor.Loaded) {
	own := m.Group == a.config.Group
	if own {
		a.generation = max(a.generation, m.Generation) // the response to an earlier Load may arrive late
	}
	switch {
	case !ofIncarnation(m.Token, a.config.Incarnation):
	case own && m.Found && ofAnotherKind(m.State, a.config.Replica): // even if the state is unreadable
		a.discard(c)
	case m.Err != nil && (own || !WasWitness(m.State)):
		panic(a.loadError(m))
	case !own:
		a.adoptLog(c, m)
	case m.Found:
		a.start(c, m.State)
	case len(a.config.Voters) == 0 && a.config.Salvaged:
		hard := &wal.HardState{Term: a.config.Term}
		a.write(c, wal.Update{Group: a.config.Group, Hard: hard, Checkpoint: new(wal.Checkpoint)})
	case len(a.config.Voters) == 0: // joins an existing group
		a.start(c, wal.State{Group: a.config.Group})
	default:
		a.initialize(c, a.config.Former)
	}
}

// loadError returns the reason why a group cannot start. If files that the WAL refers to were lost or damaged
// since the previous process, the replica has lost data.
func (a *Actor) loadError(m walactor.Loaded) error {
	err := fmt.Errorf("load raft group %d: %w", m.Group, m.Err)
	if _, damaged := errors.AsType[*wal.CorruptError](err); damaged && !a.config.Rebuild {
		return &applier.DataLossError{Err: err}
	}
	return err
}

// discard removes a state that this replica cannot use from the write-ahead log, and loads again.
func (a *Actor) discard(c *kit.Context) {
	a.discarding = true
	a.tellWAL(c, wal.Update{Group: a.config.Group, Remove: true})
}

// tellWAL sends the write-ahead log an update that does not come from the core.
func (a *Actor) tellWAL(c *kit.Context, u wal.Update) {
	a.config.WAL.Tell(walactor.Append{Update: u, ReplyTo: c.Self(), Token: token(a.config.Incarnation, 0)})
}

// initialize writes the first state of a group, or first loads a former group whose log it may adopt. The
// group does nothing else until that state is durable.
func (a *Actor) initialize(c *kit.Context, former []wal.GroupID) {
	if len(former) > 0 {
		a.load(c, former[0])
		return
	}
	first, err := bootstrap(a.config.Group, a.config.Voters)
	if err != nil {
		panic(err)
	}
	first.Hard.Term = max(first.Hard.Term, a.config.Term)
	if IsWitness(a.config.Replica) {
		first.Checkpoint.Machine = witnessCheckpoint
	} else if a.config.Voters[0] == a.config.Replica && !a.config.Salvaged { // No former log is left.
		first.Entries = a.config.completed(bootstrapped(first)).Entries
	}
	a.write(c, first)
}

func (a *Actor) write(c *kit.Context, first wal.Update) {
	if a.config.Salvaged {
		first.Hard = abstaining(first.Hard.Term, first.Hard.Commit)
		if end := endOf(bootstrapped(first)); end.index > bootstrapIndex { // It has adopted a log, perhaps again.
			first.Entries = forgotten(end).appendTo(first.Entries, end)
		}
	}
	a.bootstrap = &first
	a.tellWAL(c, first)
}

func (a *Actor) appended(c *kit.Context, m walactor.Appended) {
	switch {
	case !ofIncarnation(m.Token, a.config.Incarnation):
	// A former group was removed. If that failed, the next start repeats it.
	case m.Group != a.config.Group:
	case m.Err != nil:
		panic(fmt.Errorf("append to the log of raft group %d: %w", a.config.Group, m.Err))
	case a.discarding:
		a.discarding = false
		a.load(c, a.config.Group)
	case a.core == nil:
		first := a.bootstrap
		a.bootstrap = nil
		a.start(c, bootstrapped(*first))
	default:
		a.core.Appended(m.Token)
	}
}

// start creates the core and spawns the applier. The applier opens its state machine in its own first turn,
// while raft is already running.
func (a *Actor) start(c *kit.Context, state wal.State) {
	a.forgetFormer(c)
	config := a.config.CoreConfig
	config.Log, config.Want = &raftLogger{c.Log(), a.config.Name}, a.config.Status.Want()
	core, err := NewCore(config, state)
	if err != nil {
		panic(err)
	}
	a.core, a.progress = core, new(atomic.Uint64)
	core.Advance(a.config.Clock.now.Load())
	c.OnReplace(core.log.tail.Account().Close)
	core.skipTermsAfter(a.config.Term)
	c.Guard(func() {
		a.config.Status.checkpoint.Store(state.Checkpoint.Index)
		a.config.Status.progress.Store(a.progress)
	})
	a.applier = c.Spawn(applier.Name, applier.Spec(applier.Config{
		Group: a.config.Group, Incarnation: a.config.Incarnation, Open: a.config.Open,
		Rebuild: a.config.Rebuild, Unreadable: a.config.Unreadable, Checkpoint: state.Checkpoint, Log: c.Log(),
		Progress: a.progress,
	}))
	a.config.Janitor.Tell(janitor.Register{Group: a.config.Group, Who: c.Self(), Generation: a.generation})
	for _, m := range a.early {
		a.step(m)
	}
	a.early = nil
}

// capture passes the request on to the applier, since only applied state can be captured. Without an applier
// the request was meant for a unit that is gone: the janitor does not know this one yet.
func (a *Actor) capture(m janitor.Capture) {
	if a.core != nil {
		a.applier.Tell(m)
	}
}

// checkpointed tells the applier that a checkpoint is durable. It skips the checkpoint of a first snapshot
// that is only partly transferred: a group that replaces this one would start empty, which a partition log
// that knows of a checkpoint rejects.
func (a *Actor) checkpointed(c *kit.Context, m janitor.Checkpointed) {
	if r := a.recopy; r != nil && r.machine != nil && bytes.Equal(r.machine, m.Machine) {
		a.reopen(c, true)
		return
	}
	if a.core != nil && m.Index >= bootstrapIndex {
		c.Guard(func() { a.config.Status.checkpoint.Store(m.Index) })
		a.applier.Tell(m)
	}
}

// propose passes the turn's proposals to the core, which from then on is responsible for answering them.
func (a *Actor) propose() {
	if len(a.proposals) == 0 {
		return
	}
	batch := a.proposals
	a.proposals = nil
	if a.core == nil {
		for _, p := range batch {
			p.Refuse(ErrNotLeader{})
		}
		return
	}
	a.core.Propose(batch)
	clear(batch) // requests may hold large buffers
	if cap(batch) <= smallQueue {
		a.proposals = batch[:0]
	}
}

// perform carries out the effects of the core, and those that these cause.
func (a *Actor) perform(c *kit.Context) {
	if a.core == nil {
		return
	}
	a.reportHoles(c)
	for effects := a.core.Effects(); effects != nil; effects = a.core.Effects() {
		a.carryOut(c, effects)
		a.core.Done()
	}
	start := false
	c.Guard(func() {
		a.config.Status.publish(a.core)
		a.config.Status.timer.due.Store(a.core.Due())
		start = a.config.Clock.watch(&a.config.Status.timer)
	})
	if start {
		c.Parent().Tell(Awake{})
	}
}

// send passes messages and the commit index to the links, or the commit index to the Clock.
func (a *Actor) send(c *kit.Context, effects *Effects) {
	m := Send{Group: a.config.Group, From: c.Self(), Commit: effects.Commit, CommitTo: effects.CommitTo}
	if effects.HoldCommit {
		held := m
		c.Guard(func() { a.config.Status.timer.held.Store(&held) })
		m.CommitTo = nil
	}
	if len(effects.Send)+len(m.CommitTo) > 0 {
		m.Messages = slices.Clone(effects.Send)
		a.config.Links.Tell(m)
	}
}

// carryOut sends the messages that effects call for. Each response or waiter is removed from effects before
// it is sent, so after a panic effects holds exactly those that are still unanswered.
func (a *Actor) carryOut(c *kit.Context, effects *Effects) {
	if a.core.raft.term != a.config.Status.term.Load() { // An offline notice needs the last term that peers saw.
		c.Guard(func() { a.config.Status.term.Store(a.core.raft.term) })
	}
	var request *countdown.Countdown
	if len(a.together) > 0 {
		request = a.together[0]
	}
	for _, one := range effects.Appends {
		a.config.WAL.Tell(walactor.Append{
			Update: one.Update, ReplyTo: c.Self(), Token: one.Token, Sent: c.System().ProgressClock().Now(),
			Refused: &a.appendRefused, Request: request,
		})
	}
	a.send(c, effects)
	for _, one := range effects.Positions {
		a.applier.Tell(applier.Position{Index: one.Index, Term: one.Term, ConfState: one.ConfState})
	}
	for _, one := range effects.Installs {
		a.checkpointed(c, one)
	}
	for i, one := range effects.Applies {
		effects.Applies[i] = applier.Apply{}
		a.applier.Tell(one)
	}
	for i, one := range effects.Answers {
		effects.Answers[i] = Answer{}
		one.ReplyTo.Tell(one.Proposed)
	}
	for _, change := range effects.Changes {
		a.announce(c, change)
	}
	a.performMembership(c, effects)
}

// announce publishes a leader change. It updates the Status before it sends the event, so an actor that
// starts too late for the event finds the change there.
func (a *Actor) announce(c *kit.Context, change LeaderChanged) {
	c.Guard(func() {
		a.config.Status.publish(a.core)
		a.config.Status.announced.Store(&change)
	})
	a.config.Events.Tell(change)
	event := c.Log().Debug()
	text := fmt.Sprintf("replica %d leads at term %d", change.Leader, change.Term)
	if change.Ready {
		event = c.Log().Info()
		text = fmt.Sprintf("became leader at term %d", change.Term)
	}
	event.Str("group", a.config.Name).Uint64("replica", a.config.Replica).Uint64("leader", change.Leader).
		Uint64("term", change.Term).Msg(text)
}

// stop answers all waiting callers when the actor stops, possibly after a panic in the middle of a turn. The
// applier stops afterwards and fails the waiters that were handed to it.
func (a *Actor) stop() {
	for _, p := range a.proposals {
		p.Refuse(kit.ErrStopped)
	}
	if a.core != nil {
		a.config.Status.term.Store(a.core.raft.term) // a turn that failed has not published it
		answers, transferred := a.core.Abandon(kit.ErrStopped)
		for _, answer := range answers {
			answer.ReplyTo.Tell(answer.Proposed)
		}
		for _, answer := range transferred {
			answer.ReplyTo.Tell(answer.Transferred)
		}
	}
	a.proposals, a.core, a.early = nil, nil, nil
	a.config.withdraw()
}
