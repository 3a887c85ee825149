package metadata

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/applier"
)

// Preparer validates changes on the leader. Only the core of the Raft group calls it, and it lives for one
// term.
//
// Invariant: tail is the image with all proposals of this term applied. If one of them does not commit,
// this replica has lost its leadership and the Preparer is discarded.
type Preparer struct {
	planner *controller.Planner
	tail    *image.Image
}

var (
	_ applier.Preparer           = (*Preparer)(nil)
	_ applier.MembershipPreparer = (*Preparer)(nil)
)

// Prepare implements applier.Preparer. A reply without a command, such as a rejection, waits until a quorum
// has confirmed this leader, and with it everything that the request was checked against. So no reply
// relies on a change that may still be lost, or misses one that another leader has made.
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

// Belongs implements applier.MembershipPreparer, so that a broker is not promoted once its removal is in
// the log: see unregister.go.
func (p *Preparer) Belongs(replica uint64) bool {
	all := members(p.tail, nil)
	return slices.Contains(all.Voters, replica) || slices.Contains(all.Learners, replica)
}

// Removes implements applier.MembershipPreparer. A removal that the planner rejects removes no replica.
func (p *Preparer) Removes(request any, replica uint64) bool {
	removal, is := request.(controller.UnregisterBroker)
	if !is || removal.ID != image.ReplicaID(replica).Broker() {
		return false
	}
	plan, err := p.planner.Plan(p.tail, removal)
	return err == nil && plan.Command != nil && len(members(plan.Next, nil).Voters) > 0
}
