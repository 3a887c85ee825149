package jobs

import (
	"math"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// This file keeps a restore from reusing the leader epochs that running clients remember.

const (
	// A backup does not know the epochs of later topics, nor those of a cluster that was restored from it
	// before. So the restore of a cluster assumes that they have reached assumedEpoch, which is some forty
	// copies of a copy, and epochsPerOwner more for each owner that the bucket has had.
	assumedEpoch   = 1 << 28
	epochsPerOwner = 1 << 24
)

// noteOldEpochs names the topics whose consumers may not learn from the leader epochs that records are gone.
func (r *restore) noteOldEpochs() {
	var copies []string // A partition knows only its last fork offset.
	for _, topic := range r.report.Topics {
		wasCopy := topic.was != nil && topic.was.FirstTerm > image.MinBaseTerm
		if !r.renames() && (wasCopy || r.ownersSince(topic) > 0) {
			copies = append(copies, topic.Name)
		}
	}
	r.noteNames(copies, "These topics were restored or copied before. Restart their consumers that have "+
		"read nothing since then, which may otherwise skip records: %s.")
}

// renames reports whether the topic gets another name.
func (r *restore) renames() bool {
	return !r.whole && r.opts.As != "" && r.opts.As != r.opts.Topics[0]
}

// ownersSince returns how many other clusters have taken the bucket over since the backup of a topic.
func (r *restore) ownersSince(topic *Topic) uint64 {
	if !r.whole {
		return 0
	}
	return uint64(max(0, int64(r.ownerNumber())-int64(topic.source.owner)-1))
}

// copyConfigs returns the configs that create a topic with leader epochs above those of its original. A topic
// that gets another name has no running consumers.
func (r *restore) copyConfigs(topic *Topic) map[string]*string {
	if r.renames() {
		return map[string]*string{}
	}
	var original kafkaconfig.Original
	if topic.was != nil {
		original.Epoch = topic.was.FirstTerm
	}
	if r.whole {
		// The owners since the backup may have restored it too, with epochs that began above assumedEpoch.
		original.Epoch += r.ownersSince(topic) * epochsPerOwner
		original.Epoch = max(original.Epoch, assumedEpoch+uint64(r.ownerNumber())*epochsPerOwner)
	}
	original.Epoch = min(original.Epoch, math.MaxInt32)
	return map[string]*string{kafkaconfig.CopyOf: new(original.String())}
}
