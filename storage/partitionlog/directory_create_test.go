package partitionlog

import (
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
)

func TestNewLogHasNoDirectoryUntilItsFirstCheckpoint(t *testing.T) {
	fs := newMem(t)
	l := openLog(t, fs, smallConfig(), nil, Boot)
	if exists, err := Exists(fs, l.files.dir); exists || err != nil {
		t.Fatalf("after Open: the directory exists: %t, %v", exists, err)
	}
	checkpoint(t, l)
	if id, err := TopicIDOf(fs.DurableClone(), l.files.dir); err != nil || id != smallConfig().TopicID {
		t.Errorf("after a checkpoint and a power failure: got topic %x, %v", id, err)
	}
}

// The power fails before each operation up to the first checkpoint. The write-ahead log then has no State, and
// its entries are applied again.
func TestPowerFailsWhileTheDirectoryIsCreated(t *testing.T) {
	fs, rng := newMem(t), rand.New(rand.NewPCG(1, 0))
	var disks []*vfs.Mem
	l := openLog(t, vfs.NewFaulty(fs, func(vfs.Op) error {
		disks = append(disks, fs.DurableClone(), fs.CrashClone(rng), fs.CrashClone(rng))
		return nil
	}), smallConfig(), nil, Boot)
	appendTo(t, l, 1, 2)
	flush, err := l.Capture()
	must(t, err)
	_, err = flush()
	must(t, err)
	want, err := readAll(l.View(), 0, 1<<20)
	must(t, err)
	for i, disk := range disks {
		again := openLog(t, disk, smallConfig(), nil, Boot)
		appendTo(t, again, 1, 2)
		state := checkpoint(t, again)
		disk = disk.DurableClone()
		if id, err := TopicIDOf(disk, l.files.dir); err != nil || id != smallConfig().TopicID {
			t.Fatalf("failure %d: got topic %x, %v", i, id, err)
		}
		got, err := readAll(openLog(t, disk, smallConfig(), state, Boot).View(), 0, 1<<20)
		must(t, errors.Join(err, sameBatches(got, want)))
	}
}

func TestLateFlushDoesNotCreateADeletedPartition(t *testing.T) {
	fs := newMem(t)
	l := openLog(t, fs, smallConfig(), nil, Boot)
	flush, err := l.Capture()
	must(t, err)
	must(t, l.Delete())
	if _, err := flush(); !errors.Is(err, ErrClosed) {
		t.Errorf("flush: got %v, want %v", err, ErrClosed)
	}
	if exists, err := Exists(fs, l.files.dir); exists || err != nil {
		t.Errorf("the directory exists: %t, %v", exists, err)
	}
}
