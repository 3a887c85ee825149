package salvage

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/partitionlog/logsalvage"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// topicRestore brings the topics of a rebuilt image in line with the Raft groups and the folders on the disk.
// Records never go to a topic on a guess: a group that nothing names becomes a topic of its own.
type topicRestore struct {
	*metadataReplay
	snapshot *metadatapb.Snapshot
	// known has the partitions that the disk names, with their groups. The group is 0 if only a folder does.
	known map[partitionlog.Origin]wal.GroupID
	// unnamed are the groups that lost commands may have made, and that have no partition yet.
	unnamed map[wal.GroupID]bool
	highest wal.GroupID
	// folders has the shard of each partition that only a folder names.
	folders map[partitionlog.Origin]*plan
}

// originOf returns the partition that the checkpoint of a group names.
func originOf(g wal.InspectedGroup) (partitionlog.Origin, bool) {
	info := partition.DescribeCheckpoint(g.Checkpoint.Machine)
	return parseOrigin(info.Name, info.TopicID)
}

func parseOrigin(name string, id image.TopicID) (partitionlog.Origin, bool) {
	dash := strings.LastIndexByte(name, '-')
	index, err := strconv.ParseUint(name[dash+1:], 10, 20)
	o := partitionlog.Origin{Topic: name[:max(dash, 0)], TopicID: id, Partition: int32(index)}
	return o, err == nil && image.InvalidTopicName(o.Topic) == "" && !id.Reserved()
}

func (r *metadataReplay) restoreTopics() (err error) {
	t := topicRestore{
		metadataReplay: r, snapshot: r.image.Snapshot(),
		known: map[partitionlog.Origin]wal.GroupID{}, unnamed: map[wal.GroupID]bool{},
		folders: map[partitionlog.Origin]*plan{},
	}
	if err := t.survey(); err != nil {
		return err
	}
	t.snapshot.NextGroup = max(t.snapshot.NextGroup, uint64(t.highest)+1)
	t.skipGroups()
	t.renumber()
	t.addKnown()
	t.addUnnamed()
	t.keepTiered()
	t.skipGroups() // All of these topics may have had more partitions.
	if r.image, err = image.FromSnapshot(t.snapshot); err != nil {
		return err
	}
	for _, command := range r.rejected {
		r.image, _ = r.image.Apply(command)
	}
	return nil
}

// skipGroups notes a loss after all groups so far; see image.SkippedGroups.
func (t *topicRestore) skipGroups() {
	s := t.snapshot
	s.GroupSkips, s.Format = append(s.GroupSkips, s.NextGroup), max(s.Format, image.SalvageFormat)
	s.NextGroup += image.SkippedGroups
}

// survey fills known and unnamed.
func (t *topicRestore) survey() error {
	for _, p := range t.plans {
		for _, g := range p.node.Log.Groups {
			t.highest = max(t.highest, g.Group)
			if origin, named := originOf(g); named && p.holds(g.Group) {
				t.known[origin] = max(t.known[origin], g.Group)
			} else if g.Group >= t.sections[0] && p.holds(g.Group) {
				t.unnamed[g.Group] = true
			}
		}
	}
	for _, p := range t.plans {
		if err := t.surveyFolders(p); err != nil {
			return err
		}
	}
	return nil
}

// stateOf returns what the WAL of its shard has of a group.
func (t *topicRestore) stateOf(id wal.GroupID) wal.InspectedGroup { return t.places[id].groups[id] }

// shardOf returns the shard that has the folder of a partition, if any has one.
func (t *topicRestore) shardOf(origin partitionlog.Origin) *plan {
	if id := t.known[origin]; id != 0 {
		return t.places[id]
	}
	return cmp.Or(t.folders[origin], t.home())
}

func (t *topicRestore) traces(origin partitionlog.Origin) (compacted, tiered bool) {
	p := t.shardOf(origin)
	return logsalvage.Traces(p.view, p.dirOf(origin))
}

// isExact reports whether no shard can have lost all traces of a group.
func (t *topicRestore) isExact() bool {
	return !slices.ContainsFunc(t.plans, func(p *plan) bool { return !p.node.Log.Exact })
}

// surveyFolders adds the partitions of a shard that no checkpoint names.
func (t *topicRestore) surveyFolders(p *plan) error {
	names, err := p.view.List(path.Join(p.Dir, "topics"))
	if err != nil && !vfs.IsNotExist(err) {
		return err
	}
	matches, folders := map[partitionlog.Origin][]wal.GroupID{}, map[wal.GroupID]int{}
	for _, name := range names {
		dir := path.Join(p.Dir, "topics", name)
		id, _ := partitionlog.TopicIDOf(p.view, dir) // Without an id it is no partition.
		origin, named := parseOrigin(name, id)
		if !named || t.known[origin] != 0 {
			continue
		}
		t.known[origin], t.folders[origin] = 0, p
		for candidate := range t.unnamed {
			remnant, _ := partition.ReadRemnant(t.stateOf(candidate).Checkpoint.Machine, nil)
			if p.holds(candidate) && logsalvage.Describes(remnant.Log, p.view, dir) {
				matches[origin] = append(matches[origin], candidate)
				folders[candidate]++
			}
		}
	}
	for origin, candidates := range matches {
		if len(candidates) == 1 && folders[candidates[0]] == 1 {
			t.known[origin] = candidates[0]
			delete(t.unnamed, candidates[0])
		}
	}
	return nil
}

func originIn(topic *metadatapb.Topic, index int) partitionlog.Origin {
	return partitionlog.Origin{Topic: topic.Name, TopicID: image.TopicID(topic.Id), Partition: int32(index)}
}

// renumber corrects the groups of the partitions that were created after lost commands. One known partition
// shows the shift of its section. The last section ends with the highest group, and shifts never fall.
func (t *topicRestore) renumber() {
	each := func(fn func(partitionlog.Origin, *metadatapb.Partition, int)) {
		for _, topic := range t.snapshot.Topics {
			for i, p := range topic.Partitions {
				if section, _ := slices.BinarySearch(t.sections, wal.GroupID(p.Group)+1); section > 0 {
					fn(originIn(topic, i), p, section)
				}
			}
		}
	}
	shifts, last, lastSection := map[int]uint64{}, uint64(0), 0
	each(func(origin partitionlog.Origin, p *metadatapb.Partition, section int) {
		if last, lastSection = max(last, p.Group), max(lastSection, section); t.known[origin] != 0 {
			shifts[section] = uint64(t.known[origin]) - p.Group
		}
	})
	highest := uint64(t.highest)
	if _, shown := shifts[lastSection]; !shown && t.isExact() &&
		(highest == last || highest > last && lastSection == len(t.sections)) {
		shifts[lastSection] = highest - last
	}
	for section := lastSection; section > 1; section-- {
		if shift, shown := shifts[section]; shown && shift == 0 {
			shifts[section-1] = 0
		}
	}
	each(func(origin partitionlog.Origin, p *metadatapb.Partition, section int) {
		var inferred wal.GroupID
		if shift, shown := shifts[section]; shown {
			inferred = wal.GroupID(p.Group + shift)
		}
		p.Group = t.groupFor(origin, inferred)
	})
}

// groupFor returns the group of a partition: the known one, the inferred one or a new one. The log of a new
// group is rebuilt from the folder, and skips the offsets that any unnamed group has used.
func (t *topicRestore) groupFor(origin partitionlog.Origin, inferred wal.GroupID) uint64 {
	if id := t.known[origin]; id != 0 {
		return uint64(id)
	}
	if t.unnamed[inferred] {
		delete(t.unnamed, inferred)
		return uint64(inferred)
	}
	on := t.shardOf(origin)
	g := wal.InspectedGroup{Uncertain: true, LostBytes: on.node.Log.LostBytes}
	for id := range t.unnamed {
		g.Hard.Term = max(g.Hard.Term, t.stateOf(id).Hard.Term)
		for _, b := range t.batchesOf(id) {
			g.LostBytes += int64(len(b))
		}
	}
	g.Group = wal.GroupID(t.snapshot.NextGroup)
	on.groups[g.Group], t.places[g.Group] = g, on
	t.snapshot.NextGroup++
	return uint64(g.Group)
}

func (t *topicRestore) batchesOf(id wal.GroupID) []batch.Batch {
	entries, _ := group.Proposals(t.stateOf(id).State, math.MaxUint64)
	return partition.Batches(entries)
}

// addKnown adds the topics and partitions that only the disk knows. Partitions that were created together
// have consecutive groups.
func (t *topicRestore) addKnown() {
	origins := slices.SortedFunc(maps.Keys(t.known), func(a, b partitionlog.Origin) int {
		return cmp.Or(cmp.Compare(t.known[a]-1, t.known[b]-1), cmp.Compare(nameOf(a), nameOf(b))) // 0 is last.
	})
	for _, origin := range origins {
		id := t.known[origin]
		if t.deleted[origin.TopicID] || id != 0 && id < t.sections[0] {
			continue
		}
		topic := t.topicFor(origin, id)
		if topic == nil {
			continue
		}
		count := origin.Partition + 1
		if t.image.TopicByID(origin.TopicID) == nil {
			count = max(count, t.InternalPartitions[origin.Topic])
			t.restoreConfigs(topic, origin)
		}
		for i := len(topic.Partitions); i < int(count); i++ {
			var inferred wal.GroupID
			if id != 0 {
				inferred = id + wal.GroupID(i) - wal.GroupID(origin.Partition)
			}
			t.addPartition(topic, inferred)
		}
	}
}

func (t *topicRestore) addPartition(topic *metadatapb.Topic, inferred wal.GroupID) {
	topic.Partitions = append(topic.Partitions, &metadatapb.Partition{
		Group: t.groupFor(originIn(topic, len(topic.Partitions)), inferred), Replicas: []uint64{uint64(t.self())},
	})
}

// topicFor finds or adds the topic of a partition. Of two topics with one name, that with the later group
// stays. The result is nil for the other one, and for a copy of a folder under another name.
func (t *topicRestore) topicFor(origin partitionlog.Origin, id wal.GroupID) *metadatapb.Topic {
	unified := func(name string) string { return strings.ReplaceAll(name, ".", "_") }
	for i, topic := range t.snapshot.Topics {
		sameID := image.TopicID(topic.Id) == origin.TopicID
		if sameID && topic.Name == origin.Topic {
			return topic
		} else if !sameID && unified(topic.Name) != unified(origin.Topic) {
			continue
		} else if sameID || uint64(id) < topic.Partitions[0].Group {
			return nil
		}
		t.snapshot.Topics = slices.Delete(t.snapshot.Topics, i, i+1)
		break
	}
	topic := &metadatapb.Topic{Name: origin.Topic, Id: origin.TopicID[:], Configs: []*metadatapb.Config{
		{Name: kafkaconfig.RetentionMillis, Value: "-1"}, {Name: kafkaconfig.RetentionBytes, Value: "-1"},
	}}
	t.snapshot.Topics = append(t.snapshot.Topics, topic)
	t.note("topic %s is restored from its records, with unlimited retention; check its settings and its number "+
		"of partitions", topic.Name)
	return topic
}

// restoreConfigs sets what the files show.
func (t *topicRestore) restoreConfigs(topic *metadatapb.Topic, origin partitionlog.Origin) {
	compacted, _ := t.traces(origin)
	if system := systemtopics.Lookup(topic.Name); system != nil && system.Policy == kafkaconfig.PolicyCompact {
		topic.Configs = append(topic.Configs,
			&metadatapb.Config{Name: kafkaconfig.CleanupPolicy, Value: kafkaconfig.PolicyCompact})
	} else if compacted {
		t.note("topic %s has been compacted; set its cleanup.policy again", topic.Name)
	}
}

// keepTiered makes up for a lost remote.storage.enable, without which a topic gives up its remote segments.
func (t *topicRestore) keepTiered() {
	isSwitch := func(c *metadatapb.Config) bool { return c.Name == kafkaconfig.RemoteStorage }
	for _, topic := range t.snapshot.Topics {
		for i := range topic.Partitions {
			_, tiered := t.traces(originIn(topic, i))
			if tiered && !slices.ContainsFunc(topic.Configs, isSwitch) {
				topic.Configs = append(topic.Configs, &metadatapb.Config{Name: kafkaconfig.RemoteStorage, Value: "true"})
				t.note("topic %s has used the bucket, and gets %s=true", topic.Name, kafkaconfig.RemoteStorage)
			}
		}
	}
}

// addUnnamed makes a topic of each remaining group that has batches in its entries.
func (t *topicRestore) addUnnamed() {
	for _, id := range slices.Sorted(maps.Keys(t.unnamed)) {
		if len(t.batchesOf(id)) == 0 {
			continue
		}
		origin := partitionlog.Origin{Topic: fmt.Sprintf("salvaged-%d", id)}
		origin.TopicID = [16]byte(binary.BigEndian.AppendUint64([]byte("salvaged"), uint64(id)))
		if topic := t.topicFor(origin, 0); topic != nil {
			t.addPartition(topic, id)
			t.note("topic %s has the records of a partition whose name is lost", origin.Topic)
		}
	}
}
