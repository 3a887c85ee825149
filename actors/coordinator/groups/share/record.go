package share

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/assignor"
	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

var groupType = membership.Type[*member, records.Partitions]{
	Name: "share", TargetValue: records.TargetValue, ReadTarget: records.ReadTarget,
	MemberKind: records.ShareMemberKind, CurrentKind: records.ShareCurrentKind,
	TargetKind:  records.ShareTargetKind,
	MemberValue: (*member).record, ReadMember: (*member).restoreRecord,
	CurrentValue: (*member).current, ReadCurrent: (*member).restoreCurrent,
}

// record is the metadata of a member as the log keeps it.
func (m *member) record() []byte {
	return records.ShareMemberValue(&records.ShareMember{
		RackID: records.Maybe(m.Rack), ClientID: m.ClientID, ClientHost: m.ClientHost, Names: m.names,
	})
}

// current is the current assignment of a member as the log keeps it.
func (m *member) current() []byte {
	return records.ShareCurrentValue(&records.Current{
		Epoch: m.Epoch, Previous: m.Previous, Assigned: m.Assigned,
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
	for _, m := range g.Members.All() {
		g.RenewSession(now, m, g.settings.Session)
	}
	g.stateOps.loadedEpoch = g.GroupEpoch
	g.Settle(true)
	return g, nil
}

func (g *Group) restore(key records.EpochGroupKey, value []byte) (err error) {
	switch key.Kind {
	case records.ShareEpochKind:
		g.GroupEpoch, g.hash, err = records.ReadShareEpoch(value)
	case records.ShareTargetEpochKind:
		g.TargetEpoch, err = records.ReadEpoch(value)
	case records.ShareStateKind:
		g.shareState, err = records.ReadShareState(value)
	}
	return err
}

func (m *member) restoreRecord(value []byte) error {
	r, err := records.ReadShareMember(value)
	m.ClientID, m.ClientHost, m.Rack, m.names = r.ClientID, r.ClientHost, records.OrEmpty(r.RackID), r.Names
	return err
}

func (m *member) restoreCurrent(value []byte) error {
	c, err := records.ReadShareCurrent(value)
	m.Epoch, m.Previous, m.Assigned = c.Epoch, c.Previous, c.Assigned
	return err
}

// Remove writes the tombstones that delete an empty group.
func (g *Group) Remove() {
	for _, kind := range []records.Kind{
		records.ShareTargetEpochKind, records.ShareStateKind, records.ShareEpochKind,
	} {
		g.Write(kind, "", nil)
	}
	g.Removed = true
}

// Describe returns the group as ShareGroupDescribe shows it.
func (g *Group) Describe(topics Topics) kmsg.ShareGroupDescribeResponseGroup {
	answer := kmsg.NewShareGroupDescribeResponseGroup()
	answer.GroupID, answer.GroupState, answer.Assignor = g.ID, g.StateName(), assignor.SimpleName
	answer.GroupEpoch, answer.AssignmentEpoch = g.GroupEpoch, g.TargetEpoch
	for _, id := range g.MemberIDs() {
		m := g.Members.Get(id)
		one := kmsg.NewShareGroupDescribeResponseGroupMember()
		one.MemberID, one.RackID, one.MemberEpoch = id, records.Maybe(m.Rack), m.Epoch
		one.ClientID, one.ClientHost, one.SubscribedTopicNames = m.ClientID, m.ClientHost, m.names
		for _, topic := range m.Assigned.Topics() {
			if known, exists := topics.TopicByID(topic); exists {
				part := kmsg.NewShareGroupDescribeResponseGroupMemberAssignmentTopicPartition()
				part.TopicID, part.Topic, part.Partitions = topic, known.Name, m.Assigned[topic]
				one.Assignment.TopicPartitions = append(one.Assignment.TopicPartitions, part)
			}
		}
		answer.Members = append(answer.Members, one)
	}
	return answer
}
