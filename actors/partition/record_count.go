package partition

import (
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// maxGapProbes bounds the reads of CountRecords. The gaps beyond them count as records.
const maxGapProbes = 1024

// CountRecords returns the number of offsets in a log, without those that restores and unclean recoveries
// have skipped. Transaction markers and small holes may count as records. The errors are those of View.Read.
//
// Nothing lists the gaps, but each has at least SkippedOffsets offsets. So it is enough to read one batch at
// every such distance, and a log that ends below SkippedOffsets is not read at all.
func CountRecords(view *partitionlog.View) (int64, error) {
	count := view.End() - view.Start()
	if view.End() < SkippedOffsets {
		return int64(count), nil
	}
	at, counted := view.Start(), view.Start()
	for probes := 0; at < view.End() && probes < maxGapProbes; probes++ {
		found, err := view.ReadBatch(at)
		if err != nil {
			return 0, err
		}
		if !found.Header().IsFiller() {
			at += SkippedOffsets
			continue
		}
		at = max(at+1, found.NextOffset()) // The gap may go on in the next batch.
		count, counted = count-(at-max(found.BaseOffset(), counted)), at
	}
	return int64(count), nil
}
