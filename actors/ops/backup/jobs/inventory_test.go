package jobs

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

func TestRetentionExplainsAGapBehindTheUploadsThatFollowedTheCut(t *testing.T) {
	was := manifest.Partition{End: 10, Uploads: &manifest.Uploads{Ranges: []Range{{End: 20}}}}
	v := &inventory{was: was, lastKept: new(keptOffsets(was))}
	v.found.Segments = []partitionlog.RemoteSegment{{RemoteID: partitionlog.RemoteID{Base: 10, End: 20}}}
	if !v.followsKeptSegments(Range{Start: 20, End: 30}) {
		t.Error("the gap counts as a loss")
	}
}

func TestATailInsistsOnItsSegmentsOnlyIfAllNodesKeepThem(t *testing.T) {
	was := manifest.Partition{End: 10, Uploads: &manifest.Uploads{Ranges: []Range{{End: 10}}}}
	for _, kept := range []bool{false, true} {
		v := &inventory{was: was, topic: &Topic{was: &manifest.Topic{CoveredAsTail: true, SegmentsKept: kept}}}
		if got := v.mayHaveExpired(Range{End: 10}, time.Time{}); got == kept {
			t.Errorf("with SegmentsKept=%t, got that the segment may have expired: %t", kept, got)
		}
	}
}
