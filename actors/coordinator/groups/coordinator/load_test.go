package coordinator

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/protocol/batch"
)

// The record of an epoch is the only one that tells since when nobody has been in a group, or read a topic.
func TestTimeOfTheEpochIsReadFromTheLog(t *testing.T) {
	r := &loader{found: map[string]*groupactor.State{}}
	for _, one := range []struct {
		kind    records.Kind
		seconds int64
	}{{records.EpochKind, 10}, {records.EpochKind, 20}, {records.TargetEpochKind, 30}} {
		record := records.EpochGroupKey{Kind: one.kind, Group: "g"}.Record(records.EpochValue(1))
		record.Timestamp = one.seconds * 1000
		if err := r.batch(batch.Build(batch.Options{}, record)); err != nil {
			t.Fatal(err)
		}
	}
	if got := r.found["g"].Since; !got.Equal(time.Unix(20, 0)) {
		t.Errorf("got %s, want the time of the last epoch", got)
	}
}
