package partitionlog

// The supported API exposes these names through local.Options.

// Placer is the released name of DirectWriter.
//
// Deprecated: Use DirectWriter.
type Placer = DirectWriter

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
