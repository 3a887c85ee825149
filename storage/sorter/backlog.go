package sorter

import (
	"time"

	"github.com/chronik-go/chronik/storage/pace"
)

// newPacer returns the pacer of the throttled work. At its lowest rate, batches wait for another quarter of
// Config.After.
func newPacer(c Config) *pace.Pacer {
	c.pace.Fixed, c.pace.Horizon, c.pace.Clients = c.Rate, max(c.After/4, time.Second), c.Shared.Appends()
	return pace.New(c.pace)
}

// updateBacklog adapts the rate to the backlog, and publishes both.
func (s *sorter) updateBacklog(now time.Time) {
	policy := situation{now: now, after: s.config.After, maxRuns: s.config.maxRuns()}
	policy.onDemand, policy.everything = s.config.onDemand, s.config.MaxKeptBytes > 0
	backlog := max(policy.backlog(s.files), s.config.Shared.Awaited()) // The two may count the same batches.
	s.pacer.Update(now, backlog)
	s.config.Shared.SetSorting(s.pacer.Status())
	s.metrics.backlog.Set(float64(backlog))
}

// backlog returns the bytes that are due. They count until a checkpoint has released them.
func (s *situation) backlog(files []*keptFile) (bytes int64) {
	if s.everything {
		total := totalsOf(files)
		return total.size - total.dead
	}
	for _, c := range s.due(files) {
		bytes += c.bytes()
	}
	return bytes
}
