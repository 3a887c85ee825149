package partition

import (
	"testing"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/wal"
)

// TestSeedRecoversDuringASnapshotTransfer: everybody who had more is lost. The seed keeps what it was given so far, knows
// the producers of that, and leaves out what a leader that lost its office had left in its WAL.
func TestSeedRecoversDuringASnapshotTransfer(t *testing.T) {
	leader, seed := newBench(t), newBench(t)
	for _, data := range leader.lead(3) {
		seed.apply(data)
	}
	never := seed.propose(Append{Batch: records(5, nil)}).Data // only this replica has it
	leader.preparer = leader.machine.Lead(6)
	leader.lead(7)
	chunks := leader.snapshotChunks(seed.have())
	for i, chunk := range chunks[:2] { // the header and the records; the producers never come
		if err := seed.machine.Restore(chunk, i == 0); err != nil {
			t.Fatal(err)
		}
	}
	seed.wantLog(0, 20)

	seed.replica.Former, seed.replica.FirstTerm = []wal.GroupID{6}, 100
	if _, err := seed.machine.Apply([]applier.Entry{{Term: 5, Index: 4, Data: never}, {Term: 101, Index: 5}}); err != nil {
		t.Fatal(err)
	}
	seed.preparer = seed.machine.Lead(101)
	again := seed.propose(Append{Batch: records(2, &batch.Producer{ID: 7, Sequence: 18})})
	if again.Data != nil || !again.Answer.(Appended).Duplicate {
		t.Errorf("got %+v, want the duplicate recognized", again)
	}
	seed.apply(seed.propose(Append{Batch: records(2, &batch.Producer{ID: 7, Sequence: 20})}).Data)
	seed.wantLog(0, 22)
}
