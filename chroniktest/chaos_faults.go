package chroniktest

import (
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/requestfault"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/chaos/schedule"
)

// FaultKind is a kind of the faults of Chaos, for the options With and Without.
type FaultKind string

const (
	// RequestFaults drop or delay requests and responses, and respond with errors that clients retry.
	RequestFaults FaultKind = "requests"
	// ProduceRefusals respond to produce requests with UNKNOWN_SERVER_ERROR, which most clients do not retry.
	ProduceRefusals FaultKind = "produce refusals"
	// ActorFaults crash or hang actors of the nodes, and those of broker.Group, broker.Workers and broker.Send.
	ActorFaults FaultKind = "actors"
	// NodeKills kill or power off one node or all nodes, and restart them some seconds later.
	NodeKills FaultKind = "node kills"
	// NetworkFaults cut off a node or a program, or cut the link between two nodes.
	NetworkFaults FaultKind = "network"
	// DiskFaults slow down the disk of a node.
	DiskFaults FaultKind = "disks"
	// LeaderMoves give a partition another leader.
	LeaderMoves FaultKind = "leader moves"
	// ProgramKills kill a program of Broker.Go, and restart it some seconds later.
	ProgramKills FaultKind = "program kills"

	// ProgramStops stop a program of Broker.Go in order, and restart it some seconds later. They need With.
	ProgramStops FaultKind = "program stops"
	// SaveErrors make the next calls of Ledger.Save in a program of Broker.Go fail. They need With.
	SaveErrors FaultKind = "save errors"
)

// optionalKinds are off by default, so that the seeds of existing tests keep their meaning.
var optionalKinds = []FaultKind{ProgramStops, SaveErrors}

type choice = schedule.Choice[FaultKind, func(step) (fault *Fault, lasts time.Duration, err error)]

// choices has weights that favour the faults which a program has to handle itself. The cluster hides most of
// the others from it.
var choices = []choice{
	{Name: "request", Kind: RequestFaults, Weight: 12, Inject: step.spoilRequest},
	{Name: "refusal", Kind: ProduceRefusals, Weight: 2, Inject: step.refuseProduce},
	{Name: "crash", Kind: ActorFaults, Weight: 4, Inject: step.crashActor},
	{Name: "crash in the application", Kind: ActorFaults, Weight: 5, Inject: step.crashApplication},
	{Name: "hang", Kind: ActorFaults, Weight: 2, Inject: step.hangActor},
	{Name: "kill a node", Kind: NodeKills, Weight: 4, Inject: step.killNode},
	{Name: "kill all nodes", Kind: NodeKills, Weight: 1, Inject: step.killCluster},
	{Name: "cut a node", Kind: NetworkFaults, Weight: 2, Inject: step.cutNode},
	{Name: "cut a link", Kind: NetworkFaults, Weight: 1, Inject: step.cutLink},
	{Name: "cut a program", Kind: NetworkFaults, Weight: 5, Inject: step.cutProgram},
	{Name: "slow disk", Kind: DiskFaults, Weight: 1, Inject: step.slowDisk},
	{Name: "move", Kind: LeaderMoves, Weight: 2, Inject: step.moveLeader},
	{Name: "kill a program", Kind: ProgramKills, Weight: 7, Inject: step.killProgram},
	{Name: "stop a program", Kind: ProgramStops, Weight: 6, Inject: step.stopProgram},
	{Name: "fail saves", Kind: SaveErrors, Weight: 6, Inject: step.failSaves},
}

// step is one step of a schedule.
type step struct {
	*Broker
	schedule.Chooser
}

// choices returns those that the options allow.
func (p *plan) choices() []choice {
	isOn := func(kind FaultKind) bool { return slices.Contains(p.with, kind) }
	off := slices.DeleteFunc(slices.Clone(optionalKinds), isOn)
	return schedule.Without(choices, append(off, p.without...)...)
}

func (s step) try(c choice) (schedule.Fault, time.Duration, error) {
	fault, lasts, err := c.Inject(s)
	return scheduled{fault}, lasts, err
}

// lasting adds the length of an outage, which is longer than chaosSession half of the time.
func (s step) lasting(fault *Fault, err error) (*Fault, time.Duration, error) {
	return fault, s.Duration("length", time.Second, 2*chaosSession), err
}

func brief(fault *Fault, err error) (*Fault, time.Duration, error) { return fault, 0, err }

func (s step) spoilRequest() (*Fault, time.Duration, error) {
	return s.onRequests(schedule.SpoilRequest(s.Chooser, s.chaos.Traffic, 2*chaosSession))
}

func (s step) refuseProduce() (*Fault, time.Duration, error) {
	return s.onRequests(schedule.RefuseProduce(s.chaos.Traffic))
}

func (s step) onRequests(rule requestfault.Fault, err error) (*Fault, time.Duration, error) {
	if err != nil {
		return nil, 0, err
	}
	return brief(s.selectNext(rule.Key).Times(rule.Times).arm(rule.Action, rule.Code, rule.Delay))
}

func (s step) crashActor() (*Fault, time.Duration, error) {
	return brief(s.strike(s.actor(), kit.Panic, 0))
}

func (s step) hangActor() (*Fault, time.Duration, error) {
	return s.lasting(s.strike(s.actor(), kit.Stall, 0))
}

// actor chooses among the actors of the nodes.
func (s step) actor() Target {
	from, to := s.twoNodes()
	targets := map[string]Target{"controller": Controller(), "listener": Listener(from)}
	if from != to {
		targets["link"] = Link(from, to)
	}
	if topic, index, ok := s.partition(); ok {
		targets["leader"], targets["leader again"] = LeaderOf(topic, index), LeaderOf(topic, index)
	}
	if s.chaos.Traffic.Uses(kmsg.Produce) {
		targets["write"] = WriteRequest()
	}
	if group, ok := schedule.Choose(s.Chooser, s.groups(), identity); ok {
		targets["group"] = GroupCoordinator(group)
	}
	if id, ok := schedule.Choose(s.Chooser, s.transactionalIDs(), identity); ok {
		targets["transaction"] = TransactionCoordinator(id)
	}
	name, _ := schedule.Choose(s.Chooser, slices.Collect(maps.Keys(targets)), identity)
	return targets[name]
}

func (s step) crashApplication() (*Fault, time.Duration, error) {
	var targets []Target
	if s.chaos.hasActor("producer") {
		targets = append(targets, Producer())
	}
	if group, ok := schedule.Choose(s.Chooser, s.groups(), identity); ok && s.chaos.hasActor("member") {
		targets = append(targets, Member(group), Child(group))
	}
	target, ok := schedule.Choose(s.Chooser, targets, Target.String)
	if !ok {
		return nil, 0, schedule.ErrNoTarget
	}
	return brief(s.strike(target, kit.Panic, 0))
}

func (s step) killNode() (*Fault, time.Duration, error) {
	id, _ := s.twoNodes()
	return s.lasting(s.killUntilEnd(s.nodes[id-1 : id]))
}

func (s step) killCluster() (*Fault, time.Duration, error) { return s.lasting(s.killUntilEnd(s.nodes)) }

// killUntilEnd kills nodes, which the end of the fault launches again. It does not wait for them to serve,
// since the cluster may have no quorum then.
func (s step) killUntilEnd(nodes []*node) (*Fault, error) {
	fault, kill := s.newFault("kill %s", nameNodes(nodes)), (*node).kill
	if s.Number("power", 1, 2) == 1 {
		fault, kill = s.newFault("power off %s", nameNodes(nodes)), (*node).powerOff
	}
	return fault, s.tryChange(func() error {
		if slices.ContainsFunc(nodes, func(n *node) bool { return n.current.Load() == nil }) {
			return schedule.ErrNoTarget
		}
		fault.begin(func() {
			_ = s.tryChange(func() error { return each(nodes, (*node).keepRunning) }) // It fails only after the test.
		})
		s.report(each(nodes, kill))
		return nil
	})
}

func (s step) cutNode() (*Fault, time.Duration, error) {
	id, other := s.twoNodes()
	if id == other {
		return nil, 0, schedule.ErrNoTarget
	}
	return s.lasting(s.newFault("cut off node %d", id).begin(s.cutFromNodes(s.nodes[id-1].Host())), nil)
}

func (s step) cutLink() (*Fault, time.Duration, error) {
	return s.lasting(s.Broker.cutLink(s.twoNodes()))
}

func (s step) slowDisk() (*Fault, time.Duration, error) {
	id, _ := s.twoNodes()
	return s.lasting(s.Broker.slowDisk(id, s.Duration("delay", 50*time.Millisecond, 3*time.Second)))
}

// moveTime bounds a leader move of Chaos, which another fault may prevent.
const moveTime = 2 * time.Second

func (s step) moveLeader() (*Fault, time.Duration, error) {
	topic, index, ok := s.partition()
	to, other := s.twoNodes()
	if !ok || to == other {
		return nil, 0, schedule.ErrNoTarget
	}
	if leader, err := s.awaitLeader(topic, index, 0); err == nil && leader == s.nodes[to-1] {
		to = other
	}
	return brief(s.Broker.moveLeader(topic, index, to, moveTime))
}

func (s step) cutProgram() (*Fault, time.Duration, error) {
	program, ok := s.program()
	if !ok {
		return nil, 0, schedule.ErrNoTarget
	}
	return s.lasting(program.cut())
}

func (s step) killProgram() (*Fault, time.Duration, error) {
	program, ok := s.program()
	if !ok || !program.kill() {
		return nil, 0, schedule.ErrNoTarget
	}
	return s.lasting(s.newFault("kill program %s", program.name).begin(program.start), nil)
}

func (s step) stopProgram() (*Fault, time.Duration, error) {
	program, ok := s.program()
	if !ok || !program.stop() {
		return nil, 0, schedule.ErrNoTarget
	}
	return s.lasting(s.newFault("stop program %s", program.name).begin(program.start), nil)
}

func (s step) failSaves() (*Fault, time.Duration, error) {
	program, ok := s.program()
	if !ok || !program.saves.Load() {
		return nil, 0, schedule.ErrNoTarget
	}
	return brief(program.failSaves(s.Number("times", 1, 3)))
}
