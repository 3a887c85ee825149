package pull

import (
	"bytes"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// headBytes is the length of a response's size prefix, correlation id and empty tagged fields.
const headBytes = 4 + 4 + 1

// A reply gets no further record once it has maxDecodedBytes, or Fetch.MaxBytes if that is more, since a few
// small batches can decompress to gigabytes. Each record and header has a cost beside its contents.
const (
	maxDecodedBytes = 32 << 20
	recordBytes     = 100
	headerBytes     = 50
)

// decode decodes a reply and releases it.
func decode(frame fetch.Frame, query Fetch) Fetched {
	failed := func(err error) Fetched {
		return Fetched{Next: query.Offset, HighWatermark: -1, LogStart: -1, Err: err}
	}
	data, err := gather(frame)
	if err != nil {
		return failed(err)
	}
	response := kmsg.NewPtrFetchResponse()
	response.Version = version
	if err := response.ReadFrom(data[headBytes:]); err != nil {
		return failed(fmt.Errorf("decode the reply to a fetch: %w", err))
	}
	if code := protocol.Code(response.ErrorCode); code != protocol.None {
		return failed(protocol.Errorf(code, ""))
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return failed(protocol.Errorf(protocol.UnknownTopicOrPartition, ""))
	}
	p := &response.Topics[0].Partitions[0]
	if code := protocol.Code(p.ErrorCode); code != protocol.None {
		return failed(protocol.Errorf(code, ""))
	}
	got := Fetched{Next: query.Offset, HighWatermark: p.HighWatermark, LogStart: p.LogStartOffset}
	r := reading{query: &query, got: &got}
	if query.Committed {
		if all := p.AbortedTransactions; planted.MarkerOrder {
			for i := 1; i < len(all); i++ { // as if none were looked at before those whose markers come first
				all[i].FirstOffset = max(all[i].FirstOffset, all[i-1].FirstOffset)
			}
		}
		r.aborted = batch.NewAborted(p.AbortedTransactions)
	}
	got.Err = r.batches(p.RecordBatches)
	return got
}

// gather returns the bytes of a frame, including the file regions, which it reads.
func gather(frame fetch.Frame) ([]byte, error) {
	defer frame.Release()
	data := make([]byte, 0, frame.Size())
	from := 0
	for i := range frame.Splices {
		splice := &frame.Splices[i]
		data = append(data, frame.Bytes[from:splice.At]...)
		from = splice.At
		at := len(data)
		data = data[:at+int(splice.Region.Length)]
		if n, err := splice.Region.ReadAt(data[at:], 0); n < int(splice.Region.Length) {
			return nil, fmt.Errorf("read segment: %w", err)
		}
	}
	return append(data, frame.Bytes[from:]...), nil
}

// reading is the state of decoding the batches of one response.
type reading struct {
	query   *Fetch
	got     *Fetched
	aborted batch.Aborted // empty for read_uncommitted
	decoded int           // bytes of the records so far
	isCut   bool          // got.Next is that of a record for which there was no room
}

func (r *reading) batches(data []byte) error {
	for len(data) > 0 {
		b, rest, err := batch.Split(data)
		if err != nil {
			return fmt.Errorf("decode batches at offset %d: %w", r.got.Next, err)
		}
		if b == nil && !planted.CutReply {
			return nil // the reply has as many bytes as were asked for, and ends in the middle of a batch
		}
		data = rest
		if !r.aborted.Hides(b) {
			if err := b.Records(r.take); err != nil || r.isCut {
				return err
			}
		}
		r.got.Next = max(r.got.Next, int64(b.NextOffset()))
	}
	return nil
}

// take copies a record that was asked for: a batch may begin before the offset.
func (r *reading) take(from batch.Record) bool {
	if int64(from.Offset) < r.query.Offset {
		return true
	}
	if r.isCut = r.decoded >= max(maxDecodedBytes, int(r.query.MaxBytes)); r.isCut {
		r.got.Next = int64(from.Offset)
		return false
	}
	r.decoded += recordBytes + len(from.Key) + len(from.Value)
	for _, header := range from.Headers {
		r.decoded += headerBytes + len(header.Key) + len(header.Value)
	}
	r.got.Records = append(r.got.Records, CopyRecord(&from))
	return true
}

// CopyRecord copies a record out of its batch, so that the record does not keep the whole batch in memory.
func CopyRecord(r *batch.Record) Record {
	record := Record{
		Offset: int64(r.Offset), Timestamp: time.UnixMilli(r.Timestamp),
		Key: bytes.Clone(r.Key), Value: bytes.Clone(r.Value),
	}
	for _, header := range r.Headers {
		record.Headers = append(record.Headers, Header{Key: header.Key, Value: bytes.Clone(header.Value)})
	}
	return record
}
