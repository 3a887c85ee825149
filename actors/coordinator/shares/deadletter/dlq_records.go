package deadletter

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	jobs "github.com/chronik-go/chronik/protocol/job"
)

// The usual messages of a DLQ record are those of Kafka (KIP-1191).
const (
	reasonRejected  = "Offset rejected by client."
	reasonExhausted = "Offset delivery count exceeded the threshold."
)

const (
	// maxBatchBytes bounds the size of the records in one batch. A batch always has at least one record.
	maxBatchBytes = 256 << 10
	// maxRecords bounds the number of records in one batch.
	maxRecords = 1000
	// overhead is an upper bound on the size of a record without its key, value and headers.
	overhead = 64
	// maxRatio is how many times larger than a batch of the DLQ a record may be, if its content is to be
	// copied.
	maxRatio = 16
)

// nextBatch returns the next batch of DLQ records and sets the job's end to the source offset after it. If
// copyContent is set, the DLQ records carry the content of their source records, unless a source record has
// been deleted. A batch exceeds limit only if it has a single record that does so even when it is compressed.
// An error means that the source log cannot be read now.
func (j *job) nextBatch(now time.Time, copyContent bool, limit int) (batch.Batch, error) {
	maxBytes := min(limit-batch.HeaderSize, maxBatchBytes)
	last := min(j.Last, j.next+maxRecords-1)
	var contents map[protocol.Offset]batch.Record
	if copyContent {
		var err error
		if contents, last, err = j.read(last, maxBytes, maxRatio*limit); err != nil {
			return nil, err
		}
	}
	var records []batch.Record
	size := 0
	for j.end = j.next; j.end <= last; j.end++ {
		record := j.dlqRecord(j.end, contents[j.end], now)
		if size += sizeOf(record); size > maxBytes && len(records) > 0 {
			break
		}
		records = append(records, record)
	}
	built := batch.Build(batch.Options{}, records...)
	if len(built) > limit { // The record may have fitted into its source topic only because it was compressed.
		built = batch.Build(batch.Options{Codec: batch.Gzip}, records...)
	}
	return built, nil
}

func sizeOf(r batch.Record) int {
	size := overhead + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += len(h.Key) + len(h.Value) + overhead/4
	}
	return size
}

// dlqRecord returns the DLQ record for the source record at offset. content is zero if nothing is copied.
func (j *job) dlqRecord(offset protocol.Offset, content batch.Record, now time.Time) batch.Record {
	reason := reasonExhausted
	if j.Rejected {
		reason = reasonRejected
	}
	for _, cause := range j.Causes {
		if cause.First <= offset && offset <= cause.Last {
			reason = cause.Cause
		}
	}
	record := batch.Record{Timestamp: now.UnixMilli(), Key: content.Key, Value: content.Value}
	for _, h := range content.Headers {
		// The source may itself be a DLQ record, and the dead-letter topic may be a queue of another group.
		if !strings.HasPrefix(h.Key, jobs.LetterPrefix) && h.Key != jobs.DeliverTo {
			record.Headers = append(record.Headers, h)
		}
	}
	add := func(key, value string) {
		record.Headers = append(record.Headers, batch.RecordHeader{Key: key, Value: []byte(value)})
	}
	add(jobs.LetterTopic, j.Source.Topic)
	add(jobs.LetterPartition, strconv.Itoa(int(j.Source.Partition)))
	add(jobs.LetterOffset, strconv.FormatInt(int64(offset), 10))
	add(jobs.LetterGroup, j.Group)
	add(jobs.LetterDeliveries, strconv.Itoa(int(j.Deliveries)))
	add(jobs.LetterMessage, reason)
	return record
}

// read reads the job's source records from its next offset through last, up to about maxBytes. It returns
// them by offset, together with the last offset that the read has covered.
func (j *job) read(last protocol.Offset, maxBytes, maxRecord int,
) (map[protocol.Offset]batch.Record, protocol.Offset, error) {
	contents, view := map[protocol.Offset]batch.Record{}, j.Source.View()
	if j.next < view.Start() {
		return contents, min(last, view.Start()-1), nil
	}
	region, err := view.Read(j.next, maxBytes, true)
	if err != nil || region.Length == 0 {
		return contents, last, err
	}
	defer region.Release()
	data := make([]byte, region.Length)
	if _, err := region.ReadAt(data, 0); err != nil {
		return nil, last, err
	}
	size, full := 0, false
	for next := j.next; next <= last && !full; {
		b, rest, err := batch.Split(data)
		if err != nil || b == nil { // the rest comes with the next write
			return contents, max(j.next, min(last, next-1)), nil
		}
		if data, next = rest, b.NextOffset(); b.IsControl() {
			continue
		}
		err = b.Read(maxRecord, func(r *batch.Record) bool {
			if r.Omitted > 0 && r.Offset >= j.next && r.Offset <= last && j.NeedsContent {
				full, last = true, r.Offset-1
				return false
			}
			if r.Offset < j.next || r.Offset > last || r.Omitted > 0 {
				return r.Offset < last
			}
			if size += sizeOf(*r); size > maxBytes && len(contents) > 0 {
				full, last = true, r.Offset-1
				return false
			}
			contents[r.Offset] = batch.Record{
				Key: slices.Clone(r.Key), Value: slices.Clone(r.Value), Headers: cloned(r.Headers),
			}
			return true
		})
		if err != nil && j.NeedsContent { // Otherwise a broken batch has no contents.
			return nil, last, err
		}
	}
	if last < j.next {
		return nil, last, errTooLarge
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
