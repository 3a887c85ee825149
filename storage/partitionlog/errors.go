package partitionlog

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/chronik-go/chronik/protocol"
)

// ErrOffsetOutOfRange is returned for an offset below the log start or above the end. The reader is told
// Kafka's OFFSET_OUT_OF_RANGE and looks up where to go on.
var ErrOffsetOutOfRange error = &protocol.Error{Code: protocol.OffsetOutOfRange}

// errReplaced is returned by a segment that a compacted one, or one of a later Log, has replaced; a newer
// view has that.
var errReplaced = errors.New("the segment was replaced by another one")

// ErrClosed is returned by a Log after Close or Delete. The caller uses a log that no longer belongs to it.
var ErrClosed = fmt.Errorf("partition log: %w", fs.ErrClosed)

// CorruptError says that our own data has changed on disk or cannot be read. The damaged batches are not
// served; the rest of the log is.
type CorruptError struct {
	File     string
	Position int64 // of the batch or entry
	Reason   string
	cause    error
}

// Unwrap returns the error of a failed read, or nil.
func (e *CorruptError) Unwrap() error { return e.cause }

// Error implements error.
func (e *CorruptError) Error() string {
	return fmt.Sprintf("%s is damaged at position %d: %s", e.File, e.Position, e.Reason)
}
