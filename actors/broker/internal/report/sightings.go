package report

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/chronik-go/chronik/internal/events"
)

const (
	// warningTime is how long the status warns of something that has happened once.
	warningTime = time.Hour
	// maxSightings bounds the texts of one list, since other nodes cause some. The log has the further ones.
	maxSightings = 16
)

// sightings are texts about events, which the status lists for a while. It is safe for concurrent use.
type sightings struct {
	mu     sync.Mutex
	byText map[string]sighting
}

type sighting struct {
	until time.Time
	holds func() bool // ends the sighting earlier; may be nil
}

func (s *sightings) add(text string, seen sighting) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byText == nil {
		s.byText = map[string]sighting{}
	}
	if _, known := s.byText[text]; known || len(s.byText) < maxSightings {
		s.byText[text] = seen
	}
}

// list drops the sightings that have ended, and returns the texts of the others in order.
func (s *sightings) list(now time.Time) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.byText, func(_ string, seen sighting) bool {
		return now.After(seen.until) || seen.holds != nil && !seen.holds()
	})
	return slices.Sorted(maps.Keys(s.byText))
}

// warnOfDroppedWrites names the shards whose WAL ended in an incomplete write. That is no report of loss,
// because an ordinary power failure leaves the same.
func (r *Reporter) warnOfDroppedWrites() {
	for _, s := range r.Shards.All() {
		if s.Dropped > 0 {
			r.warnings.add(fmt.Sprintf("node %d has dropped an incomplete last write of %d bytes in %s at its start; "+
				"a crash interrupts only writes that are not acknowledged, but damage to the disk looks the same",
				r.Node, s.Dropped, s.Path()), sighting{until: r.Now().Add(warningTime)})
			r.Events.Record(events.OfNode(events.WriteDropped, r.Node, "has dropped an incomplete last write in %s",
				s.Path()).Because("a crash has interrupted it before its acknowledgement, or the disk has damaged it"))
		}
	}
}
