package wal

import (
	"cmp"
	"crypto/rand"
	"encoding/binary"
	"path"
	"sync/atomic"
)

// Options tune a log. The zero value is right for production.
type Options struct {
	// FileBytes is the size of a file. 0 means 64 MiB, the limits are 16 KiB and 1 GiB. Larger appends get
	// a larger file. It may be another one at each Open.
	FileBytes int64
	// InitialFileBytes is the size of the files of a new log, which grows to FileBytes as the log is used
	// (growth.go). 0 means FileBytes.
	InitialFileBytes int64
	// Spares is how many files wait preallocated; at least 3, and 0 means 3: two make the reserve that
	// keeps the log usable on a full disk, the third lets the next file start without waiting for an
	// allocation.
	Spares int
	// KeepSpares is how many files that became free are kept for reuse. 0 means 8.
	KeepSpares int
	// Syncs is how many pipelined fsyncs may run concurrently; see WAL.BeginSync. 0 means none.
	Syncs int
	// Root is the directory that holds the files that version 2 refers to. The default is the parent of the
	// WAL directory. References are stored relative to Root, so that a data directory can be moved.
	Root string
	// IsRootDurable says that the parents of Root are fsynced already.
	IsRootDurable bool
	// Keeper takes over the files whose data is needed beyond checkpoints. If it is nil, all files are reused.
	Keeper Keeper
	// MinPosition is the last recorded durable position. Open rejects a log that ends before it with a
	// *[MissingError], before it writes anything. The zero value is right for a new log.
	MinPosition DurablePosition
	// Owner is the id of the data directory. A log that names another one is refused with a *[MissingError]: it
	// was copied here in the place of the right one. Zero, here or there, is not looked at.
	Owner [16]byte
	// RecordPosition records, durably and outside of the log's directory, the durable position. It is called
	// when a file was started, before anything is written to it or an older file is reused, and by Close. An
	// error makes the log fail. May be nil.
	RecordPosition func(DurablePosition) error
	// Durable is kept up to date with the last frame that is durable, for any goroutine to read; may be nil.
	Durable *atomic.Uint64
	// Incarnation returns the random number that distinguishes the uses of a recycled file. nil means
	// crypto/rand; tests pass a seeded one.
	Incarnation func() uint64
}

// maxFileBytes bounds the usual size of a file. With the largest append on top positions still fit in 32
// bits.
const maxFileBytes = 1 << 30

func (o Options) withDefaults(dir string) Options {
	if o.Root == "" {
		o.Root = path.Dir(dir)
	}
	o.FileBytes = cmp.Or(o.FileBytes, 64<<20)
	o.FileBytes = alignUp(min(max(o.FileBytes, 4*pageSize), maxFileBytes), pageSize)
	o.InitialFileBytes = cmp.Or(o.InitialFileBytes, o.FileBytes)
	o.InitialFileBytes = alignUp(min(max(o.InitialFileBytes, 4*pageSize), o.FileBytes), pageSize)
	o.Spares = max(o.Spares, 3)
	o.KeepSpares = cmp.Or(o.KeepSpares, 8)
	o.KeepSpares = max(o.KeepSpares, o.Spares)
	if o.Incarnation == nil {
		o.Incarnation = randomIncarnation
	}
	return o
}

func randomIncarnation() uint64 {
	var b [8]byte
	_, _ = rand.Read(b[:]) // documented never to fail
	return binary.LittleEndian.Uint64(b[:])
}
