package fetch

import (
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// recallTime is how long a fetch that has nothing else waits for records from the bucket, beyond what the
// client has asked for: one that does not wait at all would take an empty answer for the end of the records.
const recallTime = 5 * time.Second

// errNotRecalled is the error of a partition after that. The records go on coming for the next fetch.
var errNotRecalled = errors.New("the bucket has not sent the records in time")

// recalled says that records may have come from the bucket.
type recalled struct{}

// recalls tells whether the last look has found nothing to answer with but records that are on their way from
// the bucket.
func (w *work) recalls() bool { return w.bytes == 0 && !w.urgent && w.cold() }

// cold tells whether the last look has found such records.
func (w *work) cold() bool {
	for i := range w.items {
		if w.items[i].coming != nil {
			return true
		}
	}
	return false
}

// awaitRecalls has the cache say when what a fetch lacks is there.
func awaitRecalls(c *kit.Context, w *work) {
	self := c.Self()
	for i := range w.items {
		if coming := w.items[i].coming; coming != nil {
			coming.Await(self.ID(), func() { self.Tell(recalled{}) })
		}
	}
}

// onRecalled has the fetches look again that wait for the bucket.
func (a *Actor) onRecalled() {
	for _, w := range a.waiting {
		w.stirred = w.stirred || w.cold()
	}
}

// giveUpRecalls makes errors of the partitions whose records have not come.
func (w *work) giveUpRecalls() {
	for i := range w.items {
		if one := &w.items[i]; one.coming != nil {
			one.result = failed(oldCode(protocol.KafkaStorageError, w.limits.version))
			one.err = errNotRecalled
		}
	}
}
