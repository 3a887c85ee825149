package fetch

// maxDelayedBytes limits the memory of all delayed fetches, in bytes. One fetch may take only 1/waitingPart
// of the remaining memory, so that a few large fetches cannot lock out many small ones.
const (
	maxDelayedBytes = 256 << 20
	waitingPart     = 16
	// partitionCost is the memory of one partition of a delayed fetch, including its watch, in bytes.
	partitionCost = 456
)

// reserveDelayed reserves n bytes for a fetch that is about to be delayed. If it returns false, the fetch
// must complete immediately.
func (s *Sessions) reserveDelayed(n int64) bool {
	if before := s.waiting.Add(n) - n; n > (s.delayedBytesLimit-before)/waitingPart {
		s.waiting.Add(-n)
		return false
	}
	return true
}

// releaseDelayed releases the n bytes that reserveDelayed has reserved.
func (s *Sessions) releaseDelayed(n int64) { s.waiting.Add(-n) }
