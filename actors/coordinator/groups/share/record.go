package share

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/assignor"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// record is the metadata of a member as the log keeps it.
func (m *member) record() *records.ShareMember {
	return &records.ShareMember{
		RackID: records.Maybe(m.rack), ClientID: m.client.ID, ClientHost: m.client.Host, Names: m.names,
	}
}

// current is the current assignment of a member as the log keeps it.
func (m *member) current() *records.Current {
	return &records.Current{Epoch: m.epoch, Previous: m.previous, Assigned: m.assigned}
}

// Restore returns the group from the newest values of its keys. Its members have a whole session from now on
// to send a heartbeat.
func Restore(id string, values map[records.EpochGroupKey][]byte, settings *Settings, now time.Time,
) (*Group, error) {
	g := New(id, settings)
	metadata, current := map[string]records.ShareMember{}, map[string]records.Current{}
	for key, value := range values {
		var err error
		switch key.Kind {
		case records.ShareMemberKind:
			metadata[key.Name], err = records.ReadShareMember(value)
		case records.ShareCurrentKind:
			current[key.Name], err = records.ReadShareCurrent(value)
		case records.ShareEpochKind:
			g.epoch, g.hash, err = records.ReadShareEpoch(value)
		case records.ShareTargetEpochKind:
			g.targetEpoch, err = records.ReadEpoch(value)
		case records.ShareTargetKind:
			g.target[key.Name], err = records.ReadTarget(value)
		case records.ShareStateKind:
			g.shareState, err = records.ReadShareState(value)
		}
		if err != nil {
			return New(id, settings), fmt.Errorf("record %d of group %q: %w", key.Kind, id, err)
		}
	}
	for name, m := range metadata {
		has := current[name]
		g.members[name] = &member{
			id: name, client: client{ID: m.ClientID, Host: m.ClientHost}, names: m.Names,
			epoch: has.Epoch, previous: has.Previous, assigned: has.Assigned, rack: records.OrEmpty(m.RackID),
		}
		g.renewSession(now, name)
	}
	g.stateOps.loadedEpoch = g.epoch
	return g, nil
}

// Remove writes the tombstones that delete an empty group.
func (g *Group) Remove() {
	g.saveUndo()
	for _, kind := range []records.Kind{
		records.ShareTargetEpochKind, records.ShareStateKind, records.ShareEpochKind,
	} {
		g.Write(kind, "", nil)
	}
	g.dead = true
}

// Describe returns the group as ShareGroupDescribe shows it.
func (g *Group) Describe(topics Topics) kmsg.ShareGroupDescribeResponseGroup {
	answer := kmsg.NewShareGroupDescribeResponseGroup()
	answer.GroupID, answer.GroupState, answer.Assignor = g.id, g.StateName(), assignor.SimpleName
	answer.GroupEpoch, answer.AssignmentEpoch = g.epoch, g.targetEpoch
	for _, id := range slices.Sorted(maps.Keys(g.members)) {
		m := g.members[id]
		one := kmsg.NewShareGroupDescribeResponseGroupMember()
		one.MemberID, one.RackID, one.MemberEpoch = id, records.Maybe(m.rack), m.epoch
		one.ClientID, one.ClientHost, one.SubscribedTopicNames = m.client.ID, m.client.Host, m.names
		for _, topic := range m.assigned.Topics() {
			if known, exists := topics.TopicByID(topic); exists {
				part := kmsg.NewShareGroupDescribeResponseGroupMemberAssignmentTopicPartition()
				part.TopicID, part.Topic, part.Partitions = topic, known.Name, m.assigned[topic]
				one.Assignment.TopicPartitions = append(one.Assignment.TopicPartitions, part)
			}
		}
		answer.Members = append(answer.Members, one)
	}
	return answer
}
