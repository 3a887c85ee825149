package consumer

import (
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// record is the metadata of a member as the log keeps it.
func (m *member) record() *records.Member {
	return &records.Member{
		InstanceID: records.Maybe(m.instance), RackID: records.Maybe(m.rack),
		ClientID: m.client.ID, ClientHost: m.client.Host,
		Names: m.names, Regex: records.Maybe(m.regex), RebalanceMillis: int32(m.rebalance.Milliseconds()),
		Assignor: records.Maybe(m.assignor), Classic: m.classic,
	}
}

// current is the current assignment of a member as the log keeps it.
func (m *member) current() *records.Current {
	return &records.Current{
		Epoch: m.epoch, Previous: m.previous, State: int8(m.state), Assigned: m.assigned, Revoking: m.revoking,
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
		if key.Kind == records.MemberKind {
			// A member is restored only if it has a metadata record.
			current := records.EpochGroupKey{Kind: records.CurrentKind, Group: key.Group, Name: key.Name}
			members[key.Name], err = restoreMember(key.Name, value, values[current])
		}
		if err != nil {
			return New(id, settings), fmt.Errorf("record %d of group %q: %w", key.Kind, id, err)
		}
	}
	for name, m := range members {
		g.restoreAccess(m)
		g.put(m)
		g.renewSession(now, m)
		timers := g.timersOf(name)
		timers.unreported, timers.resend = true, true
		// A static member that is temporarily away has nothing to revoke, though its state may say so.
		if len(m.revoking) > 0 && m.classic == nil {
			g.timersOf(name).rebalance = g.SetDeadline(now.Add(m.rebalance))
		}
	}
	g.undo = nil
	return g, nil
}

func (g *Group) restore(key records.EpochGroupKey, value []byte) (err error) {
	switch key.Kind {
	case records.EpochKind:
		g.epoch, err = records.ReadEpoch(value)
	case records.TargetEpochKind:
		g.targetEpoch, err = records.ReadEpoch(value)
	case records.TargetKind:
		g.target[key.Name], err = records.ReadTarget(value)
	case records.RegexKind:
		g.regexes[key.Name], err = records.ReadRegex(value)
	case records.TopicsKind:
		var topics []records.Topic
		topics, err = records.ReadTopics(value)
		for _, topic := range topics {
			g.topics[topic.Name] = topic
		}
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
	r, err := records.ReadMember(value)
	if err != nil {
		return err
	}
	m.instance, m.rack = records.OrEmpty(r.InstanceID), records.OrEmpty(r.RackID)
	m.client = client{ID: r.ClientID, Host: r.ClientHost}
	m.names, m.regex, m.assignor = ordered(r.Names), records.OrEmpty(r.Regex), records.OrEmpty(r.Assignor)
	m.rebalance = time.Duration(r.RebalanceMillis) * time.Millisecond
	m.classic = r.Classic
	return nil
}

func (m *member) restoreCurrent(value []byte) error {
	c, err := records.ReadCurrent(value)
	if err != nil {
		return err
	}
	m.epoch, m.previous = c.Epoch, c.Previous
	m.assigned, m.revoking = c.Assigned, c.Revoking
	m.since = sinceOf(&member{}, c.Assigned.Plus(c.Revoking), c.Epoch)
	m.state, err = membership.ReadState(c.State)
	return err
}
