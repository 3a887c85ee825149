package partition

import (
	"errors"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/applier"
)

// copied returns the request that appends a batch of the source after follow.
func copied(b batch.Batch, at protocol.Offset, session uint64) AppendCopied {
	b.Stamp(at, 9)
	b.SetPlace(at)
	return AppendCopied{Batch: b, During: image.Following, Session: session}
}

func (b *bench) failOver() {
	b.t.Helper()
	for target := (image.Copy{Phase: image.Promoted, Since: 5}); !b.replica.CopyState().Reached(&target); {
		b.do(ApproachCopy{Target: target})
	}
}

func TestALateFetcherDeletesNothingAfterAFailover(t *testing.T) {
	b := newBench(t)
	b.follow()
	session := b.do(Follow{}).(Followed).Session
	b.do(DeleteRecords{Offset: 1, Session: session})
	b.failOver()
	b.do(Append{Batch: records(3, nil)})
	if err := b.propose(DeleteRecords{Offset: 4, Session: session}).Err; !errors.Is(err, ErrSessionEnded) {
		t.Errorf("got %v, want the records of this cluster's producers kept", err)
	}
}

func TestATransactionThatTheSourceHasEndedFencesNobodyHere(t *testing.T) {
	b := newBench(t)
	b.follow()
	b.do(copied(transactional(7, 3, 0), 2, b.do(Follow{}).(Followed).Session))
	b.preparer = b.machine.Lead(6)
	b.do(copied(MarkerOf(ending(7, 3, 0, 0, true)), 3, b.do(Follow{}).(Followed).Session))
	b.failOver()
	b.do(Append{Batch: transactional(7, 0, 0), Verification: b.verified(7, 0, 0)})
}

func TestASalvageKeepsTheLastBatchOfACopyAndStopsItAfterALoss(t *testing.T) {
	b := newBench(t)
	b.follow()
	flush, err := b.machine.Capture()
	if err != nil {
		t.Fatal(err)
	}
	checkpoint, err := flush()
	if err != nil {
		t.Fatal(err)
	}
	later := b.propose(copied(records(3, nil), 2, b.do(Follow{}).(Followed).Session))
	remnant, err := ReadRemnant(checkpoint, []applier.Entry{{}, {Data: later.Data}})
	if want := b.do(Follow{}).(Followed).State.Last; err != nil || remnant.copy.Last != want {
		t.Errorf("got the last batch %+v, %v, want %+v", remnant.copy.Last, err, want)
	}
	remnant.NoteLoss()
	if _, salvaged, err := decodeState(remnant.Checkpoint(remnant.Log)); salvaged.copy.Phase != image.Failed {
		t.Errorf("got %+v, %v after a loss, want the copy stopped", salvaged.copy, err)
	}
}

// A partition that is offline from its truncation until a failover never sees its topic follow.
func TestASealedPartitionForksAlthoughItHasMissedTheTimeOfFollowing(t *testing.T) {
	for _, test := range []struct {
		name               string
		target             image.Copy
		isTruncated, forks bool
	}{
		{"failover", image.Copy{Phase: image.Promoted, Cluster: "other"}, false, true},
		{"failover after a truncation", image.Copy{Phase: image.Promoted, Cluster: "other"}, true, true},
		{"removal after a truncation", image.Copy{}, true, true},
		{"new seal after a truncation", image.Copy{Phase: image.Sealed}, true, true},
		{"seal that is lifted", image.Copy{}, false, false},
	} {
		b := newBench(t)
		b.follow()
		b.failOver()
		b.do(Append{Batch: transactional(7, 0, 0), Verification: b.verified(7, 0, 0)})
		b.do(ApproachCopy{Target: image.Copy{Phase: image.Sealed, Since: 6, Frozen: test.isTruncated}})
		if test.isTruncated {
			b.replica.SetTruncation(image.Partition{Truncation: &image.Truncation{Since: 6, End: 3}})
		}
		for test.target.Since = 9; !b.replica.CopyState().Reached(&test.target); {
			b.do(ApproachCopy{Target: test.target})
		}
		got := b.replica.DescribeCopy()
		hasForked := got.State.Fork.Offset == 3 && got.State.Fork.Stable == 2 &&
			got.State.Cluster == test.target.Cluster
		if hasForked != test.forks || got.Open == test.forks ||
			(got.State.Phase == image.Sealed) != test.target.Is(image.Sealed) {
			t.Errorf("%s: got %+v with %+v; want a new fork that aborts the transaction: %v", test.name, got,
				got.State.Fork, test.forks)
		}
	}
}

func TestAPartitionKeepsItsSourceIfItsMirrorIsRemovedDuringADiscard(t *testing.T) {
	b := newBench(t)
	b.follow()
	b.failOver()
	b.do(ApproachCopy{Target: image.Copy{Phase: image.Following, Since: 6, Frozen: true, Discards: true}})
	b.replica.SetTruncation(image.Partition{Truncation: &image.Truncation{Since: 6, End: 2}})
	for target := (image.Copy{Since: 9}); !b.replica.CopyState().Reached(&target); {
		b.do(ApproachCopy{Target: target})
	}
	if got := b.replica.CopyState(); got.Cluster != "source" || got.Fork.Offset != 2 || got.Last.Next != 2 {
		t.Errorf("got %+v with %+v, want the fork from the source at offset 2", got, got.Fork)
	}
}
