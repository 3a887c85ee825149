package membership

import (
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/protocol/batch"
)

// Outbox collects the records that a group writes to the log, until its actor takes them.
type Outbox struct {
	Group  string
	queued []batch.Record
}

// Write queues a record for the log. A nil value is a tombstone.
func (o *Outbox) Write(kind records.Kind, name string, value []byte) {
	o.queued = append(o.queued, records.EpochGroupKey{Kind: kind, Group: o.Group, Name: name}.Record(value))
}

// Take returns the records of the calls since the last Take. They must be written atomically.
func (o *Outbox) Take() []batch.Record {
	queued := o.queued
	o.queued = nil
	return queued
}
