package fetch

import (
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// remoteFetchTimeout is how long a fetch without other records waits for a remote fetch (KIP-405), beyond the
// client's own maximum wait. A client that does not wait at all would take an empty response for the end of
// the log.
const remoteFetchTimeout = 5 * time.Second

// errRemoteFetchTimeout is the error of a partition after remoteFetchTimeout. The download continues, so that
// the next fetch can use it.
var errRemoteFetchTimeout = errors.New("the bucket has not sent the records in time")

// remoteFetched signals that records may have arrived from tiered storage.
type remoteFetched struct{}

// onlyRemote reports whether the last read found nothing to respond with except records that await a remote
// fetch.
func (w *pendingFetch) onlyRemote() bool { return w.bytes == 0 && !w.urgent && w.awaitsRemote() }

// awaitsRemote reports whether any partition awaited a remote fetch at the last read.
func (w *pendingFetch) awaitsRemote() bool {
	for i := range w.items {
		if w.items[i].remoteFetch != nil {
			return true
		}
	}
	return false
}

// awaitRemoteFetches arranges for a remoteFetched message at the end of each remote fetch that w awaits.
func awaitRemoteFetches(c *kit.Context, w *pendingFetch) {
	self := c.Self()
	for i := range w.items {
		if remoteFetch := w.items[i].remoteFetch; remoteFetch != nil {
			remoteFetch.Await(self.ID(), func() { self.Tell(remoteFetched{}) })
		}
	}
}

// onRemoteFetched marks the fetches that await a remote fetch to be read again.
func (a *Actor) onRemoteFetched() {
	for _, w := range a.waiting {
		w.reread = w.reread || w.awaitsRemote()
	}
}

// failRemoteFetches sets a storage error for the partitions whose remote fetch has not finished.
func (w *pendingFetch) failRemoteFetches() {
	for i := range w.items {
		if one := &w.items[i]; one.remoteFetch != nil {
			one.result = failed(codeForVersion(protocol.KafkaStorageError, w.limits.version))
			one.err = errRemoteFetchTimeout
		}
	}
}
