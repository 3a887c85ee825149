package chroniktest

import (
	"cmp"
	"fmt"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// Stored returns a Ledger that reads a topic whenever it is used. It has the records that a consumer with the
// isolation level read_committed gets, one partition after the other.
func (b *Broker) Stored(topic string) *Ledger {
	return &Ledger{of: b, read: func() (entries []Entry, err error) {
		partitions, err := b.awaitPartitions(topic, startTime)
		for index := int32(0); err == nil && int(index) < len(partitions); index++ {
			entries, err = b.appendPartition(entries, topic, index)
		}
		if err != nil {
			return nil, fmt.Errorf("read topic %q: %w", topic, err)
		}
		return entries, nil
	}}
}

// appendPartition reads up to the high watermark that it first finds, so that a running producer cannot keep
// it busy. An open transaction ends the read earlier.
func (b *Broker) appendPartition(entries []Entry, topic string, index int32) ([]Entry, error) {
	for offset, end := int64(0), int64(-1); offset != end; {
		var fetched broker.Fetched
		err := b.retry(startTime, func() (err error) {
			fetched, err = b.fetch(topic, index, offset)
			if protocol.CodeOf(err) == protocol.OffsetOutOfRange && offset < fetched.LogStart {
				offset = fetched.LogStart
			}
			return err
		})
		if err != nil || fetched.Next == offset {
			return entries, err
		}
		for _, record := range fetched.Records {
			entries = append(entries, Entry{string(record.Key), string(record.Value)})
		}
		if end < 0 {
			end = fetched.HighWatermark
		}
		offset = min(fetched.Next, end)
	}
	return entries, nil
}

func (b *Broker) fetch(topic string, index int32, offset int64) (broker.Fetched, error) {
	leader, err := b.awaitLeader(topic, index, 0)
	if err != nil {
		return broker.Fetched{}, err
	}
	fetched, err := askNode[broker.Fetched](leader, func(replyTo kit.Address) any {
		return broker.Fetch{Topic: topic, Partition: index, Offset: offset, Committed: true, ReplyTo: replyTo}
	})
	return fetched, cmp.Or(err, fetched.Err)
}
