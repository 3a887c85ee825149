package records

import "context"

// last moves the starts of the ranges so that they have n records together, or all if there are fewer.
// Offsets do not tell how many records are between them, since transactions and compaction leave gaps: the
// records are counted.
func (s *source) last(ctx context.Context, parts []*partition, n int64) error {
	for _, part := range parts {
		if err := s.widen(ctx, part, n); err != nil {
			return err
		}
	}
	count, err := s.count(ctx, parts, 0)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for records := s.merge(ctx, parts); count > n; count-- {
		record, err := records.next(ctx)
		if err != nil || record == nil { // records can expire meanwhile
			return err
		}
		records.from.next = record.Offset + 1
	}
	return nil
}

// widen moves the start of a range to where at least n records follow it.
func (s *source) widen(ctx context.Context, part *partition, n int64) error {
	for low, width := part.next, n; ; width *= 4 {
		part.next = low
		if width < part.until-low {
			part.next = part.until - width
		}
		if count, err := s.count(ctx, []*partition{part}, n); err != nil || count >= n || part.next == low {
			return err
		}
	}
}

// count returns how many records the ranges have; it counts no further than most, unless that is 0.
func (s *source) count(ctx context.Context, parts []*partition, most int64) (int64, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	count := int64(0)
	for records := s.merge(ctx, parts); most == 0 || count < most; count++ {
		if record, err := records.next(ctx); record == nil || err != nil {
			return count, err
		}
	}
	return count, nil
}
