package records

import (
	"context"
	"math"
	"time"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// resolve decides whether the numbers of --from and --to are offsets or times, and refuses a range that lies
// outside the logs of all partitions. Offset 0 stands for the start of a log, and --to may be past its end.
func (s *source) resolve(ctx context.Context, parts []*partition, from, to *ops.Position) error {
	if from.Kind == ops.AtOffset || to.Kind == ops.AtOffset {
		whole := &source{admin: s.admin, note: s.note} // The offsets of open transactions are in the log too.
		if err := whole.limit(ctx, parts, ops.Position{}, ops.Position{}); err != nil {
			return err
		}
		if err := s.resolveOffsets(parts, from, to); err != nil {
			return err
		}
	}
	if from.Kind == to.Kind && (from.Offset > to.Offset || from.Kind == ops.AtTime && from.Time.After(to.Time)) {
		return ops.Misuse("--from is after --to, so there is nothing to read")
	}
	return nil
}

// resolveOffsets takes partitions whose ranges are their whole logs.
func (s *source) resolveOffsets(parts []*partition, from, to *ops.Position) error {
	start, end, outside := int64(math.MaxInt64), int64(0), 0
	for _, part := range parts {
		start, end = min(start, part.next), max(end, part.until)
		if from.Offset < part.next || from.Offset > part.until {
			outside++
		}
	}
	for _, position := range []*ops.Position{from, to} {
		if resolved := position.Resolve(end); resolved.Kind != position.Kind {
			s.note("%d is taken as the time %s", position.Offset, resolved.Time.UTC().Format(time.RFC3339Nano))
			*position = resolved
		}
	}
	const deleted = "%s: offset %d is before the start of the log, which is %d; older records were deleted"
	switch {
	case to.Kind == ops.AtOffset && to.Offset < start:
		return ops.Misuse(deleted, "--to", to.Offset, start)
	case from.Offset == 0:
	case from.Offset < start:
		s.note("warning: "+deleted, "--from", from.Offset, start)
	case from.Offset > end:
		return ops.Misuse("--from: offset %d is past the end of the log, which is %d", from.Offset, end)
	case outside > 0:
		s.note("offset %d is outside the log of %s, where the read begins at the nearest offset",
			from.Offset, show.Counted(outside, "partition", "partitions"))
	}
	return nil
}
