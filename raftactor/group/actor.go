package group

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/catchup"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// Config has the settings of the actor of a group.
type Config struct {
	Group   wal.GroupID
	Name    string
	Replica uint64
	Voters  []uint64 // of a group that the write-ahead log does not know yet
	// Former are the groups that this one replaces, the newest first: see inherit. Their replicas on this
	// node must have been stopped. Term is above all of their terms; 0 for a group that replaces none.
	Former      []wal.GroupID
	Term        uint64
	Incarnation uint32 // of the host, different for each actor that it starts; not 0
	Open        applier.Open
	Rebuild     bool // this process has had the machine open before
	Prompt      bool // see CoreConfig
	// Place returns what writes large entries to where the machine will want them, given the entries that the
	// write-ahead log holds; nil: all go to the log. It is called at the start of each life, before Open.
	Place   func(loaded []wal.Entry) walactor.Placer
	Events  kit.Address // gets LeaderChanged
	WAL     kit.Address
	Janitor kit.Address
	Links   kit.Address // gets Send; zero: there are no peers
	Status  *Status

	NodeOf  func(replica uint64) int32
	Alive   func(node int32) bool
	Leaving func(node int32) bool
	Fetch   catchup.Open // nil: there are no other nodes
	Pull    catchup.Pull // instead of Fetch, if it is not nil
	Line    kit.Address  // catchup.Config.Line
	Tails   *TailBudget
	// Wanted keeps the membership that should be over the lives of the unit.
	Wanted *atomic.Pointer[Want]
}

// Actor drives a Core.
type Actor struct {
	config     Config
	core       *Core       // nil until the state is loaded, and after the end
	applier    kit.Address // of the same life as core
	proposals  []Propose   // of this turn, not yet given to core
	told       LeaderChanged
	bootstrap  *wal.Update // on its way to the disk
	early      []Step      // that came before the state was loaded
	discarding bool        // the state in the log is being removed, see ofAnotherKind
	life       uint64      // of the group, as the write-ahead log counts them
	catchup    kit.Address // zero: none is under way
	placer     walactor.Placer
	embedding  embedding
}

// Spec returns the actor of a group, to be spawned by the host. log is shared by all groups. A failure of the
// applier is one of the group: they are one unit.
func Spec(config Config) kit.Spec {
	return kit.Spec{
		New:      func() kit.Actor { return &Actor{config: config} },
		Children: kit.Escalate,
		Mailbox:  kit.Batched(maxBatch),
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.load(c, a.config.Group)
	case kit.Batch:
		a.turn(c, m)
	case kit.Terminated:
		a.catchup = kit.Address{} // the applier ends with this actor only
		a.embedding = embedding{}
	case kit.Stopping:
		a.stop()
	}
}

// turn handles a batch: first all other messages, then all proposals at once. If it panics, kit refuses the
// messages that the loop has not reached, and stop answers all others that wait for this unit.
func (a *Actor) turn(c *kit.Context, batch kit.Batch) {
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
	a.propose()
	a.perform(c)
}

func (a *Actor) handle(c *kit.Context, message any) {
	switch m := message.(type) {
	case walactor.Loaded:
		a.loaded(c, m)
	case walactor.Appended:
		a.appended(c, m)
	case janitor.Capture:
		a.capture(m)
	case janitor.Checkpointed:
		a.checkpointed(m)
	case applier.Share:
		a.share(m)
	case Want:
		a.want(m)
	case DescribeMembers:
		a.describe(c, m)
	case DescribeStanding:
		a.tellStanding(m)
	case walactor.Embedded:
		a.embedded(c, m)
	case catchup.Done:
		a.caughtUp(c, m)
	case Transfer:
		a.transfer(m)
	case Step:
		a.step(m)
	case NodeChanged:
		a.nodeChanged(m)
	default:
		if a.core != nil { // else it is for a life that is over, or comes again
			a.tellCore(message)
		}
	}
}

// maxEarly is how many messages are kept while the state is being loaded. They are few: a group that has just
// been made is asked for its vote by the others, and without it their election would have to be held again.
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

// nodeChanged tells the core. One that is not loaded yet will not hear that a node has gone, so it must not
// get what that node has sent either: it would follow a leader that is no more.
func (a *Actor) nodeChanged(m NodeChanged) {
	switch {
	case a.core != nil:
		a.core.linkChanged(m.Node, !m.Down && a.core.alive(m.Node))
	case m.Down:
		a.early = slices.DeleteFunc(a.early, func(kept Step) bool {
			return len(kept.Messages) > 0 && a.config.NodeOf(kept.Messages[0].GetFrom()) == m.Node
		})
	}
}

func (a *Actor) tellCore(message any) {
	switch m := message.(type) {
	case applier.Applied:
		a.core.Applied(m)
	case Tick:
		a.core.Tick()
	case Campaign:
		a.core.Campaign()
	case Unreachable:
		a.core.Unreachable(m.Replica)
	case ReplicaLost:
		a.core.ReplicaLost(m.Replica, m.Term)
	case Resign:
		a.core.Resign()
	case TellMembers:
		a.core.TellMembers()
	default:
		panic(fmt.Sprintf("BUG: got message %T, want one that a group receives", message))
	}
}

// load asks for the durable state of this group, or of a former one. See the package comment for why it comes
// after the appends of an earlier unit of this name.
func (a *Actor) load(c *kit.Context, group wal.GroupID) {
	a.config.WAL.Tell(walactor.Load{
		Group:   group,
		ReplyTo: c.Self(),
		Token:   token(a.config.Incarnation, 0),
	})
}

func (a *Actor) loaded(c *kit.Context, m walactor.Loaded) {
	own := m.Group == a.config.Group
	if own {
		a.life = max(a.life, m.Life) // one that this process asked for before is told late
	}
	switch {
	case !ofIncarnation(m.Token, a.config.Incarnation):
	case own && m.Found && ofAnotherKind(m.State, a.config.Replica): // be it readable or not
		a.discard(c)
	case m.Err != nil && (own || !isBare(m.State)):
		panic(a.unloaded(m))
	case !own:
		a.inherit(c, m)
	case m.Found:
		a.start(c, m.State)
	case len(a.config.Voters) == 0: // joins a group that others have founded
		a.start(c, wal.State{Group: a.config.Group})
	default:
		a.found(c, a.config.Former)
	}
}

// unloaded returns why a group cannot start. Files that the log refers to may have disappeared, or been
// damaged, since the last process: then this replica has lost data.
func (a *Actor) unloaded(m walactor.Loaded) error {
	err := fmt.Errorf("load raft group %d: %w", m.Group, m.Err)
	if _, damaged := errors.AsType[*wal.CorruptError](err); damaged && !a.config.Rebuild {
		return &applier.ForgottenError{Err: err}
	}
	return err
}

// discard removes a state that this replica cannot use from the write-ahead log, and loads again.
func (a *Actor) discard(c *kit.Context) {
	a.discarding = true
	a.config.WAL.Tell(walactor.Append{
		Update:  wal.Update{Group: a.config.Group, Remove: true},
		ReplyTo: c.Self(), Token: token(a.config.Incarnation, 0),
	})
}

// found writes the first state of a group, unless one of the former groups may have one for it. Nothing
// else of the group happens before it is durable.
func (a *Actor) found(c *kit.Context, former []wal.GroupID) {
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
		first.Checkpoint.Machine = bareState
	}
	a.write(c, first)
}

func (a *Actor) write(c *kit.Context, first wal.Update) {
	a.bootstrap = &first
	a.config.WAL.Tell(walactor.Append{Update: first, ReplyTo: c.Self(), Token: token(a.config.Incarnation, 0)})
}

func (a *Actor) appended(c *kit.Context, m walactor.Appended) {
	switch {
	case !ofIncarnation(m.Token, a.config.Incarnation):
	case m.Group != a.config.Group: // a former one that was forgotten, or will be at the next start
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

// start brings the unit to life. The applier opens its machine in its own first turn, while raft is
// already at work.
func (a *Actor) start(c *kit.Context, state wal.State) {
	a.forgetFormer(c)
	log := &raftLogger{c.Log(), a.config.Name}
	core, err := NewCore(CoreConfig{
		Group: a.config.Group, Replica: a.config.Replica, Incarnation: a.config.Incarnation, Log: log,
		NodeOf: a.config.NodeOf, Alive: a.config.Alive, Leaving: a.config.Leaving,
		Want: a.config.Wanted.Load(), Prompt: a.config.Prompt, Tails: a.config.Tails,
	}, state)
	if err != nil {
		panic(err)
	}
	a.core = core
	if a.config.Place != nil {
		a.placer = a.config.Place(state.Entries)
	}
	a.config.Status.checkpoint.Store(state.Checkpoint.Index)
	a.applier = c.Spawn("applier", applier.Spec(applier.Config{
		Group: a.config.Group, Incarnation: a.config.Incarnation, Open: a.config.Open,
		Rebuild: a.config.Rebuild, Checkpoint: state.Checkpoint, Log: c.Log(),
	}))
	a.config.Janitor.Tell(janitor.Register{Group: a.config.Group, Who: c.Self(), Life: a.life})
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

// checkpointed passes on that a checkpoint is durable, except for that of a first state that is only partly
// copied. If another group is founded in place of this one, it begins empty, and a log that knows of a
// checkpoint refuses that.
func (a *Actor) checkpointed(m janitor.Checkpointed) {
	if a.core != nil && m.Index >= bootstrapIndex {
		a.config.Status.checkpoint.Store(m.Index)
		a.applier.Tell(m)
	}
}

// propose gives the proposals of the turn to the core, which answers for them from then on.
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
	for effects := a.core.Effects(); effects != nil; effects = a.core.Effects() {
		a.carryOut(c, effects)
		a.core.Done()
	}
	a.config.Status.publish(a.core)
}

// carryOut carries out effects. An answer, or a waiter that is passed on, leaves the effects before it is
// sent, so that after a panic the rest has exactly those that were not answered.
func (a *Actor) carryOut(c *kit.Context, effects *Effects) {
	for _, one := range effects.Appends {
		a.config.WAL.Tell(walactor.Append{
			Update: one.Update, ReplyTo: c.Self(), Token: one.Token,
			Placer: a.placer, Inline: a.embedding.holds(),
		})
	}
	if len(effects.Send) > 0 {
		a.config.Links.Tell(Send{Group: a.config.Group, Messages: slices.Clone(effects.Send), From: c.Self()})
	}
	for _, one := range effects.Positions {
		a.applier.Tell(applier.Position{Index: one.Index, Term: one.Term, ConfState: one.ConfState})
	}
	for _, one := range effects.Installs {
		a.checkpointed(one)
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
	if effects.Wake != WakeSame {
		c.Parent().Tell(Awake{a.config.Group, a.config.Incarnation, effects.Wake == WakeUp})
	}
}

// announce tells who leads. The status has it before: whoever is built too late for the message looks there.
func (a *Actor) announce(c *kit.Context, change LeaderChanged) {
	a.told = change
	a.config.Status.publish(a.core)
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

// stop ends the unit, possibly after a panic in the middle of a turn, and answers everybody that waits for
// it. The applier is stopped after this, and refuses the waiters that it got.
func (a *Actor) stop() {
	for _, p := range a.proposals {
		p.Refuse(kit.ErrStopped)
	}
	if a.core != nil {
		a.config.Status.term.Store(a.core.term) // a turn that failed has not published it
		answers, transferred := a.core.Abandon(kit.ErrStopped)
		for _, answer := range answers {
			answer.ReplyTo.Tell(answer.Proposed)
		}
		for _, answer := range transferred {
			answer.ReplyTo.Tell(answer.Transferred)
		}
	}
	a.proposals, a.core, a.early = nil, nil, nil
	a.config.Status.stopped()
	a.config.Janitor.Tell(janitor.Unregister{Group: a.config.Group})
	if a.told.Leader != 0 {
		a.config.Events.Tell(LeaderChanged{Group: a.config.Group, Term: a.told.Term})
	}
}
