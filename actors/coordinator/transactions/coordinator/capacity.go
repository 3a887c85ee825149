package coordinator

import (
	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/internal/capacity"
)

// hasRoomFor reports whether the coordinator and its node can take a new transactional id.
func (c *core) hasRoomFor(id string) bool {
	if c.settings.MaxIDs > 0 && len(c.transactions) >= c.settings.MaxIDs {
		return false
	}
	return c.settings.Account.Admit(capacity.TransactionalIDs, capacity.UserOf(id), footprintOf(id).Bytes) == nil
}

func footprintOf(id string) capacity.Amount {
	return capacity.Of(1, capacity.TransactionalIDBytes+len(id))
}

func (c *core) put(id string, t *transaction.Transaction) {
	if c.transactions[id] == nil {
		c.ledger.Add(capacity.TransactionalIDs, capacity.UserOf(id), footprintOf(id))
	}
	c.transactions[id] = t
}

func (c *core) remove(id string) {
	if c.transactions[id] != nil {
		c.ledger.Add(capacity.TransactionalIDs, capacity.UserOf(id), footprintOf(id).Negated())
	}
	delete(c.transactions, id)
}
