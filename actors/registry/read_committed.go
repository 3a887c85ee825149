package registry

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// readBytes is the size of one read, unless a single batch is larger. It keeps the actors' turns short.
const readBytes = 512 << 10

// readCommitted returns the next batches from an offset on, without transaction markers and without the
// batches of open or aborted transactions.
func readCommitted(view *partitionlog.View, from protocol.Offset) (responseHeader, []byte, error) {
	header := responseHeader{Start: view.Start(), End: view.LastStable(), Next: max(from, view.Start())}
	if header.Next >= header.End {
		return header, nil, nil
	}
	data, aborted, err := readRegion(view, header.Next)
	if err != nil {
		return header, nil, err
	}
	kept := data[:0]
	for len(data) >= batch.HeaderSize {
		b := batch.Batch(data)
		if b.Size() < batch.HeaderSize || b.Size() > len(data) {
			break // A region may end in the middle of a batch.
		}
		if b, data = b[:b.Size()], data[b.Size():]; !b.VerifyCRC() {
			return header, nil, errors.New("a batch has a wrong checksum")
		}
		header.Compacted = header.Compacted || protocol.Offset(b.Count()) < b.NextOffset()-header.Next
		header.Next = b.NextOffset()
		if !aborted.Hides(b) && !b.IsControl() {
			kept = append(kept, b...)
		}
	}
	if header.Next == from {
		return header, nil, errors.New("the log has no complete batch there")
	}
	return header, kept, nil
}

func readRegion(view *partitionlog.View, from protocol.Offset) (data []byte, _ batch.Aborted, _ error) {
	region, err := view.ReadCommitted(from, readBytes, true)
	if err != nil {
		return nil, batch.Aborted{}, err
	}
	defer region.Release()
	data = newBuffer(int(region.Length))
	if n, err := region.ReadAt(data, 0); n < len(data) {
		return nil, batch.Aborted{}, err
	}
	transactions, err := view.Aborted(from, region)
	aborted := make([]kmsg.FetchResponseTopicPartitionAbortedTransaction, len(transactions))
	for i, one := range transactions {
		aborted[i].ProducerID, aborted[i].FirstOffset = one.ProducerID, int64(one.FirstOffset)
	}
	return data, batch.NewAborted(aborted), err
}
