package partitionlog

import "github.com/chronik-go/chronik/storage/partitionlog/internal/format"

func (s *Segment) sharedRanges() format.SharedRanges {
	if ranges := s.shared.Load(); ranges != nil {
		return *ranges
	}
	return nil
}

// setSharedRanges publishes the ranges of a segment. The caller holds the lock of the log.
func (s *Segment) setSharedRanges(ranges format.SharedRanges) { s.shared.Store(&ranges) }
