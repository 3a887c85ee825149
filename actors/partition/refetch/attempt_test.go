package refetch

import (
	"slices"
	"testing"

	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

func TestAnAttemptAsksEverySourceForEachOffset(t *testing.T) {
	down, refused, misfit := link.ErrDown, link.RemoteError{Text: "damaged"}, partitionlog.ErrUnpatchable
	for _, test := range []struct {
		results  []error
		asked    []int32
		refusals int
	}{
		{[]error{down, down, refused}, []int32{ownDisk, 2, 3}, 1},
		{[]error{down, nil, refused, nil, refused, down, refused}, []int32{ownDisk, 2, 2, 3, 3, ownDisk, 2}, 2},
		{[]error{down, misfit, down, down, down, misfit}, []int32{ownDisk, 2, 3, 3, ownDisk, 2}, 0},
	} {
		a, more := attempt{sources: []int32{ownDisk, 2, 3}}, true
		for i, err := range test.results {
			if !more || a.source() != test.asked[i] {
				t.Fatalf("%v: step %d asks %d, and goes on: %t", test, i, a.source(), more)
			}
			if err == nil {
				a.advanced()
			} else {
				more = a.failed(err) || a.startOver()
			}
		}
		if more || a.refusals != test.refusals || a.misfit != slices.Contains(test.results, misfit) {
			t.Errorf("%v: got %+v, and goes on: %t", test, a, more)
		}
	}
}
