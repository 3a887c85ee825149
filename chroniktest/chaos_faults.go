package chroniktest

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/requestfault"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// FaultKind is a kind of the faults of Chaos, for the option Without.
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
)

var faultKinds = []FaultKind{
	RequestFaults, ProduceRefusals, ActorFaults, NodeKills, NetworkFaults, DiskFaults, LeaderMoves, ProgramKills,
}

// choice is a fault that a step can inject. inject returns an error if the fault is impossible at this
// moment, and otherwise how long it should last, which is 0 for a fault that ends by itself.
type choice struct {
	name   string
	kind   FaultKind
	weight int
	inject func(step) (fault *Fault, lasts time.Duration, err error)
}

// choices has weights that favour the faults which a program has to handle itself. The cluster hides most of
// the others from it.
var choices = []choice{
	{"request", RequestFaults, 12, step.spoilRequest},
	{"refusal", ProduceRefusals, 2, step.refuseProduce},
	{"crash", ActorFaults, 4, step.crashActor},
	{"crash in the application", ActorFaults, 5, step.crashApplication},
	{"hang", ActorFaults, 2, step.hangActor},
	{"kill a node", NodeKills, 4, step.killNode},
	{"kill all nodes", NodeKills, 1, step.killCluster},
	{"cut a node", NetworkFaults, 2, step.cutNode},
	{"cut a link", NetworkFaults, 1, step.cutLink},
	{"cut a program", NetworkFaults, 5, step.cutProgram},
	{"slow disk", DiskFaults, 1, step.slowDisk},
	{"move", LeaderMoves, 2, step.moveLeader},
	{"kill a program", ProgramKills, 7, step.killProgram},
}

// step is one step of a schedule.
type step struct {
	*Broker
	chooser
	traffic *traffic
}

var errNoTarget = errors.New("there is nothing that the fault could hit")

func (s step) rankedChoices() []choice {
	allowed := slices.DeleteFunc(slices.Clone(choices), func(c choice) bool {
		return slices.Contains(s.plan.without, c.kind)
	})
	return rank(s.chooser, allowed, func(c choice) (string, int) { return c.name, c.weight })
}

// lasting adds the length of an outage, which is longer than chaosSession half of the time.
func (s step) lasting(fault *Fault, err error) (*Fault, time.Duration, error) {
	return fault, s.duration("length", time.Second, 2*chaosSession), err
}

func brief(fault *Fault, err error) (*Fault, time.Duration, error) { return fault, 0, err }

// spoiledAPI is a Kafka API with the errors that a healthy cluster can return for it at any time.
type spoiledAPI struct {
	key    kmsg.Key
	weight int
	codes  []protocol.Code
}

var (
	leaderCodes      = []protocol.Code{protocol.NotLeaderOrFollower}
	coordinatorCodes = []protocol.Code{protocol.NotCoordinator, protocol.CoordinatorLoadInProgress}

	spoiledAPIs = []spoiledAPI{
		{kmsg.Produce, 8, []protocol.Code{protocol.NotLeaderOrFollower, protocol.NotEnoughReplicas}},
		{kmsg.Fetch, 2, leaderCodes},
		{kmsg.Metadata, 1, nil},
		{kmsg.OffsetCommit, 4, coordinatorCodes},
		{kmsg.Heartbeat, 2, coordinatorCodes},
		{kmsg.ConsumerGroupHeartbeat, 2, coordinatorCodes},
		{kmsg.AddPartitionsToTxn, 2, coordinatorCodes},
		{kmsg.AddOffsetsToTxn, 2, coordinatorCodes},
		{kmsg.TxnOffsetCommit, 4, coordinatorCodes},
		{kmsg.EndTxn, 4, coordinatorCodes},
		{kmsg.ShareGroupHeartbeat, 2, coordinatorCodes},
		{kmsg.ShareFetch, 4, nil},
		{kmsg.ShareAcknowledge, 4, nil},
	}
)

func (s step) spoilRequest() (*Fault, time.Duration, error) {
	isUnused := func(a spoiledAPI) bool { return !s.traffic.uses(a.key) }
	used := slices.DeleteFunc(slices.Clone(spoiledAPIs), isUnused)
	if len(used) == 0 {
		return nil, 0, errNoTarget
	}
	api := rank(s.chooser, used, func(a spoiledAPI) (string, int) { return a.key.Name(), a.weight })[0]
	requests := s.selectNext(api.key).Times(s.number("times", 1, 3))
	delay := s.duration("delay", 100*time.Millisecond, 2*chaosSession)
	switch action := s.number("action", 1, 10); {
	case action <= 2 && api.codes != nil:
		return brief(requests.arm(requestfault.Fail, api.codes[s.number("code", 0, len(api.codes)-1)], 0))
	case action == 3 && api.key == kmsg.Produce:
		return brief(requests.arm(requestfault.FailAfter, protocol.RequestTimedOut, 0))
	case action == 4:
		return brief(requests.Times(1).arm(requestfault.Delay, 0, delay))
	case action == 5:
		return brief(requests.Times(1).arm(requestfault.DelayResponse, 0, delay))
	case action == 6:
		return brief(requests.arm(requestfault.DropRequest, 0, 0))
	}
	return brief(requests.arm(requestfault.DropResponse, 0, 0))
}

func (s step) refuseProduce() (*Fault, time.Duration, error) {
	if !s.traffic.uses(kmsg.Produce) {
		return nil, 0, errNoTarget
	}
	return brief(s.selectNext(kmsg.Produce).arm(requestfault.Fail, protocol.UnknownServerError, 0))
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
	if s.traffic.uses(kmsg.Produce) {
		targets["write"] = WriteRequest()
	}
	if group, ok := choose(s.chooser, s.groups(), identity); ok {
		targets["group"] = GroupCoordinator(group)
	}
	if id, ok := choose(s.chooser, s.transactionalIDs(), identity); ok {
		targets["transaction"] = TransactionCoordinator(id)
	}
	name, _ := choose(s.chooser, slices.Collect(maps.Keys(targets)), identity)
	return targets[name]
}

func (s step) crashApplication() (*Fault, time.Duration, error) {
	var targets []Target
	if s.traffic.hasActor("producer") {
		targets = append(targets, Producer())
	}
	if group, ok := choose(s.chooser, s.groups(), identity); ok && s.traffic.hasActor("member") {
		targets = append(targets, Member(group), Child(group))
	}
	target, ok := choose(s.chooser, targets, Target.String)
	if !ok {
		return nil, 0, errNoTarget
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
	if s.number("power", 1, 2) == 1 {
		fault, kill = s.newFault("power off %s", nameNodes(nodes)), (*node).powerOff
	}
	return fault, s.tryChange(func() error {
		if slices.ContainsFunc(nodes, func(n *node) bool { return n.current.Load() == nil }) {
			return errNoTarget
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
		return nil, 0, errNoTarget
	}
	return s.lasting(s.newFault("cut off node %d", id).begin(s.cutFromNodes(s.nodes[id-1].Host())), nil)
}

func (s step) cutLink() (*Fault, time.Duration, error) {
	return s.lasting(s.Broker.cutLink(s.twoNodes()))
}

func (s step) slowDisk() (*Fault, time.Duration, error) {
	id, _ := s.twoNodes()
	return s.lasting(s.Broker.slowDisk(id, s.duration("delay", 50*time.Millisecond, 3*time.Second)))
}

// moveTime bounds a leader move of Chaos, which another fault may prevent.
const moveTime = 2 * time.Second

func (s step) moveLeader() (*Fault, time.Duration, error) {
	topic, index, ok := s.partition()
	to, other := s.twoNodes()
	if !ok || to == other {
		return nil, 0, errNoTarget
	}
	if leader, err := s.awaitLeader(topic, index, 0); err == nil && leader == s.nodes[to-1] {
		to = other
	}
	return brief(s.Broker.moveLeader(topic, index, to, moveTime))
}

func (s step) cutProgram() (*Fault, time.Duration, error) {
	program, ok := s.program()
	if !ok {
		return nil, 0, errNoTarget
	}
	return s.lasting(program.cut())
}

func (s step) killProgram() (*Fault, time.Duration, error) {
	program, ok := s.program()
	if !ok || !program.kill() {
		return nil, 0, errNoTarget
	}
	return s.lasting(s.newFault("kill program %s", program.name).begin(program.start), nil)
}
