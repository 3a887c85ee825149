package jobs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/internal/spelling"
	"github.com/chronik-go/chronik/storage/archive"
)

// maxNamed bounds the names in one sentence.
const maxNamed = 10

// cutMark ends a topic name that was truncated for its folder. cutEnding replaces it in the restored name.
const cutMark, cutEnding = "~", "-restored"

// planner decides which topics come back, and how. It is pure.
type planner struct {
	backup  *manifest.Manifest // empty or nil if there is none
	object  string             // of the backup, or None
	older   bool               // it was chosen although there are newer ones
	owner   uint32             // of the bucket when the backup was written; 0 if there is none
	folders []folder
	image   *image.Image // of this cluster
	nodes   int
	layers  kafkaconfig.Layers // of this cluster, with the defaults of the backup

	about map[string][]string // topic names, keyed by the note that applies to them
}

// topics returns the topics by name, and notes about them.
func (p *planner) topics() (topics []*Topic, notes []string) {
	folders, deleted := map[manifest.TopicID]folder{}, map[manifest.TopicID]bool{}
	for _, one := range p.folders {
		folders[one.ID] = one
	}
	for _, id := range p.backup.Deleted {
		deleted[id] = true
	}
	for i := range p.backup.Topics {
		was := &p.backup.Topics[i]
		topics = append(topics, p.known(was, folders[was.ID].Partitions))
		delete(folders, was.ID)
	}
	for _, one := range p.folders {
		if _, unknown := folders[one.ID]; !unknown || deleted[one.ID] || one.Partitions == 0 {
			continue
		}
		if one.owner < p.owner { // it is older than the cluster that wrote the backup, and was no part of it
			continue
		}
		if topic := p.late(one); topic != nil {
			topics = append(topics, topic)
		}
	}
	topics = p.distinct(topics)
	for _, one := range topics {
		p.finish(one)
	}
	return topics, p.notes()
}

// notes returns the planner's notes for the report, each with the topics that it applies to.
func (p *planner) notes() (notes []string) {
	for _, sentence := range slices.Sorted(maps.Keys(p.about)) {
		notes = append(notes, sentence+": "+named(p.about[sentence])+".")
	}
	return notes
}

func (p *planner) addNote(topic, sentence string) {
	if p.about == nil {
		p.about = map[string][]string{}
	}
	p.about[sentence] = append(p.about[sentence], topic)
}

// known plans a topic of the backup. inBucket is its number of partitions in tiered storage.
func (p *planner) known(was *manifest.Topic, inBucket int32) *Topic {
	topic := &Topic{
		Name: was.Name, ID: was.ID, Copies: was.Copies, Tiered: was.Tiered, InBackup: true, was: was,
		Covered: was.Covered, excluded: isExcluded(p.backup, was),
		source:     folder{TopicFolder: archive.TopicFolder{Name: was.Name, ID: was.ID}, owner: p.owner},
		Partitions: make([]Partition, max(len(was.Partitions), int(inBucket))), configs: manifest.Configs{},
	}
	for name, value := range was.Configs {
		switch definition := kafkaconfig.Topic.Lookup(name); {
		case name == kafkaconfig.LeaderThrottled || name == kafkaconfig.FollowerThrottled: // they name old nodes
		case definition == nil || definition.Check(value) != "":
			p.addNote(was.Name, fmt.Sprintf("This version does not take %s=%s, so these topics lose it", name, value))
		default:
			topic.configs[name] = value
		}
	}
	for _, name := range retentionConfigs {
		if value, had := was.Inherited[name]; had && value != p.layers.TopicValue(name) {
			topic.configs[name] = value
			p.addNote(was.Name,
				fmt.Sprintf("The old cluster had another default, so these topics get %s=%s", name, value))
		}
	}
	if !was.Tiered && !was.FormerlyTiered && inBucket > 0 {
		topic.Tiered = true
		p.keepAll(topic)
		p.addNote(was.Name, "These topics have records in the bucket although the backup does not say that "+
			"they are tiered; they get tiered storage and unlimited retention")
	}
	return topic
}

// late plans a topic that was created after the backup. It returns nil if the topic cannot be restored.
func (p *planner) late(folder folder) *Topic {
	name := folder.Name
	if cut, is := strings.CutSuffix(name, cutMark); is {
		name = cut + cutEnding // it has the same folder
		p.addNote(name, "The bucket has only the beginning of these long names")
	}
	if image.IsInternal(name) || image.InvalidTopicName(name) != "" || image.TopicID(folder.ID).Reserved() {
		p.addNote(name, "These folders are not those of topics of users, and are left out")
		return nil
	}
	topic := &Topic{
		Name: name, ID: folder.ID, Tiered: true, Partitions: make([]Partition, folder.Partitions),
		Copies:  min(int(p.layers.BrokerInt(kafkaconfig.DefaultReplicationFactor)), p.nodes),
		configs: manifest.Configs{}, source: folder,
	}
	p.keepAll(topic)
	return topic
}

// keepAll gives unlimited retention to a topic whose original retention is unknown.
func (p *planner) keepAll(topic *Topic) {
	topic.configs[kafkaconfig.RetentionMillis], topic.configs[kafkaconfig.RetentionBytes] = "-1", "-1"
	topic.configs[kafkaconfig.CleanupPolicy] = kafkaconfig.PolicyDelete
	delete(topic.configs, kafkaconfig.RemoteCopyDisable)
}

// distinct chooses among topics that had the same name, one after the other. The one that was made after the
// backup is the newer one and wins, unless an older backup was asked for: that is how to get back a deleted
// topic. Among several later ones the newest wins.
func (p *planner) distinct(topics []*Topic) []*Topic {
	rank := func(t *Topic) int {
		switch {
		case p.image.TopicByID(image.TopicID(t.ID)) != nil: // an interrupted restore has chosen it
			return 0
		case t.InBackup == p.older:
			return 1
		}
		return 2
	}
	slices.SortStableFunc(topics, func(a, b *Topic) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), b.source.compareAge(a.source))
	})
	taken := map[string]bool{}
	topics = slices.DeleteFunc(topics, func(one *Topic) bool {
		key := strings.ReplaceAll(one.Name, ".", "_") // such names collide
		lost := taken[key]
		if taken[key] = true; lost {
			p.addNote(one.Name+" with the id "+image.TopicID(one.ID).String(), "These topics are left out, and their "+
				"records stay in the bucket, because another topic has had the name before or since")
		}
		return lost
	})
	slices.SortFunc(topics, func(a, b *Topic) int { return strings.Compare(a.Name, b.Name) })
	return topics
}

// finish fits a topic to this cluster. Its min.insync.replicas stays: a partition never asks for more
// replicas than it has, and so the old value holds again when it gets more.
func (p *planner) finish(topic *Topic) {
	if topic.Copies > p.nodes {
		topic.Copies = p.nodes
		p.addNote(topic.Name,
			fmt.Sprintf("These topics had more replicas than this cluster has nodes, and get %d", p.nodes))
	}
	switch {
	case !topic.InBackup:
		p.addNote(topic.Name, "These topics are not in the backup, so their configs are unknown; they get "+
			"unlimited retention")
	case len(topic.Partitions) > len(topic.was.Partitions):
		p.addNote(topic.Name, "These topics have got more partitions since the backup")
	}
	if topic.Tiered {
		topic.configs[kafkaconfig.RemoteStorage], topic.configs[kafkaconfig.RemoteRestored] = "true", p.object
	}
	if p.backup != nil && p.backup.Cut {
		for index := range int32(len(topic.Partitions)) {
			topic.cuts = append(topic.cuts, topic.was.CutOf(index))
		}
	}
	if p.backup != nil && (topic.Covered || topic.Tiered) {
		topic.inconsistent = p.backup.Inconsistent
	}
	topic.configs[kafkaconfig.RestorePending] = pendingRestore{backup: p.object, topic: topic.ID}.String()
	if !topic.Covered && !topic.Tiered {
		p.addNote(topic.Name, "These topics were neither tiered nor covered by the backup, and come back empty")
	}
}

// named lists names in a sentence.
func named(names []string) string { return spelling.List(names, ", ", maxNamed) }
