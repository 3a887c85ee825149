package coordinator

import (
	"bytes"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// loader is the state of one pass over the coordinator's log.
type loader struct {
	next  protocol.Offset
	end   protocol.Offset
	begun time.Time
	log   coordinatorkit.LogReader
	found map[string]loaded // the newest value of each id

	refused  bool // The barrier has failed.
	reading  bool // The barrier has succeeded.
	advanced bool // A chunk was read since the last check.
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

// onBarrier starts to read the log up to its current end, or schedules a retry if the barrier has failed.
func (a *Actor) onBarrier(c *kit.Context, code protocol.Code) {
	if code != protocol.None {
		a.loader.refused = true
		return
	}
	view := a.options.Replica.View()
	a.loader.next, a.loader.end = view.Start(), view.End()
	a.loader.reading = true
	c.Self().Tell(readOn{})
}

// resumeLoad repeats the step of the load that has failed or was lost.
func (a *Actor) resumeLoad(c *kit.Context) {
	switch r := a.loader; {
	case r == nil:
	case r.refused:
		r.refused = false
		a.proposals.Barrier(c, a.options.Replica.Core, a.options.Epoch)
	case r.advanced:
		r.advanced = false
	default:
		a.onReadOn(c)
	}
}

// onReadOn reads the next chunk, or begins to coordinate after the last one.
func (a *Actor) onReadOn(c *kit.Context) {
	r := a.loader
	if r == nil || !r.reading {
		return
	}
	if r.next >= r.end {
		a.load(c, r)
		return
	}
	if err := r.readChunk(a.options.Replica.View()); err != nil {
		c.Log().Error().Err(err).Int64("offset", int64(r.next)).
			Msg("cannot read __transaction_state; retrying")
		return
	}
	r.advanced = true
	c.Self().Tell(readOn{})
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

// readChunk reads and applies the next chunk of the log.
func (r *loader) readChunk(view *partitionlog.View) (err error) {
	r.next, err = r.log.ReadChunk(view, r.next, r.end, r.batch)
	return err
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
