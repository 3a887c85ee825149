package raftactor

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/slogbridge"
	"github.com/chronik-go/chronik/raftactor/catchup"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/server"
	"github.com/chronik-go/chronik/raftactor/throttle"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// ErrExists refuses to start a group whose id or name is taken.
var ErrExists = errors.New("raft group exists")

// Config has the settings of the host.
type Config struct {
	WAL     kit.Address
	Janitor kit.Address
	// Network is how this node reaches its peers; nil on a cluster of one.
	Network *Network
	// NodeOf returns the node that hosts a replica. By default that is the upper half of the replica id.
	NodeOf func(replica uint64) int32
	// InMaintenance reports whether a node is in maintenance, so that leaders avoid it when they transfer their
	// leadership. It is called on any goroutine, and may be nil.
	InMaintenance func(node int32) bool
	// Salvaged reports whether the WAL may have lost all state of a group. It may be nil.
	Salvaged func(wal.GroupID) bool
	// Skip and ReportSkip are those of group.Config.
	Skip       group.Skip
	ReportSkip group.ReportSkip
	// Health grades the nodes. It may be nil. The host must be sent health.Changed.
	Health *health.Monitor
	// TailBytes bounds what all groups together keep in memory for peers that lag; 0 stands for 256 MiB.
	TailBytes int64
	Lost      *OfflineReplicas // updated by the host; may be nil
	Log       zerolog.Logger
	// Damaged returns the groups whose machines have damaged files. It is called every second, and may be nil.
	Damaged  func() map[wal.GroupID]Damage
	Recopies *Recopies // updated by the host; may be nil

	test *testNetwork
}

// testNetwork stands in for the network in tests.
type testNetwork struct {
	links  kit.Address // gets group.Send
	alive  func(node int32) bool
	nodes  []int32 // the peers
	pull   catchup.Pull
	notice func(to int32, notice link.Notice)
}

const defaultTailBytes = 256 << 20

// nodeOf is the default of Config.NodeOf.
// masks the witness bit
func nodeOf(replica uint64) int32 { return int32(replica >> 32 & math.MaxInt32) }

// HostSpec returns the host of all Raft groups of a node, to be spawned as "raft".
func HostSpec(config Config) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor { return newHost(config) }, Log: &config.Log,
		Hang: kit.HangPolicy{Then: kit.Report, Affects: kit.AllCallers},
	}
}

// host runs units and rebuilds those that fail.
type host struct {
	config  Config
	units   map[wal.GroupID]*unit
	names   map[string]*unit
	opened  map[wal.GroupID]struct{} // stopped here, but had their machines open in this process
	removes map[uint64]*unit         // tombstones on their way, by token
	disks   map[Disk]diskState

	lastToken       uint64
	lastIncarnation uint32

	clock  group.Clock
	ticker kit.Timer // nil while the clock is not running

	routes             routes
	early              early
	tails              *group.TailBudget
	successors         group.RoundRobin
	network            network
	subscribers        []kit.Address
	sending            throttle.Throttle   // for outgoing snapshots
	receiving          throttle.Throttle   // for incoming snapshots
	moving             throttle.Throttle   // for outgoing snapshots of the reconciler's moves
	dataLost           *DataLost           // the first replica that has lost data, or nil
	olderCopy          *link.Refused       // a peer has shown that the data directory is an older copy
	controlledShutdown *controlledShutdown // nil until the first Resign

	view       *health.View // the last one of which the groups were told
	emptyLists int          // lists of failed replicas that were sent since the last one with an entry

	sampled zerolog.Logger // the logger of the groups

	wrap func(kit.Spec) kit.Spec // test seam: put something between the host and its units
}

// electionBurst is how many lines the groups may log in a second at info, all together. A start with ten
// thousand partitions is one event for a person, not ten thousand; debug shows them all.
const electionBurst = 20

func newHost(config Config) *host {
	sampled := config.Log
	if slogbridge.Level(sampled) > zerolog.DebugLevel {
		burst := &zerolog.BurstSampler{Burst: electionBurst, Period: time.Second}
		sampled = slogbridge.Sample(sampled, zerolog.LevelSampler{InfoSampler: burst})
	}
	if config.NodeOf == nil {
		config.NodeOf = nodeOf
	}
	config.TailBytes = cmp.Or(config.TailBytes, defaultTailBytes)
	config.Recopies = cmp.Or(config.Recopies, new(Recopies))
	if config.Lost == nil {
		config.Lost = new(OfflineReplicas)
	}
	// An earlier incarnation of the host may have left entries.
	config.Lost.clear()
	return &host{
		config: config, sampled: sampled, view: config.Health.View(),
		tails: group.NewTailBudget(config.TailBytes),
		units: make(map[wal.GroupID]*unit), names: make(map[string]*unit),
		opened: make(map[wal.GroupID]struct{}), removes: make(map[uint64]*unit), disks: make(map[Disk]diskState),
	}
}

// Receive implements kit.Actor.
func (h *host) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		h.open(c)
	case review:
		h.onReview(c)
	case Start:
		h.start(c, m)
	case Stop:
		h.stop(c, m)
	case Describe:
		m.ReplyTo.Tell(Described{Token: m.Token, Groups: h.describe()})
	case Deliver:
		h.deliver(c, m)
	case group.Awake:
		h.startTicker(c)
	case group.Reopen:
		h.reopen(c, m)
	case tick:
		h.tick()
	case Subscribe:
		h.subscribe(c, m)
	case SetPeers:
		h.setPeers(c, m)
	case Resign:
		h.resign(c, m)
	case checkShutdown:
		h.checkShutdown(c)
	case server.Bound:
		h.onBound(c, m)
	case link.Greeted:
		h.onGreeted(c, m)
	case link.Noticed:
		h.onNoticed(c, m)
	case link.Up:
		h.onUp(c, m)
	case link.Down:
		h.onDown(c, m)
	case health.Changed, DisksChanged:
		h.reviewDisks(c)
		h.onHealthChanged()
	case link.Refused:
		h.onRefused(m)
	case catchup.Enter:
		h.enter(m)
	case catchup.Leave:
		h.leave(m)
	case restartNetworkChild:
		h.restartNetworkChild(c, m)
	case kit.ChildFailed:
		h.failed(c, m)
	case kit.Terminated:
		h.terminated(c, m)
	case rebuild:
		h.rebuild(c, m)
	case walactor.Appended:
		h.removed(m)
	case kit.Stopping:
		h.onStopping(c)
	}
}

func (h *host) start(c *kit.Context, m Start) {
	if h.units[m.Group] != nil || h.names[unitName(m.Name)] != nil {
		answer := Started{Group: m.Group, Token: m.Token}
		answer.Err = fmt.Errorf("start %s (%d): %w", m.Name, m.Group, ErrExists)
		if u := h.units[m.Group]; u != nil && u.spec.Replica == m.Replica && len(u.stops) == 0 {
			answer.Status = u.status
		}
		m.ReplyTo.Tell(answer)
		return
	}
	u := &unit{spec: m.Spec, status: new(group.Status), gone: true}
	if m.Preferred != 0 {
		u.status.SetWant(group.Want{Preferred: m.Preferred})
	}
	_, opened := h.opened[m.Group]
	u.opened.Store(opened)
	delete(h.opened, m.Group)
	for _, former := range m.Former {
		delete(h.opened, former)
	}
	h.reviewDisks(c)
	h.units[m.Group], h.names[unitName(m.Name)] = u, u
	h.spawn(c, u)
	for _, messages := range h.early.take(m.Group, c.Now()) {
		u.address.Tell(group.Step{Messages: messages})
	}
	m.ReplyTo.Tell(Started{
		Group: m.Group, Core: c.Self().Child(unitName(m.Name)), Token: m.Token, Status: u.status,
	})
}

func unitName(name string) string { return "group-" + name }

func (h *host) storageOf(u *unit) Storage {
	if u.spec.Storage.WAL.IsZero() {
		return Storage{WAL: h.config.WAL, Janitor: h.config.Janitor}
	}
	return u.spec.Storage
}

// spawn starts the next incarnation of a unit.
func (h *host) spawn(c *kit.Context, u *unit) {
	if h.diskOf(u) >= diskStalled {
		h.awaitDisk(c, u)
		return
	}
	h.lastIncarnation++
	u.incarnation, u.state, u.gone = h.lastIncarnation, Running, false
	u.ticks = 0
	u.repair.reopening, u.awaitsDisk = false, false
	open, storage := u.open, h.storageOf(u)
	if u.repair.unreadable != nil {
		open = u.repair.unreadable.Substitute
	}
	spec := group.Spec(group.Config{
		CoreConfig: group.CoreConfig{
			Group: u.spec.Group, Replica: u.spec.Replica, Incarnation: u.incarnation,
			NodeOf: h.config.NodeOf, Alive: h.alive, Leaving: h.leaving, InMaintenance: h.config.InMaintenance,
			Grade: h.gradeFor(u.spec.Group), OnProbation: h.config.Lost.onProbation,
			NeedsRepair: h.config.Lost.needsRepair, Successors: &h.successors, Tails: h.tails,
			Prompt: u.spec.Prompt, HasReaders: u.spec.HasReaders,
			Refuses: u.spec.Refuses, IsTransient: u.spec.IsTransient, Unreadable: u.repair.unreadable != nil,
			Skip: h.config.Skip, ReportSkip: h.config.ReportSkip, DefersLoss: u.spec.DefersLoss,
		},
		Name: u.spec.Name, Voters: u.spec.Voters, Former: u.spec.Former, Term: u.spec.Term,
		Open: open, Rebuild: u.opened.Load(), AnySource: u.spec.AnySource, Events: u.spec.Events,
		WAL: storage.WAL, Janitor: storage.Janitor, Links: h.links(), Status: u.status, Clock: &h.clock,
		Fetch: h.fetch(), Pull: h.pull(), Admission: c.Self(),
		Salvaged:   h.config.Salvaged != nil && h.config.Salvaged(u.spec.Group),
		SkipsAfter: u.spec.SkipsAfter, Adoptable: u.spec.Adoptable,
	})
	spec.Log = &h.sampled
	if h.wrap != nil {
		spec = h.wrap(spec)
	}
	u.address = c.Spawn(unitName(u.spec.Name), spec)
	h.routes.put(u.spec.Group, u.address)
	if h.controlledShutdown != nil {
		u.address.Tell(group.Resign{})
	}
}

func (h *host) stop(c *kit.Context, m Stop) {
	u := h.units[m.Group]
	if u == nil {
		if !m.Remove {
			m.ReplyTo.Tell(Stopped{Group: m.Group, Token: m.Token})
			return
		}
		u = &unit{spec: Spec{Group: m.Group, Storage: m.Storage}, gone: true} // the log may still know it
		h.units[m.Group] = u
	}
	u.stops = append(u.stops, m)
	switch {
	case u.state == Removing:
	case u.gone:
		h.finishStop(c, u)
	case u.state == Running || u.state == Failed:
		u.state = Stopping
		c.Stop(u.address)
	}
}

// finishStop completes a Stop once the unit's actors have terminated. All their appends are in the WAL's
// mailbox by then, so the tombstone is written after them.
func (h *host) finishStop(c *kit.Context, u *unit) {
	if !u.remove() {
		if u.opened.Load() {
			h.opened[u.spec.Group] = struct{}{}
		}
		h.forget(u, nil)
		return
	}
	if h.diskOf(u) == diskFailed {
		h.forget(u, ErrDiskFailed)
		return
	}
	u.state = Removing
	h.lastToken++
	h.removes[h.lastToken] = u
	h.storageOf(u).WAL.Call(c.Self(), 0, func(replyTo kit.Address) kit.Request {
		return walactor.Append{
			Update: wal.Update{Group: u.spec.Group, Remove: true}, ReplyTo: replyTo, Token: h.lastToken,
		}
	})
}

// removed completes a Stop whose tombstone is durable.
func (h *host) removed(m walactor.Appended) {
	u := h.removes[m.Token]
	delete(h.removes, m.Token)
	delete(h.opened, u.spec.Group)
	if m.Err != nil && stateOf(u.spec.Storage.Disk) == diskFailed {
		m.Err = ErrDiskFailed
	}
	h.forget(u, m.Err)
}

// forget removes a unit and answers those that asked for its stop.
func (h *host) forget(u *unit, err error) {
	delete(h.units, u.spec.Group)
	h.config.Lost.set(u.key(), replicaState{})
	if h.names[unitName(u.spec.Name)] == u {
		delete(h.names, unitName(u.spec.Name))
	}
	for _, s := range u.stops {
		s.ReplyTo.Tell(Stopped{Group: s.Group, Token: s.Token, Err: err})
	}
}

// stopNode tells the subscribers that a replica has lost data and the node has to stop. Only the first such
// replica is reported.
func (h *host) stopNode(u *unit) {
	if h.dataLost == nil {
		h.dataLost = &DataLost{Name: u.spec.Name, Err: u.cause}
		h.tellAll(*h.dataLost)
	}
}

// deliver handles Raft messages for which the server found no route, because the group has just started or is
// about to.
func (h *host) deliver(c *kit.Context, m Deliver) {
	switch u := h.units[m.Group]; {
	case u == nil:
		h.early.keep(m, c.Now())
	case u.state == Running:
		u.address.Tell(group.Step{Messages: m.Messages})
	}
}

func (h *host) describe() []GroupStatus {
	groups := make([]GroupStatus, 0, len(h.units))
	for id, u := range h.units {
		s := GroupStatus{
			Group: id, Name: u.spec.Name, Replica: u.spec.Replica, State: u.state, Incarnation: u.incarnation,
			Err: u.cause,
		}
		if u.status != nil {
			s.StatusView, s.Awake = u.status.View(), u.status.Awake()
		}
		groups = append(groups, s)
	}
	slices.SortFunc(groups, func(a, b GroupStatus) int { return cmp.Compare(a.Group, b.Group) })
	return groups
}

// onStopping fails all waiting requests, except the one at which the host panicked, which kit has refused.
func (h *host) onStopping(c *kit.Context) {
	stop, _ := c.Failed().(Stop)
	for _, u := range h.units {
		for _, m := range u.stops {
			if m.Group != stop.Group || m.Token != stop.Token || !m.ReplyTo.Equal(stop.ReplyTo) {
				m.Refuse(kit.ErrOutcomeUnknown)
			}
		}
	}
	h.failShutdownRequests(c.Failed())
}
