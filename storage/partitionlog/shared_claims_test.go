package partitionlog

import (
	"testing"

	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

func TestCheckpointOfANewerVersionKeepsAllFiles(t *testing.T) {
	empty := format.EmptyState()
	newer := empty.Encode()
	if len(newer) != minStateBytes {
		t.Fatalf("got %d bytes for the smallest State, want %d", len(newer), minStateBytes)
	}
	newer[0] = format.StateVersionErased + 1
	fs := vfs.NewMem()
	open := func() (*sharedlog.Store, *wal.WAL, error) {
		store := sharedlog.New(fs, "/wal", func(machine []byte) []sharedlog.Claim { return Claims(machine) })
		log, err := wal.Open(fs, "/wal", wal.Options{FileBytes: 16 << 10, Keeper: store})
		return store, log, err
	}
	store, log, err := open()
	if err != nil {
		t.Fatal(err)
	}
	checkpoint := &wal.Checkpoint{Index: 1, Term: 1, Machine: format.WithChecksum(newer[:len(newer)-4])}
	if err := log.Append([]wal.Update{{Group: 7, Checkpoint: checkpoint}}); err != nil {
		t.Fatal(err)
	}
	if err := log.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := store.Collect(); err == nil {
		t.Error("files are collected although their claims are unknown")
	}
	if _, _, err := open(); err == nil {
		t.Error("the WAL opens although its claims are unknown")
	}
}
