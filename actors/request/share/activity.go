package share

import (
	"time"

	"github.com/chronik-go/chronik/internal/evidence"
)

// recordPoll notes that a ShareFetch asks for the partitions of its session, for the diagnosis of the group.
func (a *Actor) recordPoll(now time.Time, w *pendingRequest) {
	s := w.session
	if s == nil || !w.fetches {
		return
	}
	if s.closeReader == nil {
		s.reader = a.env.Activity.Open(evidence.NewClient(a.client.ID, a.client.Host), s.group)
		s.closeReader = a.holdings.Hold(s.reader.Close)
	}
	for _, part := range s.parts {
		s.reader.Polled(now, a.env.Replicas.LookupID(part.Topic, part.Partition), w.maxWait)
	}
}

// recordResults notes the partitions in which a request has acknowledged or acquired records.
func (a *Actor) recordResults(now time.Time, w *pendingRequest) {
	for i, result := range w.results {
		replica := a.env.Replicas.LookupID(result.Topic, result.Partition)
		if i < w.acknowledging {
			w.session.reader.Acknowledged(now, replica)
		}
		if result.region.Length > 0 {
			w.session.reader.Acquired(now, replica)
		}
	}
}
