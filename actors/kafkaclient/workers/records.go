package workers

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/local/pull"
	"github.com/chronik-go/chronik/protocol/batch"
)

// onAcquired queues the acquired records of a partition. An offset without a record, such as a transaction
// marker, is acknowledged as a gap. An offset that cannot be decoded fails, because a gap is final.
func (m *member) onAcquired(c *kit.Context, s *session, id partitionID,
	p *kmsg.ShareFetchResponseTopicPartition,
) {
	partition := kafkaclient.Partition{Topic: s.known[id], Index: id.index}
	var records []*acquired
	for _, span := range p.AcquiredRecords {
		if m.rules.assumed { // No record is delivered beyond the limit.
			m.rules.deliveries = max(m.rules.deliveries, int(span.DeliveryCount))
		}
		for offset := span.FirstOffset; offset <= span.LastOffset; offset++ {
			key := recordID{id, offset}
			if earlier := s.held[key]; earlier != nil { // Its lock was lost.
				if p := m.pauses.byRecord[key]; p == nil || p.record != earlier { // Its job goes on with the new lock.
					earlier.locked, earlier.job.Delivery = s.sent, int(span.DeliveryCount)
					continue
				}
			}
			record := &acquired{
				recordID: key, session: s, since: s.sent, locked: s.sent, ack: release,
				job: Job{Partition: partition, Delivery: int(span.DeliveryCount)},
			}
			s.held[key], records = record, append(records, record)
		}
	}
	slices.SortFunc(records, func(a, b *acquired) int { return cmp.Compare(a.offset, b.offset) })
	if state := m.assigned[id]; state != nil && len(records) > 0 {
		state.window.onAcquired(records[len(records)-1].offset, p.Records, s.sent)
	}
	err := decode(p.Records, records)
	for _, record := range records {
		switch record.ack {
		case gap:
			m.onFinished(record, gap)
		case release:
			record.ack = renew
			m.onFailed(c, record,
				failure{kafkaclient.RequestFailed, fmt.Errorf("decode the record: %w", err), byBackoff})
		default:
			if !m.resumePause(record) && !m.deferLastAttempt(record, s.sent) {
				m.pool.enqueue(record)
			}
		}
	}
}

// decode fills in ascending records from the batches in data, and returns the first error. It sets their ack
// to renew if they exist, and to gap if they do not. The records of damaged batches keep their ack.
func decode(data []byte, records []*acquired) (failure error) {
	damaged := false // the previous batch, so offsets before the current batch may have records
	for len(records) > 0 {
		one, rest, err := batch.Split(data)
		if one == nil {
			return cmp.Or(failure, err, fmt.Errorf("the response lacks offset %d", records[0].offset))
		}
		data = rest
		if one, err = one.Verified(); err == nil {
			for damaged && len(records) > 0 && records[0].offset < int64(one.BaseOffset()) {
				records = records[1:]
			}
			n := 0
			for n < len(records) && records[n].offset < int64(one.NextOffset()) {
				n++
			}
			err, records = decodeBatch(one, records[:n]), records[n:]
		}
		damaged, failure = err != nil, cmp.Or(failure, err)
	}
	return failure
}

func decodeBatch(one batch.Batch, records []*acquired) error {
	if left := records; len(left) > 0 && !one.IsControl() {
		_, err := one.RecordsInPlace(func(r *batch.Record) {
			for len(left) > 0 && left[0].offset < int64(r.Offset) {
				left = left[1:]
			}
			if len(left) > 0 && left[0].offset == int64(r.Offset) {
				left[0].job.Record, left[0].size, left[0].ack = pull.CopyRecord(r), r.MaxSize(), renew
			}
		})
		if err != nil {
			return err
		}
	}
	for _, record := range records {
		if record.ack != renew {
			record.ack = gap
		}
	}
	return nil
}
