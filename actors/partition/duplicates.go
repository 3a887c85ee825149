package partition

import (
	"encoding/binary"
	"errors"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// A copy may have producers from several clusters that counted their ids from 0: its source, another source,
// and this cluster before its upgrade. A batch of such a producer may share its id and its sequences with an
// earlier batch of another one. So it is a duplicate only if it also has the timestamp of that batch, or its
// keys, values and headers if the broker sets the timestamps.

// answerDuplicate answers as Kafka does, with the offset and the largest timestamp of the original, whatever
// the timestamp type. The answer waits until the original is committed.
func (p *Preparer) answerDuplicate(b batch.Batch, original *partitionlog.BatchMeta) applier.Prepared {
	answer := Appended{
		BaseOffset: original.BaseOffset, AppendTime: original.Timestamp, LogStart: p.start, Duplicate: true,
	}
	switch {
	case p.baseTerm == 0 || b.ProducerID() >= image.MinRangedProducerID:
	case b.TimestampType() == batch.LogAppendTime:
		return applier.Prepared{Wait: true, Answer: SuspectedDuplicate{answer, slices.Clone(b)}}
	case b.MaxTimestamp() != original.Timestamp:
		return refuse(errAnotherProducer(b))
	}
	return applier.Prepared{Wait: true, Answer: answer}
}

func errAnotherProducer(b batch.Batch) error {
	return protocol.Errorf(protocol.OutOfOrderSequenceNumber,
		"another producer with the id %d has used sequence %d", b.ProducerID(), b.BaseSequence())
}

// SuspectedDuplicate is the result of an Append whose records have to be compared with those in the log. The
// caller does that with Confirm, because the core of a Raft group must not wait for the disk.
type SuspectedDuplicate struct {
	answer Appended
	sent   batch.Batch
}

var errOriginalUnread = protocol.Errorf(protocol.RequestTimedOut,
	"the batch that this one may repeat cannot be read yet")

// Confirm reads the original batch, and returns the answer to the producer. If records of the original are
// deleted or compacted, the batch is refused: to store it twice is better than to drop it.
func (d SuspectedDuplicate) Confirm(r *Replica) (Appended, error) {
	view := r.View()
	if view == nil || view.End() <= d.answer.BaseOffset {
		return Appended{}, errOriginalUnread
	}
	stored, err := view.ReadBatch(d.answer.BaseOffset)
	switch {
	case err != nil && !errors.Is(err, partitionlog.ErrOffsetOutOfRange):
		return Appended{}, errOriginalUnread
	case err != nil || contentSum(stored) != contentSum(d.sent):
		return Appended{}, errAnotherProducer(d.sent)
	}
	return d.answer, nil
}

// contentSum hashes the keys, values and headers of a batch, however it is compressed.
func contentSum(b batch.Batch) uint64 {
	sum := xxhash.New()
	add := func(field []byte) {
		_, _ = sum.Write(binary.AppendUvarint(nil, uint64(len(field)))) // A hash takes all bytes.
		_, _ = sum.Write(field)
	}
	_ = b.Records(func(r batch.Record) bool { // A retry becomes unreadable at the same record as its original.
		add(r.Key)
		add(r.Value)
		for _, header := range r.Headers {
			add([]byte(header.Key))
			add(header.Value)
		}
		return true
	})
	return sum.Sum64()
}
