package streams

import (
	"math"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

var groupType = membership.Type[*member, records.Roles]{
	Name: "streams", TargetValue: records.StreamsTargetValue, ReadTarget: records.ReadStreamsTarget,
	MemberKind: records.StreamsMemberKind, CurrentKind: records.StreamsCurrentKind,
	TargetKind:  records.StreamsTargetKind,
	MemberValue: (*member).record, ReadMember: (*member).restoreRecord,
	CurrentValue: (*member).current, ReadCurrent: (*member).restoreCurrent,
}

// record is the metadata of a member as the log keeps it.
func (m *member) record() []byte {
	return records.StreamsMemberValue(&records.StreamsMember{
		InstanceID: records.Maybe(m.Instance), RackID: records.Maybe(m.Rack),
		ClientID: m.ClientID, ClientHost: m.ClientHost,
		RebalanceMillis: int32(m.Rebalance.Milliseconds()), TopologyEpoch: m.topology, ProcessID: m.process,
		Endpoint: m.endpoint, Tags: m.tags,
	})
}

// current is the current assignment of a member as the log keeps it.
func (m *member) current() []byte {
	return records.StreamsCurrentValue(&records.StreamsCurrent{
		Epoch: m.Epoch, Previous: m.Previous, State: int8(m.State), Assigned: m.Assigned, Revoking: m.Revoking,
		Since: m.since,
	})
}

// Restore returns the group from the newest values of its keys. Its members have a whole session from now on
// to send a heartbeat.
func Restore(id string, values map[records.EpochGroupKey][]byte, settings *Settings, now time.Time,
) (*Group, error) {
	g := New(id, settings)
	if err := g.Load(values, g.restore); err != nil {
		return New(id, settings), err
	}
	for name, m := range g.Members.All() {
		g.RenewSession(now, m, g.settings.Session)
		g.Reports(name).unreported = true
		if m.State == membership.Unrevoked && m.Epoch != membership.Absent {
			g.Timers(name).Rebalance = g.SetDeadline(now.Add(m.Rebalance))
		}
	}
	// The endpoint epoch starts from the clock, so that members do not mistake it for an epoch of the
	// previous coordinator.
	g.endpoints = int32(now.Unix() % math.MaxInt32)
	g.Settle(true)
	return g, nil
}

func (g *Group) restore(key records.EpochGroupKey, value []byte) (err error) {
	switch key.Kind {
	case records.StreamsEpochKind:
		var e records.StreamsEpoch
		e, err = records.ReadStreamsEpoch(value)
		g.GroupEpoch, g.hash, g.validated, g.configs = e.Epoch, e.Hash, e.Validated, e.Configs
	case records.StreamsTargetEpochKind:
		var made int64
		if g.TargetEpoch, made, err = records.ReadStreamsTargetEpoch(value); made > 0 {
			g.assignedAt = time.UnixMilli(made)
		}
	case records.StreamsTopologyKind:
		g.topology, err = records.ReadStreamsTopology(value)
	}
	return err
}

func (m *member) restoreRecord(value []byte) error {
	r, err := records.ReadStreamsMember(value)
	if err != nil {
		return err
	}
	m.Instance, m.Rack = records.OrEmpty(r.InstanceID), records.OrEmpty(r.RackID)
	m.ClientID, m.ClientHost = r.ClientID, r.ClientHost
	m.Rebalance = time.Duration(r.RebalanceMillis) * time.Millisecond
	m.topology, m.process, m.endpoint, m.tags = r.TopologyEpoch, r.ProcessID, r.Endpoint, r.Tags
	return nil
}

func (m *member) restoreCurrent(value []byte) error {
	c, err := records.ReadStreamsCurrent(value)
	if err != nil {
		return err
	}
	m.Epoch, m.Previous = c.Epoch, c.Previous
	m.Assigned, m.Revoking, m.since = c.Assigned, c.Revoking, c.Since
	m.State, err = membership.ReadState(c.State)
	return err
}
