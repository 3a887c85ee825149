package membership

import (
	"math"
	"time"

	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/protocol"
)

// CheckIDs returns the error of a heartbeat whose ids are invalid for any group. A nil id is not checked.
func CheckIDs(group string, member, instance, rack *string) error {
	for _, one := range []struct {
		name string
		text *string
	}{{"MemberId", member}, {"GroupId", &group}, {"InstanceId", instance}, {"RackId", rack}} {
		if one.text != nil && *one.text == "" {
			return protocol.Errorf(protocol.InvalidRequest, "%s can't be empty.", one.name)
		}
	}
	if len(group) > math.MaxInt16 || member != nil && len(*member) > math.MaxInt16 {
		return protocol.Errorf(protocol.InvalidRequest, "GroupId and MemberId can't have more than %d bytes.",
			math.MaxInt16)
	}
	return nil
}

// Admitted is the member that a request comes from.
type Admitted[P any] struct {
	Member   P // the member before the request, or a new member that the group does not have yet
	IsNew    bool
	Missed   bool // the member missed the response with its current epoch
	Replaces P    // the static member that it replaces, or nil
}

// Admit validates the sender of a heartbeat and returns its member, which is new if the sender is joining.
//
// The previous epoch means that the member missed a response. It is accepted if ownsOnlyItsOwn, that is if
// the heartbeat reports only partitions or tasks that are assigned to the member or pending revocation: the
// missed response may have been the one that revoked them.
func (g *Group[M, P, A, R]) Admit(id string, instance *string, epoch int32, maxSize int,
	ownsOnlyItsOwn func(P) bool,
) (from Admitted[P], err error) {
	if err := g.CheckRoom(id, instance, maxSize); err != nil {
		return from, err
	}
	if epoch == 0 {
		return g.admitJoining(id, instance)
	}
	if instance != nil && g.Static(*instance) == nil {
		return from, protocol.Errorf(protocol.UnknownMemberID, "Instance id %s is unknown.", *instance)
	}
	m, err := g.Find(id, instance)
	if err != nil {
		return from, err
	}
	known := m.common().Epoch
	missed := epoch < known && epoch == m.common().Previous
	if epoch == known || missed && ownsOnlyItsOwn(m) {
		return Admitted[P]{Member: m, Missed: missed}, nil
	}
	relation := "smaller"
	if epoch > known {
		relation = "greater"
	}
	return from, protocol.Errorf(protocol.FencedMemberEpoch,
		"The %s group member has a %s member epoch (%d) than the one known by the group coordinator (%d). "+
			"The member must abandon all its partitions and rejoin.", g.groupType.Name, relation, epoch, known)
}

// admitJoining is Admit for epoch 0. A new member id can take over an instance id once its owner has left
// temporarily, or at once from a classic member, which has no way to leave temporarily.
func (g *Group[M, P, A, R]) admitJoining(id string, instance *string) (from Admitted[P], err error) {
	if instance == nil || g.Static(*instance) == nil {
		if m := g.Members.Get(id); m != nil {
			return Admitted[P]{Member: m}, nil
		}
		return g.NewMember(id), nil
	}
	static := g.Static(*instance)
	switch owner := static.common(); {
	case owner.Epoch != Absent && owner.ID == id:
		return Admitted[P]{Member: static}, nil
	case owner.Epoch != Absent && owner.Classic == nil:
		return from, protocol.Errorf(protocol.UnreleasedInstanceID,
			"Static member %s with instance id %s cannot join the group because the instance id is owned by "+
				"member %s.", id, *instance, owner.ID)
	}
	return g.Successor(static, id), nil
}

// CheckRoom returns an error if the group has no capacity for a member. A rejoining static member reuses its
// own slot, even with a new member id.
func (g *Group[M, P, A, R]) CheckRoom(id string, instance *string, maxSize int) error {
	if g.Size() < maxSize || g.Members.Get(id) != nil || instance != nil && g.Static(*instance) != nil {
		return nil
	}
	return protocol.Errorf(protocol.GroupMaxSizeReached,
		"The %s group has reached its maximum capacity of %d members.", g.groupType.Name, maxSize)
}

// NewMember admits a member that has nothing but its id.
func (g *Group[M, P, A, R]) NewMember(id string) Admitted[P] {
	m := P(new(M))
	m.common().ID = id
	return Admitted[P]{Member: m, IsNew: true}
}

// Successor admits a static member under another id, with everything that its predecessor had.
func (g *Group[M, P, A, R]) Successor(static P, id string) Admitted[P] {
	next := P(new(*static))
	m := next.common()
	m.ID, m.Epoch, m.Previous = id, 0, 0
	return Admitted[P]{Member: next, IsNew: true, Replaces: static}
}

// Static returns the member that has an instance id, or nil.
func (g *Group[M, P, A, R]) Static(instance string) P { return g.Members.Get(g.statics.Get(instance)) }

// Find returns a member by its id and, where it is given, its instance id. It fails with UNKNOWN_MEMBER_ID,
// or with FENCED_INSTANCE_ID if another member has the instance id.
func (g *Group[M, P, A, R]) Find(id string, instance *string) (P, error) {
	m := g.Members.Get(id)
	if instance != nil {
		m = g.Static(*instance)
	}
	switch {
	case m == nil:
		return nil, Unknown(id, g.ID)
	case m.common().ID != id:
		return nil, protocol.Errorf(protocol.FencedInstanceID,
			"Static member %s with instance id %s was fenced by member %s.", id, *instance, m.common().ID)
	}
	return m, nil
}

// Unknown returns the error for a member id that is not in the group.
func Unknown(member, group string) error {
	return protocol.Errorf(protocol.UnknownMemberID, "Member %s is not a member of group %s.", member, group)
}

// LeaveByHeartbeat handles a heartbeat with the epoch Leaving or Absent. A member that leaves permanently is
// passed to fence, which removes it.
//
// A static member that leaves temporarily keeps its assignment for its successor, for one session timeout.
// What it had to revoke is free, since its process has ended.
func (g *Group[M, P, A, R]) LeaveByHeartbeat(id string, instance *string, epoch int32, fence func(P)) error {
	m, err := g.Find(id, instance)
	if err != nil {
		return err
	}
	if epoch != Absent {
		g.NoteCause(g.GroupEpoch, m.common().Identify(), evidence.Left, nil)
		fence(m)
		return nil
	}
	var none A
	gone := P(new(*m))
	gone.common().Epoch, gone.common().Revoking = Absent, none
	g.UpdateAssignment(m, gone, true)
	g.Timers(id).Rebalance = time.Time{}
	return nil
}
