package jobs

import (
	"context"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
)

// The original of a restored partition has given offsets to records that the backup lacks. A consumer that
// stores such an offset outside Kafka would skip the new records below it. So the restore leaves a gap, as an
// unclean recovery does: new records begin partition.SkippedOffsets after the highest offset that is known.

// planOffsetGaps sets inventory.next for the partitions that continue their originals.
func (r *restore) planOffsetGaps(ctx context.Context) error {
	later := map[*inventory]int64{}
	err := r.eachOtherBackup(ctx, func(_ stored, other *references) {
		for _, v := range r.inventories {
			if ends := other.ends[v.topic.Name]; int(v.index) < len(ends) {
				later[v] = max(later[v], ends[v.index])
			}
		}
	})
	for _, v := range r.inventories {
		// A topic with another name has had no consumers, and the registry's ids have a gap of their own.
		if v.topic.Name != v.topic.source.Name || v.topic.Name == image.SchemasTopic {
			continue
		}
		known := max(v.offsets(nil).End, v.topic.was.Partition(v.index).End, later[v], v.leftOut)
		// Each cluster that was restored since has left a gap too, and may have been lost before its first backup.
		v.next = known + int64(1+r.ownersSince(v.topic))*partition.SkippedOffsets
		for _, id := range v.found.Later {
			v.next = max(v.next, int64(id.End)+partition.SkippedOffsets)
		}
	}
	return err
}
