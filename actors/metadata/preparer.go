package metadata

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/applier"
)

// Preparer plans changes on the leader. It belongs to the core's turn and lives for one term.
//
// Invariant: tail is the image with everything applied that has been proposed in this term. If something
// of it does not commit, this replica no longer leads and the Preparer is gone with it.
type Preparer struct {
	planner *controller.Planner
	tail    *image.Image
}

var (
	_ applier.Preparer = (*Preparer)(nil)
	_ applier.Roster   = (*Preparer)(nil)
)

// Prepare implements applier.Preparer. Answers without a command, above all refusals, wait until a majority
// has confirmed that this replica leads, and with it everything that the request was checked against. So no
// answer relies on a change that may still be lost, or misses one that another leader has made.
func (p *Preparer) Prepare(request any) applier.Prepared {
	plan, err := p.planner.Plan(p.tail, request)
	if err != nil {
		return applier.Prepared{Err: err, Confirm: true}
	}
	if plan.Command == nil {
		return applier.Prepared{Answer: plan.Event, Confirm: true}
	}
	data := metadatapb.EncodeCommand(plan.Command)
	if len(data) > metadatapb.MaxCommandBytes {
		return applier.Prepared{Err: protocol.Errorf(protocol.PolicyViolation,
			"A change of %d bytes is larger than the limit of %d.", len(data), metadatapb.MaxCommandBytes)}
	}
	p.tail = plan.Next
	return applier.Prepared{Data: data}
}

// Belongs implements applier.Roster, so that no vote follows a broker's removal in the log: see departing.go.
func (p *Preparer) Belongs(replica uint64) bool {
	all := members(p.tail, nil)
	return slices.Contains(all.Voters, replica) || slices.Contains(all.Learners, replica)
}

// PutsOut implements applier.Roster. A removal that the planner refuses puts nobody out.
func (p *Preparer) PutsOut(request any, replica uint64) bool {
	removal, is := request.(controller.UnregisterBroker)
	if !is || removal.ID != image.ReplicaID(replica).Broker() {
		return false
	}
	plan, err := p.planner.Plan(p.tail, removal)
	return err == nil && plan.Command != nil && len(members(plan.Next, nil).Voters) > 0
}
