package membership

import (
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/internal/evidence"
)

// Assignment is an immutable set of partitions or tasks. Its zero value is empty.
type Assignment[A any] interface{ Equal(A) bool }

// Member is embedded in the member type of each group type. A member is immutable once its group has it; a
// change makes another one.
type Member[A Assignment[A]] struct {
	ID                   string
	Instance             string // group instance id; empty for a dynamic member
	Rack                 string
	ClientID, ClientHost string
	Rebalance            time.Duration          // rebalance timeout
	Classic              *records.ClassicMember // set for a classic member of a consumer group

	Epoch    int32
	Previous int32 // previous epoch, which the member still uses if a response was lost
	State    State
	Assigned A
	Revoking A // pending revocation
}

// Pointer is a pointer to a type M that embeds Member.
type Pointer[M any, A Assignment[A]] interface {
	*M
	common() *Member[A]
}

func (m *Member[A]) common() *Member[A] { return m }

// SetOptional takes over the optional fields of a heartbeat. Those that it leaves out stay.
func (m *Member[A]) SetOptional(instance, rack *string, rebalanceMillis int32) {
	if instance != nil {
		m.Instance = *instance
	}
	if rack != nil {
		m.Rack = *rack
	}
	if rebalanceMillis >= 0 {
		m.Rebalance = time.Duration(rebalanceMillis) * time.Millisecond
	}
}

// SetAssignment sets the epoch, the state and the current assignment.
func (m *Member[A]) SetAssignment(epoch int32, state State, assigned, revoking A) {
	if m.Epoch != epoch {
		m.Previous, m.Epoch = m.Epoch, epoch
	}
	m.State, m.Assigned, m.Revoking = state, assigned, revoking
}

// SameIdentity reports whether m and other have the same ids, rack, client and rebalance timeout.
func (m *Member[A]) SameIdentity(other *Member[A]) bool {
	return m.ID == other.ID && m.Instance == other.Instance && m.Rack == other.Rack &&
		m.ClientID == other.ClientID && m.ClientHost == other.ClientHost && m.Rebalance == other.Rebalance
}

// sameAssignment reports whether m and other have the same epochs, state and current assignment.
func (m *Member[A]) sameAssignment(other *Member[A]) bool {
	return m.Epoch == other.Epoch && m.Previous == other.Previous && m.State == other.State &&
		m.Assigned.Equal(other.Assigned) && m.Revoking.Equal(other.Revoking)
}

// ReconciledTo reports whether the member has its part of the target of an epoch.
func (m *Member[A]) ReconciledTo(epoch int32) bool { return m.State == Stable && m.Epoch == epoch }

// Identify returns how reports name the member.
func (m *Member[A]) Identify() evidence.Member {
	return Identify(m.ID, m.Instance, m.ClientID, m.ClientHost)
}
