package broker

import (
	"cmp"
	"math"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	kafka "github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/mover"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/wal"
)

// clusterView is what the children of a node have published about its cluster. Its methods only read
// published values, so any goroutine may call them, and they work while a child restarts.
type clusterView struct {
	self    int32
	current *metadata.Current
	table   *partition.Table
	leaders *partition.Leaders
	lost    *raftactor.OfflineReplicas
	policy  *policy.View // nil until the data directory is open
}

func newClusterView(self int32) clusterView {
	return clusterView{
		self: self, current: metadata.NewCurrent(), table: partition.NewTable(), leaders: partition.NewLeaders(),
		lost: new(raftactor.OfflineReplicas),
	}
}

// isOn reports whether the cluster has a feature that uses a system topic.
func (v *clusterView) isOn(feature systemtopics.Feature) bool { return v.policy.State().IsOn(feature) }

// leaderOf returns which node leads a partition, as a coordinator.Leader.
func (v *clusterView) leaderOf(topic string, index int32) (node int32, found, exists bool) {
	known := v.current.Image().Topic(topic)
	node, exists = v.leaderIn(known, index)
	return node, known != nil, exists
}

// leaderOfID is like leaderOf, but takes a topic id. It is a groupactor.Leader.
func (v *clusterView) leaderOfID(topic [16]byte, index int32) (node int32, exists bool) {
	return v.leaderIn(v.current.Image().TopicByID(topic), index)
}

func (v *clusterView) leaderIn(topic *image.Topic, index int32) (node int32, exists bool) {
	p, exists := topic.Partition(index)
	if !exists {
		return partition.NoLeader, false
	}
	replica := v.table.LookupID(topic.ID, index)
	return v.leaders.Newest(p.Group, replica, v.self).Node, true
}

// allInSync reports whether this node is in the ISR of all its partitions.
func (v *clusterView) allInSync() bool {
	for topic := range v.current.Image().Topics() {
		for _, p := range topic.Partitions {
			if _, here := p.ReplicaOn(v.self); here && !slices.Contains(v.leaders.Of(p.Group).InSync, v.self) {
				return false
			}
		}
	}
	return true
}

// skipEntry is the group.Skip of all groups.
func (v *clusterView) skipEntry(id wal.GroupID, machine []byte, entries []applier.Entry, term uint64) []byte {
	if id == image.MetadataGroup {
		return metadata.SkipEntry(v.current.Image(), entries, group.MaxSalvages(term))
	}
	return partition.SkipEntry(machine, entries, term)
}

// moveSettings returns the dynamic configs and the settings about the disks of this node.
func (v *clusterView) moveSettings() mover.Settings {
	configs := kafka.LayersOf(v.current.Image(), v.self, nil, nil)
	settings := mover.Settings{
		Cordoned: kafka.SplitLogDirs(configs.BrokerValue(kafka.CordonedLogDirs)),
		Drained:  kafka.SplitLogDirs(configs.BrokerValue(kafka.DrainedLogDirs)),

		Automatic:   cmp.Or(v.configuredMoves(), v.current.Image().AutomaticMoves()) == image.MovesOn,
		DiskPercent: int(v.policy.Config().Reconciler.DiskPercent),
	}
	if rate := configs.BrokerInt(kafka.LogDirMoveRate); rate < math.MaxInt64 {
		settings.Rate = max(rate, 1)
	}
	return settings
}

// configuredMoves returns the setting reconciler.automatic_moves, which overrides the switch in the image.
func (v *clusterView) configuredMoves() image.AutomaticMoves {
	if on, set := v.policy.Config().Reconciler.Automatic(); on {
		return image.MovesOn
	} else if set {
		return image.MovesOff
	}
	return image.MovesUndecided
}

// awaitsPromotion reports whether this node has yet to become a voter of the metadata quorum.
func (v *clusterView) awaitsPromotion() bool {
	return slices.Contains(v.current.PendingVoters(), v.self)
}

func (v *clusterView) changeOf(topic string, index int32, l *partition.Leadership) LeaderChanged {
	here := l.Node == v.self && l.Ready
	return LeaderChanged{Topic: topic, Partition: index, Leader: l.Node, Epoch: int32(l.Epoch), Here: here}
}
