package producers

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

func TestClonesGoTheirOwnWay(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 5))
	tables := []*Table{New(1000)}
	wants := [][]batch.Batch{nil}
	for i := range 3000 {
		k := rng.IntN(len(tables))
		if rng.IntN(100) == 0 && len(tables) < 8 {
			tables = append(tables, new(tables[k].Clone()))
			wants = append(wants, append([]batch.Batch(nil), wants[k]...))
		}
		b := sent(protocol.Offset(i), rng.Int64N(300), int16(rng.IntN(3)), rng.Int32N(1000), 1)
		tables[k].Update(b)
		wants[k] = append(wants[k], b)
	}
	for k, table := range tables {
		fresh := New(1000)
		for _, b := range wants[k] {
			fresh.Update(b)
		}
		if !bytes.Equal(EncodeSnapshot(table), EncodeSnapshot(fresh)) {
			t.Errorf("table %d of %d differs from one that was never cloned", k, len(tables))
		}
	}
}

func TestTableIsBoundedByWhoWasSilentLongest(t *testing.T) {
	table := New(64)
	for i := range int64(64) {
		table.Update(sent(protocol.Offset(i), i, 0, 0, 1))
	}
	table.Update(sent(64, 0, 0, 1, 1)) // producer 0 speaks again
	table.Update(sent(65, 1000, 0, 0, 1))
	if table.Len() != 61 {
		t.Errorf("got %d producers, want the limit less a sixteenth", table.Len())
	}
	for id, want := range map[int64]bool{0: true, 1: false, 4: false, 5: true, 1000: true} {
		if got := table.Find(id) != nil; got != want {
			t.Errorf("producer %d: got %v, want %v", id, got, want)
		}
	}
}

func TestExpirySparesOpenTransactions(t *testing.T) {
	table := New(10)
	for id := range int64(4) {
		o := batch.Options{BaseOffset: protocol.Offset(id), Producer: &batch.Producer{ID: id}}
		o.Transactional = id == 0
		table.Update(batch.Build(o, batch.Record{Timestamp: 100 * id}))
	}
	if n := table.Expire(200); n != 1 || table.Find(0) == nil || table.Find(1) != nil || table.Find(2) == nil {
		t.Errorf("got %d expired", n)
	}
}

// sent returns a batch of n records of a producer.
func sent(base protocol.Offset, id int64, epoch int16, sequence int32, n int) batch.Batch {
	return batch.Build(batch.Options{
		BaseOffset: base, Producer: &batch.Producer{ID: id, Epoch: epoch, Sequence: sequence},
	}, make([]batch.Record, n)...)
}

// sealSnapshot puts version and CRC before the body of a snapshot.
func sealSnapshot(body []byte) []byte {
	head := binary.BigEndian.AppendUint32([]byte{0, snapshotVersion}, crc32.Checksum(body, format.Castagnoli))
	return append(head, body...)
}

// kafkaSnapshot is a snapshot as Kafka lays it out: producer 1, epoch 2, sequence 3, offset 4, delta 1,
// timestamp 5, coordinator epoch 6, no transaction.
func kafkaSnapshot() []byte {
	body := []byte{0, 0, 0, 1}
	body = binary.BigEndian.AppendUint64(body, 1)
	body = append(body, 0, 2, 0, 0, 0, 3)
	body = binary.BigEndian.AppendUint64(body, 4)
	body = append(body, 0, 0, 0, 1)
	body = binary.BigEndian.AppendUint64(body, 5)
	body = append(body, 0, 0, 0, 6)
	body = binary.BigEndian.AppendUint64(body, math.MaxUint64)
	return sealSnapshot(body)
}

func FuzzSnapshot(f *testing.F) {
	table := New(10)
	table.Update(sent(3, 1, 2, 3, 4))
	table.Update(sent(8, 2, 2, 3, 4))
	f.Add(EncodeSnapshot(table)[6:])
	f.Add(kafkaSnapshot()[6:])
	f.Fuzz(func(t *testing.T, body []byte) {
		got, err := ParseSnapshot(sealSnapshot(body), 1000)
		if err != nil {
			return
		}
		again, err := ParseSnapshot(EncodeSnapshot(got), 1000)
		if err != nil || !bytes.Equal(EncodeSnapshot(again), EncodeSnapshot(got)) {
			t.Errorf("does not come back: %v", err)
		}
	})
}

func TestReadsKafkasSnapshot(t *testing.T) {
	table, err := ParseSnapshot(kafkaSnapshot(), 10)
	if err != nil {
		t.Fatal(err)
	}
	p := table.Find(1)
	if p.Epoch != 2 || p.Count != 1 || p.Batches[0] != (Batch{3, 4, 3, 5}) || p.Batches[0].FirstSequence() != 2 {
		t.Errorf("got %+v", p)
	}
	ours := EncodeSnapshot(table)
	if !bytes.Equal(ours[6:][:4+snapshotEntrySize], kafkaSnapshot()[6:]) {
		t.Errorf("got %v, want Kafka's bytes first", ours)
	}
}
