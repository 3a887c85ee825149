package jobs

import (
	"context"
	"fmt"
	"math"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// This file keeps a restore from reusing the producer ids and leader epochs that running clients remember.

const (
	// producerMargin is how many producer ids the old cluster may have given out after its backup.
	producerMargin = 1 << 30

	// A backup does not know the epochs of later topics, nor those of a cluster that was restored from it
	// before. So the restore of a cluster assumes that they have reached assumedEpoch, which is some forty
	// copies of a copy, and epochsPerOwner more for each owner that the bucket has had.
	assumedEpoch   = 1 << 28
	epochsPerOwner = 1 << 24
)

// skipProducerIDs moves the serial number of producer ids beyond that of the old cluster, for nodes of an
// older version, which give out the number itself.
func (r *restore) skipProducerIDs(ctx context.Context) error {
	for !r.Env.Image().Reads(image.PolicyFormat) {
		lack := min(r.backup.NextProducerID, math.MaxInt64/2) + producerMargin - r.Env.Image().NextProducerID()
		if lack <= 0 {
			break
		}
		skip := controller.AllocateProducerIDs{Broker: r.Env.NodeID, Count: int32(min(lack, math.MaxInt32))}
		if err := r.submitWithRetry(ctx, skip); err != nil {
			return fmt.Errorf("skip the producer ids of the old cluster: %w", err)
		}
	}
	return nil
}

// noteOldEpochs warns if copyConfigs cannot raise the leader epochs.
func (r *restore) noteOldEpochs() {
	if !r.Env.Image().Reads(image.PolicyFormat) {
		r.note("A node runs an older version, so the leader epochs of the restored topics start over: restart " +
			"their consumers, which may otherwise skip or repeat records.")
	}
}

// copyConfigs returns the configs that create a topic with leader epochs above those of its original. A topic
// that gets another name has no running consumers.
func (r *restore) copyConfigs(topic *Topic) map[string]*string {
	renamed := !r.takesOver && r.opts.As != "" && r.opts.As != r.opts.Topics[0]
	if renamed || !r.Env.Image().Reads(image.PolicyFormat) {
		return map[string]*string{}
	}
	var original kafkaconfig.Original
	if topic.was != nil {
		original.Epoch = topic.was.FirstTerm
	}
	if r.takesOver {
		// The owners since the backup may have restored it too, with epochs that began above assumedEpoch.
		between := max(0, int64(r.ownership.Owner)-int64(topic.source.owner)-1)
		original.Epoch += uint64(between) * epochsPerOwner
		original.Epoch = max(original.Epoch, assumedEpoch+uint64(r.ownership.Owner)*epochsPerOwner)
	}
	original.Epoch = min(original.Epoch, math.MaxInt32)
	return map[string]*string{kafkaconfig.CopyOf: new(original.String())}
}
