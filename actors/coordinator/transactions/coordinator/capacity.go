package coordinator

import (
	"cmp"

	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/internal/capacity"
)

const (
	// partitionBytes is the memory of a partition in a transaction, apart from the name of its topic.
	partitionBytes = 32
	// partitionsStep is the unit in which partitions count. A transaction with a few of them thus stays clear
	// of the lock of the account.
	partitionsStep = 512
)

// hasRoomFor reports whether the coordinator and its node can take a new transactional id.
func (c *core) hasRoomFor(id string) bool {
	if c.settings.MaxIDs > 0 && len(c.transactions) >= c.settings.MaxIDs {
		return false
	}
	return c.settings.Account.Admit(capacity.TransactionalIDs, capacity.UserOf(id), footprintOf(id).Bytes) == nil
}

// hasRoomForPartitions reports whether the node can take those of the partitions that a transaction lacks.
func (c *core) hasRoomForPartitions(
	id string, r *transaction.Record, more []transaction.TopicPartition,
) bool {
	bytes := sizeOf(r.Partitions, nil) + sizeOf(more, r.Has)
	growth := bytes - bytes%partitionsStep - c.partitionBytes[id]
	return growth <= 0 ||
		c.settings.Account.AdmitGrowth(capacity.TransactionalIDs, capacity.UserOf(id), growth) == nil
}

// sizeOf returns the memory of partitions, without those that skips selects. skips may be nil.
func sizeOf(list []transaction.TopicPartition, skips func(transaction.TopicPartition) bool) (bytes int64) {
	topic := ""
	for _, tp := range list {
		if skips != nil && skips(tp) {
			continue
		}
		if bytes += partitionBytes; tp.Topic != topic {
			topic, bytes = tp.Topic, bytes+int64(len(tp.Topic))
		}
	}
	return bytes
}

func footprintOf(id string) capacity.Amount {
	return capacity.Of(1, capacity.TransactionalIDBytes+len(id))
}

func (c *core) put(id string, t *transaction.Transaction) {
	if c.transactions[id] == nil {
		c.ledger.Add(capacity.TransactionalIDs, capacity.UserOf(id), footprintOf(id))
	}
	c.transactions[id] = t
	c.chargePartitions(id)
}

func (c *core) remove(id string) {
	if c.transactions[id] != nil {
		c.ledger.Add(capacity.TransactionalIDs, capacity.UserOf(id), footprintOf(id).Negated())
	}
	delete(c.transactions, id)
	c.chargePartitions(id)
}

// chargePartitions brings the ledger up to date with the partitions of the newest record of an id.
func (c *core) chargePartitions(id string) {
	bytes := int64(0)
	if t := c.transactions[id]; t != nil {
		record, _ := t.Pending()
		bytes = sizeOf(cmp.Or(record, t.Record()).Partitions, nil)
		bytes -= bytes % partitionsStep
	}
	change := bytes - c.partitionBytes[id]
	if change == 0 {
		return
	}
	c.ledger.Add(capacity.TransactionalIDs, capacity.UserOf(id), capacity.Amount{Bytes: change})
	if c.partitionBytes[id] = bytes; bytes == 0 {
		delete(c.partitionBytes, id)
	}
}
