package jobs

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
)

// covers reports whether backups are to have the records of a topic. They have those of a tiered topic by
// keeping its segments (kept_segments.go) and adding the rest. Such a topic is covered by default, since
// otherwise it would come back without its part of the latest transactions.
func (n *Node) covers(i *image.Image, topic *image.Topic) bool {
	if included, set := kafkaconfig.BackupChoice(topic.Configs); set {
		return included
	}
	if n.Topics() != "compacted" {
		return n.Topics() == "all"
	}
	return n.isCompacted(i, topic) || kafkaconfig.Uploads(topic.Configs)
}

// coversAsTail reports whether a topic is covered only because it is tiered.
func (n *Node) coversAsTail(i *image.Image, topic *image.Topic) bool {
	_, chosen := kafkaconfig.BackupChoice(topic.Configs)
	return n.covers(i, topic) && !chosen && n.Topics() != "all" && !n.isCompacted(i, topic)
}

// TopicCoverage says how recent the records of a topic in the bucket are.
type TopicCoverage struct {
	Name         string           `json:"name"`
	ID           manifest.TopicID `json:"id"`
	InBackup     bool             `json:"records_in_backup"` // else only tiered storage has records
	NewestRecord time.Time        `json:"newest_record,omitzero"`
}

// coverageOf returns the topics whose new records get into the bucket, and the names of the others.
func coverageOf(m *manifest.Manifest) (covered []TopicCoverage, uncovered []string) {
	covered, uncovered = []TopicCoverage{}, []string{}
	for i := range m.Topics {
		if t := &m.Topics[i]; t.Covered || kafkaconfig.Uploads(t.Configs) {
			covered = append(covered, TopicCoverage{t.Name, t.ID, t.Covered, t.NewestRecord()})
		} else {
			uncovered = append(uncovered, t.Name)
		}
	}
	return covered, uncovered
}

// Uncovered returns the names of the topics of a cluster whose records neither a backup, which may be nil,
// nor tiered storage has, and of those whose uploaded records only tiered storage keeps.
func Uncovered(i *image.Image, newest *Written) (names, tieredOnly []string) {
	saved, names := map[manifest.TopicID]bool{}, []string{}
	if newest != nil {
		for _, one := range newest.Coverage {
			saved[one.ID] = one.InBackup
		}
	}
	for topic := range i.Topics() {
		switch {
		case saved[manifest.TopicID(topic.ID)] || topic.Internal() || isPending(topic):
		case kafkaconfig.Uploads(topic.Configs):
			tieredOnly = append(tieredOnly, topic.Name)
		default:
			names = append(names, topic.Name)
		}
	}
	slices.Sort(names)
	slices.Sort(tieredOnly)
	return names, tieredOnly
}
