package streams

import (
	"fmt"
	"math"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// record is the metadata of a member as the log keeps it.
func (m *member) record() *records.StreamsMember {
	return &records.StreamsMember{
		InstanceID: records.Maybe(m.instance), RackID: records.Maybe(m.rack),
		ClientID: m.client.ID, ClientHost: m.client.Host,
		RebalanceMillis: int32(m.rebalance.Milliseconds()), TopologyEpoch: m.topology, ProcessID: m.process,
		Endpoint: m.endpoint, Tags: m.tags,
	}
}

// current is the current assignment of a member as the log keeps it.
func (m *member) current() *records.StreamsCurrent {
	return &records.StreamsCurrent{
		Epoch: m.epoch, Previous: m.previous, State: int8(m.state), Assigned: m.assigned, Revoking: m.revoking,
		Since: m.since,
	}
}

// Restore returns the group from the newest values of its keys. Its members have a whole session from now on
// to send a heartbeat.
func Restore(id string, values map[records.EpochGroupKey][]byte, settings *Settings, now time.Time,
) (*Group, error) {
	g := New(id, settings)
	members := map[string]*member{}
	for key, value := range values {
		err := g.restore(key, value)
		if key.Kind == records.StreamsMemberKind {
			// A member is restored only if it has a metadata record.
			current := records.EpochGroupKey{Kind: records.StreamsCurrentKind, Group: key.Group, Name: key.Name}
			members[key.Name], err = restoreMember(key.Name, value, values[current])
		}
		if err != nil {
			return New(id, settings), fmt.Errorf("record %d of group %q: %w", key.Kind, id, err)
		}
	}
	for name, m := range members {
		g.put(m)
		known := g.volatileOf(name)
		known.unreported = true
		known.session = g.SetDeadline(now.Add(settings.Session))
		if m.state == membership.Unrevoked && m.epoch != membership.Absent {
			known.rebalance = g.SetDeadline(now.Add(m.rebalance))
		}
	}
	// The endpoint epoch starts from the clock, so that members do not mistake it for an epoch of the
	// previous coordinator.
	g.endpoints = int32(now.Unix() % math.MaxInt32)
	g.undo = nil
	return g, nil
}

func (g *Group) restore(key records.EpochGroupKey, value []byte) (err error) {
	switch key.Kind {
	case records.StreamsEpochKind:
		var e records.StreamsEpoch
		e, err = records.ReadStreamsEpoch(value)
		g.epoch, g.hash, g.validated, g.configs = e.Epoch, e.Hash, e.Validated, e.Configs
	case records.StreamsTargetEpochKind:
		var made int64
		if g.targetEpoch, made, err = records.ReadStreamsTargetEpoch(value); made > 0 {
			g.assignedAt = time.UnixMilli(made)
		}
	case records.StreamsTargetKind:
		g.target[key.Name], err = records.ReadStreamsTarget(value)
	case records.StreamsTopologyKind:
		g.topology, err = records.ReadStreamsTopology(value)
	}
	return err
}

// restoreMember decodes a member's metadata and its current assignment, which may be nil.
func restoreMember(id string, metadata, current []byte) (*member, error) {
	m := &member{id: id}
	err := m.restoreRecord(metadata)
	if err == nil && current != nil {
		err = m.restoreCurrent(current)
	}
	return m, err
}

func (m *member) restoreRecord(value []byte) error {
	r, err := records.ReadStreamsMember(value)
	if err != nil {
		return err
	}
	m.instance, m.rack = records.OrEmpty(r.InstanceID), records.OrEmpty(r.RackID)
	m.client = classic.Client{ID: r.ClientID, Host: r.ClientHost}
	m.rebalance = time.Duration(r.RebalanceMillis) * time.Millisecond
	m.topology, m.process, m.endpoint, m.tags = r.TopologyEpoch, r.ProcessID, r.Endpoint, r.Tags
	return nil
}

func (m *member) restoreCurrent(value []byte) error {
	c, err := records.ReadStreamsCurrent(value)
	if err != nil {
		return err
	}
	m.epoch, m.previous = c.Epoch, c.Previous
	m.assigned, m.revoking, m.since = c.Assigned, c.Revoking, c.Since
	m.state, err = membership.ReadState(c.State)
	return err
}
