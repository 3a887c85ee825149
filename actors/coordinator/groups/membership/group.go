package membership

import (
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/protocol/batch"
)

// Type describes a group type whose members are P and whose assignments are A: its name in error messages,
// and the three records that it stores for each member.
type Type[P, A any] struct {
	Name                                string
	MemberKind, CurrentKind, TargetKind records.Kind
	MemberValue, CurrentValue           func(P) []byte
	ReadMember, ReadCurrent             func(P, []byte) error
	TargetValue                         func(A) []byte
	ReadTarget                          func([]byte) (A, error)
}

// Group is the part of a group that does not depend on its type. M is its member type, A an assignment, and R
// what it remembers of a member's reports.
//
// Invariants: statics, stable and the indexes of the group type agree with Members, which therefore changes
// only through Put and Erase; Target has an entry for each member that was in the group when it was made.
type Group[M any, P Pointer[M, A], A Assignment[A], R any] struct {
	ID      string
	Members Table[string, P]
	Target  Table[string, A]
	Epochs
	Causes

	groupType   *Type[P, A]
	index       func(m P, present bool)
	statics     Table[string, string] // instance id → member id
	stable      Table[int32, int]     // number of stable members, by epoch
	settled     Epochs
	volatile    map[string]*volatile[R]
	newDeadline time.Time // see NextNewDeadline
	queued      []batch.Record
	wrote       bool // a record was queued since the last Settle
}

// Epochs is the stored state of a Group apart from its members.
type Epochs struct {
	GroupEpoch  int32 // 0 before the first member
	TargetEpoch int32 // the group epoch that Target was made for, so never above GroupEpoch
	Removed     bool  // the group is gone for good
}

// Init prepares an empty group. index, which may be nil, is called whenever the state of a member enters or
// leaves Members, except in a rollback.
func (g *Group[M, P, A, R]) Init(id string, t *Type[P, A], targetEpoch int32, index func(m P, present bool)) {
	g.ID, g.groupType, g.index, g.volatile = id, t, index, map[string]*volatile[R]{}
	g.TargetEpoch, g.settled.TargetEpoch = targetEpoch, targetEpoch
}

// Load fills an empty group from the newest values of its keys. readOwn gets the records that belong to no
// member. The caller sets the deadlines, and then calls Settle.
func (g *Group[M, P, A, R]) Load(values map[records.EpochGroupKey][]byte,
	readOwn func(key records.EpochGroupKey, value []byte) error,
) (err error) {
	for key, value := range values {
		switch t := g.groupType; key.Kind {
		case t.MemberKind: // A member is restored only if it has a metadata record.
			m := g.NewMember(key.Name).Member
			current := values[records.EpochGroupKey{Kind: t.CurrentKind, Group: key.Group, Name: key.Name}]
			if err = t.ReadMember(m, value); err == nil && current != nil {
				err = t.ReadCurrent(m, current)
			}
			g.Put(m)
		case t.TargetKind:
			var target A
			target, err = t.ReadTarget(value)
			g.Target.Set(key.Name, target)
		default:
			err = readOwn(key, value)
		}
		if err != nil {
			return fmt.Errorf("record %d of group %q: %w", key.Kind, g.ID, err)
		}
	}
	return nil
}

// Epoch returns the epoch of the group, 0 before its first member.
func (g *Group[M, P, A, R]) Epoch() int32 { return g.GroupEpoch }

// Size returns the number of members.
func (g *Group[M, P, A, R]) Size() int { return g.Members.Len() }

// HasMember reports whether the group has a member with that id.
func (g *Group[M, P, A, R]) HasMember(id string) bool { return g.Members.Get(id) != nil }

// MemberBytes returns the memory of the member that has the id or else the instance id, or 0 if none has.
func (g *Group[M, P, A, R]) MemberBytes(id string, instance *string) int64 {
	m := g.Members.Get(id)
	if m == nil && instance != nil {
		m = g.Static(*instance)
	}
	if m == nil {
		return 0
	}
	return capacity.SizeOf(m, g.volatile[m.common().ID])
}

// MemberIDs returns the ids of the members, sorted.
func (g *Group[M, P, A, R]) MemberIDs() []string { return SortedKeys(&g.Members) }

// Recorded reports whether the group has records in the log, counting uncommitted ones.
func (g *Group[M, P, A, R]) Recorded() bool { return g.GroupEpoch > 0 || g.Size() > 0 }

// Reconciled reports whether all members have their part of the target.
func (g *Group[M, P, A, R]) Reconciled() bool { return g.stable.Get(g.TargetEpoch) == g.Size() }

// Awaited returns the members that have yet to revoke partitions or tasks.
func (g *Group[M, P, A, R]) Awaited() (awaited []evidence.Member) {
	for _, one := range g.Members.All() {
		if m := one.common(); m.State == Unrevoked && m.Epoch != Absent {
			awaited = append(awaited, m.Identify())
		}
	}
	return awaited
}

// Put stores the new state of a member, and writes no record.
func (g *Group[M, P, A, R]) Put(m P) {
	id := m.common().ID
	if old := g.Members.Get(id); old != nil {
		g.updateIndexes(old, false)
	}
	g.Members.Set(id, m)
	g.updateIndexes(m, true)
}

func (g *Group[M, P, A, R]) updateIndexes(one P, present bool) {
	m, change := one.common(), -1
	if present {
		change = 1
	}
	if present && m.Instance != "" {
		g.statics.Set(m.Instance, m.ID)
	} else if !present && g.statics.Get(m.Instance) == m.ID {
		g.statics.Delete(m.Instance)
	}
	if m.State == Stable {
		if count := g.stable.Get(m.Epoch) + change; count > 0 {
			g.stable.Set(m.Epoch, count)
		} else {
			g.stable.Delete(m.Epoch)
		}
	}
	if g.index != nil {
		g.index(one, present)
	}
}

// Update stores next, the sender of a request as the request describes it. changed says that its metadata
// record differs. The successor of a static member takes over the target assignment of its predecessor.
func (g *Group[M, P, A, R]) Update(from Admitted[P], next P, changed bool) {
	id := next.common().ID
	if from.Replaces != nil {
		target := g.Target.Get(from.Replaces.common().ID)
		g.Erase(from.Replaces)
		g.setTarget(id, target)
	}
	if from.IsNew {
		delete(g.volatile, id)
	}
	if from.IsNew || changed {
		g.Put(next)
		g.Write(g.groupType.MemberKind, id, g.groupType.MemberValue(next))
	}
}

// UpdateAssignment stores m, which succeeds before, if its assignment has changed or always is set.
func (g *Group[M, P, A, R]) UpdateAssignment(before, m P, always bool) {
	if always || !m.common().sameAssignment(before.common()) {
		g.Put(m)
		g.Write(g.groupType.CurrentKind, m.common().ID, g.groupType.CurrentValue(m))
	}
}

// UpdateTarget stores the target assignment for the current group epoch. The caller writes the target epoch.
func (g *Group[M, P, A, R]) UpdateTarget(target map[string]A) {
	for _, id := range g.MemberIDs() {
		if before, known := g.Target.Lookup(id); !known || !before.Equal(target[id]) {
			g.setTarget(id, target[id])
		}
	}
	g.TargetEpoch = g.GroupEpoch
}

func (g *Group[M, P, A, R]) setTarget(id string, target A) {
	g.Target.Set(id, target)
	g.Write(g.groupType.TargetKind, id, g.groupType.TargetValue(target))
}

// Erase removes a member with all its records. m is its present state.
func (g *Group[M, P, A, R]) Erase(m P) {
	id := m.common().ID
	g.Members.Delete(id)
	g.updateIndexes(m, false)
	g.Target.Delete(id)
	g.Write(g.groupType.CurrentKind, id, nil)
	g.Write(g.groupType.TargetKind, id, nil)
	g.Write(g.groupType.MemberKind, id, nil)
}

// Write queues a record for the log. A nil value is a tombstone.
func (g *Group[M, P, A, R]) Write(kind records.Kind, name string, value []byte) {
	g.queued = append(g.queued, records.EpochGroupKey{Kind: kind, Group: g.ID, Name: name}.Record(value))
	g.wrote = true
}

// Take returns the records of the calls since the last Take. They must be written atomically.
func (g *Group[M, P, A, R]) Take() []batch.Record {
	queued := g.queued
	g.queued = nil
	return queued
}

// Settle confirms the changes since the last Settle if their records are committed, and rolls them back
// otherwise. It reports whether records of the group have failed.
func (g *Group[M, P, A, R]) Settle(committed bool) (failed bool) {
	changed := g.Members.before
	g.Members.Settle(committed)
	g.Target.Settle(committed)
	g.statics.Settle(committed)
	g.stable.Settle(committed)
	SettleValue(&g.Epochs, &g.settled, committed)
	for id := range changed {
		if g.Members.Get(id) == nil {
			delete(g.volatile, id)
		}
	}
	failed, g.wrote = g.wrote && !committed, false
	return failed
}
