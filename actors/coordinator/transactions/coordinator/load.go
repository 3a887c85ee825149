package coordinator

import (
	"bytes"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// loader is the state of one pass over the coordinator's log.
type loader struct {
	coordinatorkit.Load
	begun time.Time
	found map[string]loaded // the newest value of each id
}

// loaded is a value of the log, with the leader epoch in which it was written.
type loaded struct {
	value []byte
	epoch protocol.LeaderEpoch
}

// read starts to load the log. A predecessor may have left writes in flight, so the load first waits until
// the Raft group has decided all earlier proposals.
func (a *Actor) read(c *kit.Context) {
	a.loader = &loader{begun: c.Now(), found: map[string]loaded{}}
	a.proposals.Barrier(c, a.options.Replica.Core, a.options.Epoch)
}

// resumeLoad repeats the step of the load that has failed.
func (a *Actor) resumeLoad(c *kit.Context) {
	barrier := func() { a.proposals.Barrier(c, a.options.Replica.Core, a.options.Epoch) }
	if a.loader != nil && a.loader.Resume(barrier) {
		a.onReadOn(c)
	}
}

// onReadOn reads the next chunk, or begins to coordinate after the last one.
func (a *Actor) onReadOn(c *kit.Context) {
	if r := a.loader; r != nil && r.ReadOn(c, a.options.Replica.View(), systemtopics.Transactions, r.batch) {
		a.load(c, r)
	}
}

// load takes over the records that were read. A value that cannot be decoded is logged and skipped: its
// decision is lost, and an operator has to end the transaction.
func (a *Actor) load(c *kit.Context, r *loader) {
	a.loader = nil
	for id, newest := range kit.InOrder(r.found) {
		c.Advance()
		record, err := readRecord(newest.value)
		if err != nil {
			c.Log().Error().Err(err).Str("id", id).
				Msg("skipped a record of __transaction_state that cannot be decoded")
			continue
		}
		if replica := a.options.Replica; len(replica.Former) > 0 && uint64(newest.epoch) < replica.FirstTerm {
			record.Recovered = true
		}
		a.core.load(id, &record)
	}
	c.Guard(a.options.Loaded)
	event := c.Log().Debug()
	if len(r.found) > 0 {
		event = c.Log().Info()
	}
	event.Int("ids", len(r.found)).Dur("took", c.Now().Sub(r.begun)).Msg("coordinating transactions")
	a.core.resume(c.Now())
}

func (r *loader) batch(b batch.Batch) error {
	if b.IsControl() {
		return nil
	}
	return b.Records(func(record batch.Record) bool {
		id, is := readKey(record.Key)
		switch {
		case !is:
		case record.Value == nil:
			delete(r.found, id)
		default:
			r.found[id] = loaded{bytes.Clone(record.Value), b.LeaderEpoch()}
		}
		return true
	})
}
