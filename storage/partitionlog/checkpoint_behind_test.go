package partitionlog

import (
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// TestLateNoticeLeavesTheSnapshotOfProducersThatAreBehind: a copy breaks off before the producers come. They
// catch up between two checkpoints, and the notice of the first comes when the second is written.
func TestLateNoticeLeavesTheSnapshotOfProducersThatAreBehind(t *testing.T) {
	leader := openLog(t, newMem(t), smallConfig(), nil, Boot)
	var batches []batch.Batch
	for i := range 3 {
		o := batch.Options{BaseOffset: protocol.Offset(i), Producer: &batch.Producer{ID: int64(i)}}
		batches = append(batches, batch.Build(o, batch.Record{Value: []byte("value")}))
	}
	must(t, leader.Append(batches))
	fs := newMem(t)
	l := openLog(t, fs, smallConfig(), nil, Boot)
	for i, piece := range copyOf(t, leader, l.Have(), 400) {
		must(t, l.Restore(piece, i == 0))
	}
	write := func() State {
		flush, err := l.Capture()
		must(t, err)
		state, err := flush()
		must(t, err)
		return state
	}
	first := write()
	l.Repeat(batches[:1])
	second := write()
	must(t, l.Checkpointed(first))
	must(t, fs.SyncDir(testDir))

	opened := openLog(t, fs.DurableClone(), smallConfig(), second, Boot)
	if got := opened.producers.Len(); got != 1 || !opened.Behind() {
		t.Errorf("got %d producers, behind: %t, want the first of three", got, opened.Behind())
	}
}
