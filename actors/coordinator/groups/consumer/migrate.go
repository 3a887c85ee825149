package consumer

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// Upgrade returns the group that replaces a classic one, with its records. Members keep their partitions, and
// the generation becomes the epoch. Cooperative members may have more than their assignment: they revoke the
// rest, and rejoin after that. Until then they still own it.
//
// The topics are not looked up, so that the request that causes the upgrade begins the next epoch, whichever
// member sends it. A rebalance may have been running, and then partitions that were about to move must have
// no owner.
func Upgrade(id string, from classic.Exported, settings *Settings, now time.Time, topics Topics,
) (*Group, error) {
	g := New(id, settings)
	g.GroupEpoch, g.TargetEpoch = from.Generation, from.Generation
	reports := make([]ownedReport, 0, len(from.Members))
	for i := range from.Members {
		m, has, err := upgraded(&from.Members[i], from.Generation, topics)
		if err != nil {
			return nil, fmt.Errorf("member %q: %w", from.Members[i].ID, err)
		}
		g.Put(m)
		g.RenewSession(now, m, g.settings.Session)
		reports = append(reports, has)
	}
	g.keepOwned(reports)
	for _, m := range g.Members.All() {
		g.Target.Set(m.ID, m.Assigned)
	}
	ids := g.MemberIDs()
	for _, name := range ids {
		g.Write(records.MemberKind, name, g.Members.Get(name).record())
	}
	g.Write(records.EpochKind, "", records.EpochValue(g.GroupEpoch))
	for _, name := range ids {
		g.Write(records.TargetKind, name, records.TargetValue(g.Target.Get(name)))
	}
	g.Write(records.TargetEpochKind, "", records.EpochValue(g.TargetEpoch))
	for _, name := range ids {
		g.Write(records.CurrentKind, name, g.Members.Get(name).current())
	}
	return g, nil
}

// ownedReport is the set of partitions that a classic member reported as owned when it last joined.
type ownedReport struct {
	member     string
	generation int32 // generation in which the member got these partitions
	owned      records.Partitions
}

// keepOwned assigns to each member the partitions that it reports as owned and that are assigned to nobody.
// If two members report the same partition, the later generation wins, because the other member has missed a
// rebalance.
func (g *Group) keepOwned(reports []ownedReport) {
	slices.SortStableFunc(reports, func(a, b ownedReport) int { return cmp.Compare(b.generation, a.generation) })
	for _, one := range reports {
		m := g.Members.Get(one.member)
		more := one.owned.Minus(m.Assigned).Keep(func(topic records.TopicID, index int32) bool {
			return g.free(topic, index, m.ID)
		})
		if len(more) > 0 {
			g.Put(m.withAssignment(m.Epoch, m.State, m.Assigned.Plus(more), nil))
		}
	}
}

func upgraded(from *classic.ExportedMember, generation int32, topics Topics) (*member, ownedReport, error) {
	subscription, err := subscriptionOf(from.Subscription)
	if err != nil {
		return nil, ownedReport{}, err
	}
	assigned, err := decodeAssignment(from.Assignment, topics)
	if err != nil {
		return nil, ownedReport{}, err
	}
	has := ownedReport{from.ID, subscription.Generation, ownedByName(subscription.OwnedPartitions, topics)}
	m := &member{
		names: ordered(subscription.Topics),
		Member: membership.Member[records.Partitions]{
			ID: from.ID, Instance: records.OrEmpty(from.Instance), Rack: records.OrEmpty(subscription.Rack),
			ClientID: from.Client.ID, ClientHost: from.Client.Host, Rebalance: from.Rebalance,
			Epoch: generation, Previous: generation, Assigned: assigned,
			Classic: &records.ClassicMember{
				SessionMillis: int32(from.Session.Milliseconds()), Protocols: protocolsOf(from.Protocols),
			},
		},
	}
	m.since = sinceOf(m, assigned, generation)
	return m, has, nil
}

// canDowngrade reports whether the group should become a classic group of size members once the member
// leaving, which may be nil, is gone.
func (g *Group) canDowngrade(leaving *member, size int) bool {
	left := g.Size()
	if leaving != nil {
		if leaving.Classic != nil {
			return false
		}
		left--
	}
	return g.classicMembers == left && g.settings.Migration.Downgrade && size <= g.settings.ClassicMaxSize
}

// downgrade ends the group and prepares the classic group that replaces it, without the leaving member.
// Members keep their partitions, including those that they have yet to revoke: a classic member starts on its
// assignment at once, whoever else has it. A rebalance follows, unless a static member was merely replaced by
// a joining one and every partition has an owner.
func (g *Group) downgrade(leaving *member, rebalance bool, topics Topics) {
	follows := &classic.Exported{Generation: g.GroupEpoch, Rebalance: rebalance || !g.covered()}
	follows.Uneven = !follows.Rebalance && g.State() != Stable
	for _, id := range g.MemberIDs() {
		if m := g.Members.Get(id); m != leaving {
			follows.Members = append(follows.Members, g.exported(m, topics))
		}
	}
	g.tombstones()
	g.downgraded = follows
}

// covered reports whether every partition of the target assignment has an owner.
func (g *Group) covered() bool {
	for id := range g.Members.All() {
		for topic, list := range g.Target.Get(id) {
			for _, index := range list {
				if _, owned := g.owners.Lookup(topicPartition{topic, index}); !owned {
					return false
				}
			}
		}
	}
	return true
}

func (g *Group) exported(m *member, topics Topics) classic.ExportedMember {
	one := classic.ExportedMember{
		ID: m.ID, Instance: records.Maybe(m.Instance), Rebalance: m.Rebalance,
		Client:     client{ID: m.ClientID, Host: m.ClientHost},
		Session:    time.Duration(m.Classic.SessionMillis) * time.Millisecond,
		Assignment: encodeAssignment(m.Assigned.Plus(m.Revoking), m.Classic.Protocols[0].Metadata, topics),
	}
	for _, p := range m.Classic.Protocols {
		offer := kmsg.NewJoinGroupRequestProtocol()
		offer.Name, offer.Metadata = p.Name, p.Metadata
		one.Protocols = append(one.Protocols, offer)
	}
	return one
}

// lastAssignment is the newest version of assignments in the classic protocol.
const lastAssignment = 3

// encodeAssignment writes an assignment as classic members read it, in the version of their subscription.
func encodeAssignment(p records.Partitions, metadata []byte, topics Topics) []byte {
	assignment := kmsg.NewConsumerMemberAssignment()
	if subscription, err := subscriptionOf(metadata); err == nil {
		assignment.Version = min(max(subscription.Version, 0), lastAssignment)
	}
	for _, id := range p.Topics() {
		topic, exists := topics.TopicByID(id)
		if !exists {
			continue
		}
		one := kmsg.NewConsumerMemberAssignmentTopic()
		one.Topic, one.Partitions = topic.Name, p[id]
		assignment.Topics = append(assignment.Topics, one)
	}
	return assignment.AppendTo(nil)
}

// decodeAssignment reads an assignment. Additional data of a custom assignor would be lost, so it is refused.
func decodeAssignment(data []byte, topics Topics) (records.Partitions, error) {
	if len(data) == 0 {
		return records.Partitions{}, nil
	}
	assignment := kmsg.NewConsumerMemberAssignment()
	if err := assignment.ReadFrom(data); err != nil {
		return nil, err
	}
	if len(assignment.UserData) > 0 {
		return nil, fmt.Errorf("its assignment has data of a custom assignor")
	}
	lists := map[records.TopicID][]int32{}
	for i := range assignment.Topics {
		if topic, exists := topics.Topic(assignment.Topics[i].Topic); exists {
			lists[topic.ID] = append(lists[topic.ID], assignment.Topics[i].Partitions...)
		}
	}
	return records.PartitionsOf(lists), nil
}
