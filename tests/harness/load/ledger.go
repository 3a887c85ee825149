package load

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"time"

	"github.com/chronik-go/chronik/tests/harness/logcheck"
)

// identity names a record: the seq-th one that a producer sent to a partition.
type identity struct {
	producer uint32
	seq      int64
}

func (id identity) at(offset int64) logcheck.Entry {
	record := logcheck.Record{Writer: strconv.FormatUint(uint64(id.producer), 10), Number: id.seq}
	return logcheck.Entry{Offset: offset, Record: record}
}

const identityBytes = 12

// value returns the bytes of a record of the given size, which follow from its identity and partition.
func value(id identity, partition int32, size int) []byte {
	random := rand.New(rand.NewPCG(uint64(id.producer)<<32|uint64(partition), uint64(id.seq)))
	b := make([]byte, identityBytes, max(size, identityBytes)+8)
	binary.BigEndian.PutUint32(b, id.producer)
	binary.BigEndian.PutUint64(b[4:], uint64(id.seq))
	for len(b) < size {
		b = binary.LittleEndian.AppendUint64(b, random.Uint64())
	}
	return b[:max(size, identityBytes)]
}

// parse returns the identity that a value names, if its bytes are what value makes.
func parse(b []byte, partition int32) (identity, error) {
	if len(b) < identityBytes {
		return identity{}, fmt.Errorf("a record of %d bytes", len(b))
	}
	id := identity{binary.BigEndian.Uint32(b), int64(binary.BigEndian.Uint64(b[4:]))}
	if string(value(id, partition, len(b))) != string(b) {
		return id, fmt.Errorf("record %+v has other bytes than were sent", id)
	}
	return id, nil
}

// ack is an acknowledged record. Times count from the start of the load.
type ack struct {
	partition int32
	bytes     int32
	due       time.Duration // when it was to be sent
	at        time.Duration // when its acknowledgement came
}

// ledger records the acknowledgements and errors of a Load.
type ledger struct {
	mu     sync.Mutex
	acked  [][]logcheck.Entry // by partition
	acks   []ack              // in the order of their coming
	errors []error

	writtenOff map[int32]int64 // the offset from which each partition has lost its records
}

func newLedger(partitions int32) *ledger { return &ledger{acked: make([][]logcheck.Entry, partitions)} }

func (b *ledger) ack(offset int64, id identity, a ack) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.acked[a.partition], b.acks = append(b.acked[a.partition], id.at(offset)), append(b.acks, a)
}

func (b *ledger) fail(err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.errors = append(b.errors, err)
}

func (b *ledger) failures() []error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.errors[:len(b.errors):len(b.errors)]
}

// all returns the acknowledgements so far.
func (b *ledger) all() []ack {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.acks[:len(b.acks):len(b.acks)]
}
