package partitionlog

import (
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/wal"
)

// DeadBytes returns the open logs that still hold deleted records, in their own files or in their claims on
// the shared log, with the offsets of these records. It reads no file. An Erase raises Base, and a deletion
// raises Next.
func (s *Shared) DeadBytes() map[wal.GroupID]DeadRange { return nil }

// DeadRange encloses offsets that are deleted and not yet erased.
type DeadRange struct{ Base, Next protocol.Offset }

// Erase does one step of about limit bytes towards erasing the DeadRange of a log, and returns the bytes that
// it has written. It reports whether the log needs a checkpoint, before the next step or to drop its claims.
// Only the sorter calls it, again and again until the range is gone, and never during a step of a Sort.
func (s *Shared) Erase(group wal.GroupID, limit int64) (bytes int64, checkpoint bool, err error) {
	return 0, false, nil
}
