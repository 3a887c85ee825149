package consumer

import (
	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kafkaclient/producer"
	"github.com/chronik-go/chronik/actors/local/pull"
	"github.com/chronik-go/chronik/protocol/batch"
)

// Batch delivers the next records of a partition, in order. It has at least one record, and the child may
// keep the records. The child gets the next Batch after it has responded with Done, now or in a later turn.
type Batch struct {
	Partition kafkaclient.Partition
	Records   []pull.Record

	delivery *delivery
}

// delivery identifies one Batch, so that a repeated or late Done commits nothing.
type delivery struct{ next int64 }

// Done returns the response that commits the batch and asks for the next. The output records are written in
// the same transaction as that commit, which needs the option ExactlyOnce. They get no Sent.
func (b Batch) Done(output ...producer.Send) Done { return Done{Output: output, delivery: b.delivery} }

// Done is the response to a Batch. Only Batch.Done makes a valid one.
type Done struct {
	Output []producer.Send

	delivery *delivery
}

// These messages go from a partition actor to the member, which alone may look into the claim.
type (
	// startFetching asks for the records from an offset on, which is noOffset if none is committed.
	startFetching struct {
		claim  *claim
		offset int64
	}
	// bufferFreed says that so many fetched bytes have left the buffer.
	bufferFreed struct {
		claim *claim
		bytes int
	}
	// processed says that the child has finished all records before next.
	processed struct {
		claim *claim
		next  int64
	}
	// prepared is the reply to prepare.
	prepared struct{ claim *claim }
)

// These messages go from the member to a partition actor.
type (
	// fetched has whole batches with the offsets from from up to next. Without data it sets the position.
	fetched struct {
		data       []byte
		aborted    batch.Aborted
		from, next int64
	}
	// epochChanged has the new member epoch.
	epochChanged struct{ epoch int32 }
	// prepare asks for prepared as soon as the current batch is finished. Deliveries continue.
	prepare struct{}
	// release stops the actor as soon as the current batch is finished.
	release struct{}
)

const noOffset = -1
