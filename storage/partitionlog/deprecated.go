package partitionlog

import "github.com/chronik-go/chronik/storage/wal"

// The supported API exposes these names through local.Options.

// Placer is the type of Config.Placer. Every batch goes to the write-ahead log, so it assigns no positions
// and has nothing to write.
type Placer struct{}

// Follow reports that no batch of the update bypasses the write-ahead log.
func (*Placer) Follow(*wal.Update, uint64, int) bool { return false }

// Loaded reports that the write-ahead log refers to no segment.
func (*Placer) Loaded() bool { return false }

// Begin does nothing.
func (*Placer) Begin() {}

// Write does nothing.
func (*Placer) Write() error { return nil }

// Abandon does nothing.
func (*Placer) Abandon() {}

// Forget does nothing.
func (*Placer) Forget() {}

// Source is the released name of SnapshotSource.
//
// Deprecated: Use SnapshotSource.
type Source = SnapshotSource

// Dirt is the released name of DirtyStats.
//
// Deprecated: Use DirtyStats.
type Dirt = DirtyStats

// Dirt calls DirtyStats.
//
// Deprecated: Use DirtyStats.
func (l *Log) Dirt(now int64) DirtyStats { return l.DirtyStats(now) }

// Renew calls PromoteFuture.
//
// Deprecated: Use PromoteFuture.
func (l *Log) Renew(checkpoint State) (*Log, error) { return l.PromoteFuture(checkpoint) }

// Share calls OpenSnapshot.
//
// Deprecated: Use OpenSnapshot.
func (l *Log) Share(have []byte) (*SnapshotSource, error) { return l.OpenSnapshot(have) }
