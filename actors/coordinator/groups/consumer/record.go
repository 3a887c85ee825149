package consumer

import (
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

var groupType = membership.Type[*member, records.Partitions]{
	Name: "consumer", TargetValue: records.TargetValue, ReadTarget: records.ReadTarget,
	MemberKind: records.MemberKind, CurrentKind: records.CurrentKind, TargetKind: records.TargetKind,
	MemberValue: (*member).record, ReadMember: (*member).restoreRecord,
	CurrentValue: (*member).current, ReadCurrent: (*member).restoreCurrent,
}

// record is the metadata of a member as the log keeps it.
func (m *member) record() []byte {
	return records.MemberValue(&records.Member{
		InstanceID: records.Maybe(m.Instance), RackID: records.Maybe(m.Rack),
		ClientID: m.ClientID, ClientHost: m.ClientHost,
		Names: m.names, Regex: records.Maybe(m.regex), RebalanceMillis: int32(m.Rebalance.Milliseconds()),
		Assignor: records.Maybe(m.assignor), Classic: m.Classic,
	})
}

// current is the current assignment of a member as the log keeps it.
func (m *member) current() []byte {
	return records.CurrentValue(&records.Current{
		Epoch: m.Epoch, Previous: m.Previous, State: int8(m.State), Assigned: m.Assigned, Revoking: m.Revoking,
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
		g.restoreAccess(m)
		g.RenewSession(now, m, g.settings.Session)
		*g.Reports(name) = reports{unreported: true, resend: true}
		// A static member that is temporarily away has nothing to revoke, though its state may say so.
		if len(m.Revoking) > 0 && m.Classic == nil {
			g.Timers(name).Rebalance = g.SetDeadline(now.Add(m.Rebalance))
		}
	}
	g.Settle(true)
	return g, nil
}

func (g *Group) restore(key records.EpochGroupKey, value []byte) (err error) {
	switch key.Kind {
	case records.EpochKind:
		g.GroupEpoch, err = records.ReadEpoch(value)
	case records.TargetEpochKind:
		g.TargetEpoch, err = records.ReadEpoch(value)
	case records.RegexKind:
		var regex records.Regex
		regex, err = records.ReadRegex(value)
		g.regexes.Set(key.Name, regex)
	case records.TopicsKind:
		var topics []records.Topic
		topics, err = records.ReadTopics(value)
		g.topics = make(map[string]records.Topic, len(topics))
		for _, topic := range topics {
			g.topics[topic.Name] = topic
		}
	}
	return err
}

func (m *member) restoreRecord(value []byte) error {
	r, err := records.ReadMember(value)
	if err != nil {
		return err
	}
	m.Instance, m.Rack = records.OrEmpty(r.InstanceID), records.OrEmpty(r.RackID)
	m.ClientID, m.ClientHost = r.ClientID, r.ClientHost
	m.names, m.regex, m.assignor = ordered(r.Names), records.OrEmpty(r.Regex), records.OrEmpty(r.Assignor)
	m.Rebalance = time.Duration(r.RebalanceMillis) * time.Millisecond
	m.Classic = r.Classic
	return nil
}

func (m *member) restoreCurrent(value []byte) error {
	c, err := records.ReadCurrent(value)
	if err != nil {
		return err
	}
	m.Epoch, m.Previous = c.Epoch, c.Previous
	m.Assigned, m.Revoking = c.Assigned, c.Revoking
	m.since = sinceOf(&member{}, c.Assigned.Plus(c.Revoking), c.Epoch)
	m.State, err = membership.ReadState(c.State)
	return err
}
