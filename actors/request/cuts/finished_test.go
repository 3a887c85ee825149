package cuts

import (
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/internal/finished"
)

func withRanges(counts ...int) (cut Cut) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, count := range counts {
		list := make([]finished.Range, count)
		for i, end := 0, int64(0); i < count; i++ {
			list[i].Start = end + 1 + random.Int64N(3)
			list[i].End = list[i].Start + 1 + random.Int64N(100)
			end = list[i].End
		}
		cut.Groups = append(cut.Groups, Group{Share: true, Offsets: []Offset{{Finished: finished.Of(list...)}}})
	}
	return cut
}

func TestACutHasTheOldestVersionThatHoldsIt(t *testing.T) {
	for want, cut := range map[string]Cut{"1": withRanges(0), "2": withRanges(3)} {
		value, _ := Encode(&cut)
		got, err := Decode(value)
		if err != nil || value[:1] != want || got.Groups[0].Offsets[0].Finished != cut.Groups[0].Offsets[0].Finished {
			t.Errorf("got %s, which is read as %+v, %v; want version %s", value, got, err, want)
		}
	}
}

func TestTheLargestGroupLosesRangesUntilACutFits(t *testing.T) {
	cut := withRanges(1000, 500_000)
	got := cut.fitted()
	kept, all := got.Groups[1].Offsets[0].Finished, cut.Groups[1].Offsets[0].Finished
	if _, err := Encode(&got); err != nil || !reflect.DeepEqual(got.Groups[0], cut.Groups[0]) ||
		!got.Groups[1].Partial || cut.Groups[1].Partial || len(kept.List()) < 150_000 || kept.Without(all) != "" {
		t.Errorf("got %v, and %d ranges in the large group", err, len(kept.List()))
	}
}

func TestACutHasNoRangesBeforeTheFirstQueue(t *testing.T) {
	if got := withRanges(3).Fitted(image.New()).Groups[0]; got.hasFinished() || !got.Partial {
		t.Errorf("got %+v", got)
	}
}
