package partitionlog

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

func TestClonesGoTheirOwnWay(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 5))
	tables := []*producerTable{newProducerTable(1000)}
	wants := [][]batch.Batch{nil}
	for i := range 3000 {
		k := rng.IntN(len(tables))
		if rng.IntN(100) == 0 && len(tables) < 8 {
			tables = append(tables, new(tables[k].Clone()))
			wants = append(wants, append([]batch.Batch(nil), wants[k]...))
		}
		b := sentToTable(protocol.Offset(i), rng.Int64N(300), int16(rng.IntN(3)), rng.Int32N(1000), 1)
		tables[k].Update(b)
		wants[k] = append(wants[k], b)
	}
	for k, table := range tables {
		fresh := newProducerTable(1000)
		for _, b := range wants[k] {
			fresh.Update(b)
		}
		if !bytes.Equal(encodeSnapshot(table), encodeSnapshot(fresh)) {
			t.Errorf("table %d of %d differs from one that was never cloned", k, len(tables))
		}
	}
}

func TestTableIsBoundedByWhoWasSilentLongest(t *testing.T) {
	table := newProducerTable(64)
	for i := range int64(64) {
		table.Update(sentToTable(protocol.Offset(i), i, 0, 0, 1))
	}
	table.Update(sentToTable(64, 0, 0, 1, 1)) // producer 0 speaks again
	table.Update(sentToTable(65, 1000, 0, 0, 1))
	if table.Len() != 61 {
		t.Errorf("got %d producers, want the limit less a sixteenth", table.Len())
	}
	for id, want := range map[int64]bool{0: true, 1: false, 4: false, 5: true, 1000: true} {
		if got := table.find(id) != nil; got != want {
			t.Errorf("producer %d: got %v, want %v", id, got, want)
		}
	}
}

func TestExpirySparesOpenTransactions(t *testing.T) {
	table := newProducerTable(10)
	for id := range int64(4) {
		o := batch.Options{BaseOffset: protocol.Offset(id), Producer: &batch.Producer{ID: id}}
		o.Transactional = id == 0
		table.Update(batch.Build(o, batch.Record{Timestamp: 100 * id}))
	}
	if n := table.Expire(200); n != 1 || table.find(0) == nil || table.find(1) != nil || table.find(2) == nil {
		t.Errorf("got %d expired", n)
	}
}

// sentToTable returns a batch of n records of a producer.
func sentToTable(base protocol.Offset, id int64, epoch int16, sequence int32, n int) batch.Batch {
	return batch.Build(batch.Options{
		BaseOffset: base, Producer: &batch.Producer{ID: id, Epoch: epoch, Sequence: sequence},
	}, make([]batch.Record, n)...)
}
