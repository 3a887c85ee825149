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

// A partition may have producers from several clusters that counted their ids from 0: the source of a copy,
// another cluster whose clients have moved here, and this cluster before its upgrade. A batch of such a
// producer may share its id and its sequences with an earlier batch of another one. So it is a duplicate only
// if it also has the timestamp of that batch, or its keys, values and headers if the broker sets the
// timestamps. Outside of copies the records always decide against a different timestamp, since Kafka takes a
// retry that was built again for a duplicate.

// answerDuplicate answers as Kafka does, with the offset and the largest timestamp of the original, whatever
// the timestamp type. The answer waits until the original is committed.
func (p *Preparer) answerDuplicate(b batch.Batch, original *partitionlog.BatchMeta) applier.Prepared {
	answer := Appended{
		BaseOffset: original.BaseOffset, AppendTime: original.Timestamp, LogStart: p.start, Duplicate: true,
	}
	switch differs := b.MaxTimestamp() != original.Timestamp; {
	case b.ProducerID() >= image.MinRangedProducerID:
	case b.TimestampType() == batch.LogAppendTime, differs && p.baseTerm == 0:
		return applier.Prepared{Wait: true, Answer: SuspectedDuplicate{answer, slices.Clone(b)}}
	case differs:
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

// Confirm reads the original batch, and returns the answer to the producer. It refuses the batch only if a
// record that deletion and compaction have left of the original differs. If none is left, Kafka's rule holds.
func (d SuspectedDuplicate) Confirm(r *Replica) (Appended, error) {
	view := r.View()
	if view == nil || view.End() <= d.answer.BaseOffset {
		return Appended{}, errOriginalUnread
	}
	stored, err := view.ReadBatch(max(d.answer.BaseOffset, view.Start()))
	switch {
	case err != nil && !errors.Is(err, partitionlog.ErrOffsetOutOfRange):
		return Appended{}, errOriginalUnread
	case err == nil && len(stored) > 0 && d.differsFrom(stored):
		return Appended{}, errAnotherProducer(d.sent)
	}
	return d.answer, nil
}

// These limit the comparison, whose memory must not depend on what a batch decompresses to.
const (
	maxComparedRecords = 10_000
	maxComparedBytes   = 8 << 20 // A larger record proves nothing.
)

// differsFrom reports whether stored has another record at one of the offsets of the original.
func (d SuspectedDuplicate) differsFrom(stored batch.Batch) (differs bool) {
	sums := map[protocol.Offset]uint64{} // by offset delta
	// Records that cannot be read prove nothing, so both errors are left out.
	_ = stored.Read(maxComparedBytes, func(r *batch.Record) bool {
		if r.Omitted == 0 {
			sums[r.Offset-d.answer.BaseOffset] = contentSum(r)
		}
		return len(sums) < maxComparedRecords
	})
	_ = d.sent.Read(maxComparedBytes, func(r *batch.Record) bool {
		sum, survives := sums[r.Offset-d.sent.BaseOffset()]
		differs = survives && r.Omitted == 0 && sum != contentSum(r)
		return !differs
	})
	return differs
}

// contentSum hashes the key, the value and the headers of a record.
func contentSum(r *batch.Record) uint64 {
	sum := xxhash.New()
	add := func(field []byte) {
		_, _ = sum.Write(binary.AppendUvarint(nil, uint64(len(field)))) // A hash takes all bytes.
		_, _ = sum.Write(field)
	}
	add(r.Key)
	add(r.Value)
	for _, header := range r.Headers {
		add([]byte(header.Key))
		add(header.Value)
	}
	return sum.Sum64()
}
