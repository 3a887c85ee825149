package fetcher

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/partition"
)

func TestALeaderOfAnOlderEpochIsDoubtedForAWhile(t *testing.T) {
	first := time.Unix(1000, 0)
	for epoch, isDoubted := range map[int32]bool{-1: false, 6: true, 7: false, 8: false} {
		p := cursor{Partition: Partition{SourceEpoch: epoch}, tail: tail{last: partition.Fingerprint{Epoch: 7}}}
		if p.mayAskDeposedLeader(first) != isDoubted ||
			p.mayAskDeposedLeader(first.Add(deposedLeaderTime-1)) != isDoubted ||
			p.mayAskDeposedLeader(first.Add(deposedLeaderTime)) {
			t.Errorf("epoch %d against 7: want doubts %v, and none after %v", epoch, isDoubted, deposedLeaderTime)
		}
	}
}
