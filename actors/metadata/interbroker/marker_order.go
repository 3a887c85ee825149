package interbroker

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
)

// markerKey identifies the transaction markers of one producer in one partition.
type markerKey struct {
	producer  int64
	topic     string
	partition int32
}

// unfencedMarkers returns the markers of a request that would end the producer's next transaction if they
// were written after their own repetition. From transaction version 2 on, the epoch prevents that (KIP-890).
func unfencedMarkers(request kmsg.Request) (keys []markerKey) {
	body, is := request.(*kmsg.WriteTxnMarkersRequest)
	if !is {
		return nil
	}
	for _, marker := range body.Markers {
		if marker.TransactionVersion >= 2 {
			continue
		}
		for _, topic := range marker.Topics {
			for _, index := range topic.Partitions {
				keys = append(keys, markerKey{marker.ProducerID, topic.Topic, index})
			}
		}
	}
	return keys
}

// stopWriters stops the children that have earlier attempts of these markers, and reports whether there are
// any. Once they have terminated, their proposals are ahead of those of the next attempt.
func (a *Actor) stopWriters(c *kit.Context, markers []markerKey) (found bool) {
	for _, key := range markers {
		if child, writes := a.writers[key]; writes {
			c.Stop(child)
			found = true
		}
	}
	return found
}
