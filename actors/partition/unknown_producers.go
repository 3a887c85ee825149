package partition

import (
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// unknownProducers tracks producer ids that the leader has no state for and whose batch has a sequence
// above 0.
//
// Such a batch is legitimate if the producer's state has expired or the topic was recreated, and Kafka
// accepts it. But a producer pipelines several batches, and the earlier ones may have been rejected while
// there was no leader or no disk space:
//
//	producer sends 0, 1, 2 ─► 0 rejected: not the leader yet
//	                          1 accepted, 2 accepted
//	producer sends 0 again ─► out of order after 2, forever
//
// So such a batch is rejected once, with a retriable error. A producer that has earlier batches resends
// those first, and is then known. A producer that has none resends the same sequence, with no lower one in
// between, and that batch is accepted.
type unknownProducers map[int64]unknownProducer

type unknownProducer struct {
	epoch  int16
	lowest int32 // the lowest base sequence seen in that epoch
}

// maxUnknownProducers bounds the map. At the limit it is cleared, and the producers in it must retry once
// more.
const maxUnknownProducers = 10_000

// check returns nil if the batch of an unknown producer is the expected retry, and a retriable error
// otherwise.
func (s *unknownProducers) check(b batch.Batch) error {
	id, this := b.ProducerID(), unknownProducer{b.ProducerEpoch(), b.BaseSequence()}
	if seen, is := (*s)[id]; is && seen == this {
		return nil
	} else if !is || this.epoch > seen.epoch || this.epoch == seen.epoch && this.lowest < seen.lowest {
		s.note(id, this)
	}
	return protocol.Errorf(protocol.NotEnoughReplicas,
		"producer %d is unknown here and begins with sequence %d; retry after its earlier batches",
		id, this.lowest)
}

// forget removes the producer of an accepted batch, which is known from now on.
func (s *unknownProducers) forget(b batch.Batch) {
	if len(*s) > 0 {
		delete(*s, b.ProducerID())
	}
}

func (s *unknownProducers) note(id int64, one unknownProducer) {
	if *s == nil || len(*s) >= maxUnknownProducers {
		*s = unknownProducers{}
	}
	(*s)[id] = one
}
