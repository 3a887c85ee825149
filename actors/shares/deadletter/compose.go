package deadletter

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// The headers of a letter are Kafka's.
const (
	headerPrefix     = "__dlq.errors."
	headerTopic      = headerPrefix + "topic"
	headerPartition  = headerPrefix + "partition"
	headerOffset     = headerPrefix + "offset"
	headerGroup      = headerPrefix + "group"
	headerDeliveries = headerPrefix + "delivery.count"
	headerMessage    = headerPrefix + "message"

	reasonRejected  = "Offset rejected by client."
	reasonExhausted = "Offset delivery count exceeded the threshold."
)

const (
	// maxWrite is how many bytes of records one write has, unless a single one has more.
	maxWrite = 256 << 10
	// maxRecords is the same for their number.
	maxRecords = 1000
	// overhead is more than a record has beside its key, its value and its headers.
	overhead = 64
)

// compose returns the next batch of a letter, and notes where it ends. Records that the log does not have any
// more, and those that would be too large, go without their content. The error says why the others
// cannot be read now.
func (l *letter) compose(now time.Time, copies bool, most int) (batch.Batch, error) {
	most = min(most-batch.HeaderSize, maxWrite)
	last := min(l.Last, l.next+maxRecords-1)
	var contents map[protocol.Offset]batch.Record
	if copies {
		var err error
		if contents, last, err = l.read(last, most); err != nil {
			return nil, err
		}
	}
	var records []batch.Record
	size := 0
	for l.end = l.next; l.end <= last; l.end++ {
		record := l.envelope(l.end, contents[l.end], now)
		bytes := sizeOf(record)
		if bytes > most {
			record = l.envelope(l.end, batch.Record{}, now)
			bytes = sizeOf(record)
		}
		if size += bytes; size > most && len(records) > 0 {
			break
		}
		records = append(records, record)
	}
	return batch.Build(batch.Options{}, records...), nil
}

func sizeOf(r batch.Record) int {
	size := overhead + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += len(h.Key) + len(h.Value) + overhead/4
	}
	return size
}

// envelope returns the record that tells about one that was given up.
func (l *letter) envelope(offset protocol.Offset, content batch.Record, now time.Time) batch.Record {
	reason := reasonExhausted
	if l.Rejected {
		reason = reasonRejected
	}
	record := batch.Record{Timestamp: now.UnixMilli(), Key: content.Key, Value: content.Value}
	for _, h := range content.Headers {
		if !strings.HasPrefix(h.Key, headerPrefix) { // it may have been a letter before
			record.Headers = append(record.Headers, h)
		}
	}
	add := func(key, value string) {
		record.Headers = append(record.Headers, batch.RecordHeader{Key: key, Value: []byte(value)})
	}
	add(headerTopic, l.Source.Topic)
	add(headerPartition, strconv.Itoa(int(l.Source.Partition)))
	add(headerOffset, strconv.FormatInt(int64(offset), 10))
	add(headerGroup, l.Group)
	add(headerDeliveries, strconv.Itoa(int(l.Deliveries)))
	add(headerMessage, reason)
	return record
}

// read returns the contents of the next records up to last, about so many bytes, and the offset that it has
// come to.
func (l *letter) read(last protocol.Offset, most int,
) (map[protocol.Offset]batch.Record, protocol.Offset, error) {
	contents, view := map[protocol.Offset]batch.Record{}, l.Source.View()
	if l.next < view.Start() {
		return contents, min(last, view.Start()-1), nil
	}
	region, err := view.Read(l.next, most, true)
	if err != nil || region.Length == 0 {
		return contents, last, err
	}
	defer region.Release()
	data := make([]byte, region.Length)
	if _, err := region.ReadAt(data, 0); err != nil {
		return nil, last, err
	}
	size, full := 0, false
	for next := l.next; next <= last && !full; {
		b, rest, err := batch.Split(data)
		if err != nil || b == nil { // the rest comes with the next write
			return contents, max(l.next, min(last, next-1)), nil
		}
		if data, next = rest, b.NextOffset(); b.IsControl() {
			continue
		}
		_ = b.Records(func(r batch.Record) bool { // a broken batch has no contents
			if r.Offset < l.next || r.Offset > last {
				return r.Offset < l.next
			}
			if size += sizeOf(r); size > most && len(contents) > 0 {
				full, last = true, r.Offset-1
				return false
			}
			r.Key, r.Value, r.Headers = slices.Clone(r.Key), slices.Clone(r.Value), cloned(r.Headers)
			contents[r.Offset] = r
			return true
		})
	}
	return contents, last, nil
}

func cloned(headers []batch.RecordHeader) []batch.RecordHeader {
	headers = slices.Clone(headers)
	for i := range headers {
		headers[i].Key, headers[i].Value = strings.Clone(headers[i].Key), slices.Clone(headers[i].Value)
	}
	return headers
}
