package salvage

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/logsalvage"
)

// coordinators knows the transactions that the coordinators of a single node will end. If their log has lost
// records, any other open transaction would hold up the readers of its partition for ever.
type coordinators struct {
	damaged bool
	latest  map[string]coordinated // by key, in the partition that is being read
	ending  map[participant]bool
}

type coordinated struct {
	offset protocol.Offset
	value  kmsg.TxnMetadataValue
}

type participant struct {
	producer  int64
	topic     string
	partition int32
}

// attach has the examination of a replica feed c, or ask it. A member lacks the other nodes' coordinators.
func (c *coordinators) attach(in *logsalvage.Input, r *replica, member bool) {
	switch {
	case member:
	case r.Topic == image.TransactionsTopic:
		c.latest, in.OnBatch = map[string]coordinated{}, c.read
	case c.damaged:
		in.Abandoned = func(producer int64) bool { return !c.ending[participant{producer, r.Topic, r.Partition}] }
	}
}

func (c *coordinators) read(b batch.Batch) {
	_ = b.Records(func(record batch.Record) bool { // The coordinator cannot use what fails here either.
		value := kmsg.NewTxnMetadataValue()
		if delete(c.latest, string(record.Key)); record.Value != nil && value.ReadFrom(record.Value) == nil {
			c.latest[string(record.Key)] = coordinated{b.BaseOffset(), value}
		}
		return true
	})
}

// examined evaluates the records of a replica, if it has read any. It deletes the transactional ids that may
// have lost a later record, so that they get new producer ids. Partitions would refuse an outdated epoch, and
// an outdated decision to commit might be applied to the producer's next transaction.
func (c *coordinators) examined(r *replica) {
	if c.latest == nil {
		return
	}
	if c.ending == nil {
		c.ending = map[participant]bool{}
	}
	var lostBelow protocol.Offset
	for _, f := range r.log.Findings {
		lostBelow = max(lostBelow, f.Next)
	}
	for _, key := range slices.Sorted(maps.Keys(c.latest)) {
		last := c.latest[key]
		if last.offset < lostBelow {
			r.log.AddTombstone([]byte(key), last.value.LastUpdateTimestamp)
			continue
		}
		state := last.value.State
		decided := state == kmsg.TransactionStatePrepareCommit || state == kmsg.TransactionStatePrepareAbort
		if state != kmsg.TransactionStateOngoing && !decided {
			continue
		}
		for _, topic := range last.value.Topics {
			for _, index := range topic.Partitions {
				c.ending[participant{last.value.ProducerID, topic.Topic, index}] = true
			}
		}
	}
	c.latest, c.damaged = nil, c.damaged || lostBelow > 0
}
