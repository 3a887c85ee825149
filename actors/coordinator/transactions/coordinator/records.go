package coordinator

import (
	"encoding/binary"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/protocol/batch"
)

// The records of __transaction_state have Kafka's own format, so tools that read the topic work:
//
//	key      | version int16 0 | transactional id |
//	value    | version int16 0 or 1 | producer id | producer epoch | timeout | state | partitions by topic |
//	         | last update | start |
//	         from version 1 on, tagged: 0 previous producer id, 1 next producer id, 2 client's txn version,
//	         and additions of Chronik: 10000 the previous epoch of the producer, 10001 (empty) Recovered
//	value    null: the id is gone
//
// Version 1 is written once transaction.version is above 0. Keys of other versions are ignored. An id belongs
// to the partition that a consumer group of that name would have.

// keyVersion is the one version of keys.
const keyVersion = 0

// These are additional fields of Chronik, which Kafka's readers skip. Kafka numbers its own without gaps, and
// will not reach these numbers.
const (
	lastEpochTag = 10_000
	recoveredTag = 10_001
)

// readKey returns the transactional id that a key stands for, false if it stands for something else.
func readKey(data []byte) (string, bool) {
	if len(data) < 2 || binary.BigEndian.Uint16(data) != keyVersion {
		return "", false
	}
	var key kmsg.TxnMetadataKey
	if key.ReadFrom(data) != nil {
		return "", false
	}
	return key.TransactionalID, true
}

// readRecord decodes a value.
func readRecord(data []byte) (transaction.Record, error) {
	value := kmsg.NewTxnMetadataValue()
	if err := value.ReadFrom(data); err != nil {
		return transaction.Record{}, err
	}
	state := transaction.State(value.State)
	switch {
	case value.Version > 1:
		return transaction.Record{}, fmt.Errorf("value of version %d, want at most 1", value.Version)
	case !state.Valid():
		return transaction.Record{}, fmt.Errorf("there is no state %d", state)
	}
	r := transaction.Record{
		Producer: transaction.Producer{ID: value.ProducerID, Epoch: value.ProducerEpoch},
		Previous: value.PreviousProducerID, Next: value.NextProducerID, LastEpoch: transaction.NoEpoch,
		TimeoutMillis: value.TimeoutMillis, State: state,
		Started: value.StartTimestamp, Updated: value.LastUpdateTimestamp,
		ClientVersion: value.ClientTransactionVersion,
	}
	value.UnknownTags.Each(func(tag uint32, data []byte) {
		if tag == lastEpochTag && len(data) == 2 {
			r.LastEpoch = int16(binary.BigEndian.Uint16(data))
		}
		r.Recovered = r.Recovered || tag == recoveredTag
	})
	var partitions []transaction.TopicPartition
	for _, topic := range value.Topics {
		for _, p := range topic.Partitions {
			partitions = append(partitions, transaction.TopicPartition{Topic: topic.Topic, Partition: p})
		}
	}
	r.SetPartitions(partitions)
	return r, nil
}

// recordOf encodes the record of a transactional id, or a tombstone if r is nil. txnVersion is the cluster's
// transaction.version.
func recordOf(id string, r *transaction.Record, txnVersion int16) batch.Record {
	key := kmsg.TxnMetadataKey{Version: keyVersion, TransactionalID: id}
	record := batch.Record{Key: key.AppendTo(nil)}
	if r == nil {
		return record
	}
	value := kmsg.NewTxnMetadataValue()
	value.Version = min(txnVersion, 1)
	value.ProducerID, value.ProducerEpoch = r.Producer.ID, r.Producer.Epoch
	value.PreviousProducerID, value.NextProducerID = r.Previous, r.Next
	value.TimeoutMillis, value.State = r.TimeoutMillis, kmsg.TransactionState(r.State)
	value.LastUpdateTimestamp, value.StartTimestamp = r.Updated, r.Started
	value.ClientTransactionVersion = r.ClientVersion
	if r.LastEpoch != transaction.NoEpoch {
		value.UnknownTags.Set(lastEpochTag, binary.BigEndian.AppendUint16(nil, uint16(r.LastEpoch)))
	}
	if r.Recovered {
		value.UnknownTags.Set(recoveredTag, []byte{})
	}
	if r.State != transaction.Empty {
		value.Topics = topics(r.Partitions)
	}
	record.Value = value.AppendTo(nil)
	return record
}

// topics groups sorted partitions by topic. The result is never nil, because a null list stands for the state
// Empty.
func topics(partitions []transaction.TopicPartition) []kmsg.TxnMetadataValueTopic {
	list := []kmsg.TxnMetadataValueTopic{}
	for _, tp := range partitions {
		if len(list) == 0 || list[len(list)-1].Topic != tp.Topic {
			topic := kmsg.NewTxnMetadataValueTopic()
			topic.Topic = tp.Topic
			list = append(list, topic)
		}
		last := &list[len(list)-1]
		last.Partitions = append(last.Partitions, tp.Partition)
	}
	return list
}
