package throttle

import "sync"

// Growth exempts as many bytes from the limit of a move as producers have appended since the move's first
// chunk. The new replica would receive those bytes anyway if it were in sync. So its lag shrinks at the full
// rate, and a partition that is written faster than the rate still completes its move.
//
// A Growth lasts for all transfers of one move. The zero value is ready, and is safe for concurrent use.
type Growth struct {
	mu    sync.Mutex
	begun bool
	used  int64 // the value of the counter up to which bytes have been exempted
}

// Exempt takes a counter of the bytes appended to the partition, and returns how many of bytes are exempt.
func (g *Growth) Exempt(appended, bytes int64) int64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.begun || appended < g.used { // The counter of a restarted replica begins again.
		g.begun, g.used = true, appended
	}
	bytes = min(bytes, appended-g.used)
	g.used += bytes
	return bytes
}
