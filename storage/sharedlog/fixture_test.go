package sharedlog

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

const (
	firstLog   = "/wal/0000000001.wal"
	firstIndex = "/wal/0000000001.index"
)

// fixture is a WAL with its Store. Each batch has one record, so its Raft index is its offset plus one.
type fixture struct {
	*Store
	t       *testing.T
	rng     *rand.Rand
	disk    *vfs.Mem
	inject  func(vfs.Op) error
	log     *wal.WAL
	epoch   protocol.LeaderEpoch
	pins    int
	batches map[wal.GroupID][]batch.Batch
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{t: t, rng: rand.New(rand.NewPCG(1, 1)), batches: map[wal.GroupID][]batch.Batch{}}
	f.start(vfs.NewMem())
	return f
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// start opens the WAL as a new process does.
func (f *fixture) start(disk *vfs.Mem) {
	f.t.Helper()
	fs := vfs.NewFaulty(disk, func(op vfs.Op) error {
		if f.inject == nil {
			return nil
		}
		return f.inject(op)
	})
	f.disk, f.Store = disk, New(fs, "/wal", func(machine []byte) (claims []Claim) {
		if len(machine) > 0 {
			f.must(json.Unmarshal(machine, &claims))
		}
		return claims
	})
	var err error
	f.log, err = wal.Open(fs, "/wal", wal.Options{FileBytes: 64 << 10, Keeper: f.Store, Incarnation: f.rng.Uint64})
	f.must(err)
}

// write appends a frame with a batch for each size of a value.
func (f *fixture) write(group wal.GroupID, sizes ...int) {
	u := wal.Update{Group: group}
	for _, size := range sizes {
		n := len(f.batches[group])
		value := bytes.Repeat(fmt.Append(nil, group, n, f.epoch), size/5+1)[:size]
		b := batch.Build(batch.Options{BaseOffset: protocol.Offset(n), LeaderEpoch: f.epoch},
			batch.Record{Timestamp: int64(1000 + n), Value: value})
		f.batches[group] = append(f.batches[group], b)
		u.Entries = append(u.Entries, wal.Entry{Term: 1, Index: uint64(n + 1), Data: b, Pins: f.pins})
	}
	f.update(u)
}

func (f *fixture) update(u ...wal.Update) { f.must(errors.Join(f.log.Append(u), f.log.Sync())) }

// claim makes a checkpoint of a group that claims its batches from an offset on.
func (f *fixture) claim(group wal.GroupID, from int) {
	var claims []Claim
	end := len(f.batches[group])
	if from < end {
		claims = []Claim{{group, protocol.Offset(from), protocol.Offset(end)}}
	}
	machine, err := json.Marshal(claims)
	f.must(err)
	f.update(wal.Update{Group: group, Checkpoint: &wal.Checkpoint{Index: uint64(end), Term: 1, Machine: machine}})
}

// keepAll claims all batches, and has their files kept and indexed.
func (f *fixture) keepAll() {
	for _, group := range f.log.Groups() {
		f.claim(group, 0)
	}
	f.must(errors.Join(f.log.Release(true), f.WriteIndexes(), f.disk.SyncDir("/wal")))
}

// free drops the files without live batches, and returns how many of them were reused and deleted.
func (f *fixture) free() (reused, deleted int) {
	usages, err := f.Collect()
	f.must(err)
	for _, u := range usages {
		if u.Live > 0 {
			continue
		}
		reusable, err := f.Drop(u.File)
		if f.must(err); reusable {
			f.must(f.log.Reuse([]uint32{u.File}))
			reused++
		} else {
			deleted++
		}
	}
	return reused, deleted
}

// pieces returns so many bytes of a group from the batch at an offset on.
func (f *fixture) pieces(group wal.GroupID, from, size int) (*Pieces, error) {
	p := f.NewPieces()
	first, err := f.Find(group, protocol.Offset(from))
	if err == nil {
		err = p.Add(group, first.At, first.At+int64(size))
	}
	return &p, err
}

func comparePieces(p *Pieces, want []byte) error {
	got := make([]byte, p.Len())
	if _, err := p.ReadAt(got, 0); err != nil || !bytes.Equal(got, want) {
		return fmt.Errorf("got %d bytes that are not the %d written ones: %v", len(got), len(want), err)
	}
	return nil
}

// wantAll checks that all batches are found by offset, and have consecutive addresses.
func (f *fixture) wantAll() {
	f.t.Helper()
	for group, batches := range f.batches {
		for _, b := range batches {
			got, err := f.Find(group, b.BaseOffset())
			if err != nil || got.Base != b.BaseOffset() || got.Next != b.NextOffset() || got.Size != len(b) ||
				got.Epoch != b.LeaderEpoch() || got.MaxTimestamp != b.MaxTimestamp() {
				f.t.Fatalf("offset %d of group %d: got %+v, %v", b.BaseOffset(), group, got, err)
			}
		}
		if got, err := f.Find(group, protocol.Offset(len(batches))); !errors.Is(err, ErrGone) {
			f.t.Fatalf("after the end of group %d: got %+v, %v", group, got, err)
		}
		want := slices.Concat(batches...)
		p, err := f.pieces(group, 0, len(want))
		f.must(errors.Join(err, comparePieces(p, want)))
		p.Close()
	}
}

// reads counts the reads of a file during fn.
func (f *fixture) reads(name string, fn func()) (n int) {
	f.inject = func(op vfs.Op) error {
		if op.Kind == vfs.OpRead && op.Name == name {
			n++
		}
		return nil
	}
	fn()
	f.inject = nil
	return n
}
