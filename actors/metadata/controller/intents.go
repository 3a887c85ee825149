package controller

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/internal/spelling"
	"github.com/chronik-go/chronik/protocol"
)

// The requests of this file store what an operator wants, and actors/ops/reconciler then works towards it.
// All of them can be repeated.

// Drain starts the removal of a broker. The options are those of image.Lifecycle, and replace the options of
// an earlier Drain.
type Drain struct {
	Broker        int32
	FewerReplicas bool
	ForceAfter    time.Duration
}

// Lifecycle returns the state of a broker that is being drained with these options.
func (r Drain) Lifecycle() image.Lifecycle {
	return image.Lifecycle{State: image.Draining, FewerReplicas: r.FewerReplicas, ForceAfter: r.ForceAfter}
}

// CancelDrain makes a draining broker active again.
type CancelDrain struct{ Broker int32 }

// SetMaintenance starts or ends the maintenance of a broker.
type SetMaintenance struct {
	Broker int32
	On     bool
	// ForRestart is set if the broker itself asks. That never changes a state which an operator has set.
	ForRestart bool
}

// SetAutomaticMoves allows or forbids the moves that nobody has asked for.
type SetAutomaticMoves struct{ On bool }

// Rebalance corrects the spread over racks and evens out replicas and leaders, even if automatic moves are
// off. Unless KeepManual is set, it unpins all partitions.
type Rebalance struct{ KeepManual bool }

// planPlacement plans the intents of operators and the requests of the reconciler.
func (p *Planner) planPlacement(tail *image.Image, request any) (Plan, error) {
	switch r := request.(type) {
	case Drain:
		return p.drain(tail, r)
	case CancelDrain:
		return leaveState(tail, r.Broker, image.Draining)
	case SetMaintenance:
		return setMaintenance(tail, r)
	case SetAutomaticMoves:
		if !tail.AllRegistered() { // The registration of the last initial voter turns them on.
			return Plan{}, refuse(protocol.InvalidRequest, "Automatic moves can be set once all brokers have joined.")
		}
		value := image.MovesOff
		if r.On {
			value = image.MovesOn
		}
		return alterPlacement(tail, &metadatapb.AlterPlacement{AutomaticMoves: new(uint32(value))})
	case Rebalance:
		return alterPlacement(tail, &metadatapb.AlterPlacement{
			Balancing: new(uint32(image.BalancingOnRequest)), Unpin: !r.KeepManual,
		})
	case AddReplicas:
		return p.addReplicas(tail, r)
	case RecordFindings:
		return recordFindings(tail, r)
	case MoveReplicas:
		return moveReplicas(tail, Moves(r))
	case MoveWitnesses:
		return moveWitnesses(tail, Moves(r))
	}
	return p.planAccess(tail, request)
}

func alterPlacement(tail *image.Image, change *metadatapb.AlterPlacement) (Plan, error) {
	command := &metadatapb.Command{Kind: &metadatapb.Command_AlterPlacement{AlterPlacement: change}}
	return finish(tail, command, nil, false)
}

func errNotRegistered(broker int32) error {
	return refuse(protocol.BrokerIDNotRegistered, "Broker ID %d is not currently registered.", broker)
}

// setLifecycle stores the state of a registered broker, unless the broker has that state already.
func setLifecycle(tail *image.Image, broker *image.Broker, next image.Lifecycle) (Plan, error) {
	if next == broker.Lifecycle {
		return Plan{Next: tail, Event: image.PlacementAltered{}}, nil
	}
	return alterPlacement(tail, &metadatapb.AlterPlacement{
		Nodes: []*metadatapb.NodeChange{{Id: broker.ID, State: image.LifecycleProto(next)}},
	})
}

// leaveState makes a broker active if it is in the given state.
func leaveState(tail *image.Image, id int32, state image.NodeState) (Plan, error) {
	broker := tail.Broker(id)
	if broker == nil {
		return Plan{}, errNotRegistered(id)
	}
	next := broker.Lifecycle
	if next.State == state {
		next = image.Lifecycle{Failed: broker.Failed}
	}
	return setLifecycle(tail, broker, next)
}

func setMaintenance(tail *image.Image, r SetMaintenance) (Plan, error) {
	switch broker := tail.Broker(r.Broker); {
	case broker == nil:
		return Plan{}, errNotRegistered(r.Broker)
	case r.ForRestart && broker.State != image.Active && !broker.ForRestart:
		return setLifecycle(tail, broker, broker.Lifecycle)
	case !r.On:
		return leaveState(tail, r.Broker, image.Maintenance)
	case broker.State == image.Draining:
		return Plan{}, refuse(protocol.InvalidRequest, "Broker %d is being removed. To keep it, run "+
			"chronik-server cluster remove-node %d --cancel first.", r.Broker, r.Broker)
	default:
		next := image.Lifecycle{State: image.Maintenance, Failed: broker.Failed, ForRestart: r.ForRestart}
		if r.ForRestart {
			next.Failed = false // The broker runs, since it asks.
		}
		return setLifecycle(tail, broker, next)
	}
}

func (p *Planner) drain(tail *image.Image, r Drain) (Plan, error) {
	broker := tail.Broker(r.Broker)
	switch {
	case broker == nil:
		return Plan{}, errNotRegistered(r.Broker)
	case r.ForceAfter < 0:
		return Plan{}, refuse(protocol.InvalidRequest, "The time of silence, %v, is negative.", r.ForceAfter)
	}
	next := r.Lifecycle()
	next.Failed = broker.Failed
	if next != broker.Lifecycle {
		if err := p.checkDrain(tail, r); err != nil {
			return Plan{}, err
		}
	}
	return setLifecycle(tail, broker, next)
}

// checkDrain rejects a drain that the running brokers could not complete.
func (p *Planner) checkDrain(tail *image.Image, r Drain) error {
	staying := slices.DeleteFunc(tail.Brokers(), func(broker *image.Broker) bool {
		return broker.ID == r.Broker || broker.State == image.Draining
	})
	if !slices.ContainsFunc(staying, func(broker *image.Broker) bool { return p.available(broker.ID, broker) }) {
		return refuse(protocol.InvalidReplicationFactor,
			"Broker %d cannot be removed, because no running broker would remain.", r.Broker)
	}
	if r.FewerReplicas {
		return nil
	}
	var topics []string
	partitions := 0
	for topic := range tail.Topics() {
		before := partitions
		for _, partition := range topic.Partitions {
			target := image.BrokersOf(partition.Target())
			if slices.Contains(target, r.Broker) && !p.hasRoomFor(staying, target) {
				partitions++
			}
		}
		if partitions > before {
			topics = append(topics, topic.Name)
		}
	}
	if partitions == 0 {
		return nil
	}
	named := spelling.List(topics, ", ", maxNamed)
	return refuse(protocol.InvalidReplicationFactor, "Without broker %d there are not enough running brokers "+
		"for all replicas: %d partitions would have one replica less each, those of the topics %s. Nothing is "+
		"lost by that, but it has to be allowed. The flag is --fewer-replicas.", r.Broker, partitions, named)
}

// hasRoomFor reports whether the staying brokers can hold all replicas of a partition that is on target now.
func (p *Planner) hasRoomFor(staying []*image.Broker, target []int32) bool {
	missing := len(target)
	for _, broker := range staying {
		if missing > 0 && (slices.Contains(target, broker.ID) || p.available(broker.ID, broker)) {
			missing--
		}
	}
	return missing == 0
}
