package coordinator

import (
	"bytes"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/coordinator/groups/offsets"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/protocol/batch"
)

// loader is the state of one pass over the coordinator's log.
type loader struct {
	coordinatorkit.Load
	only   map[string]bool // groups to load; nil: all
	begun  time.Time
	found  map[string]*groupactor.State
	open   map[int64]map[*groupactor.State]bool // groups with pending offsets, by producer id
	recent []*groupactor.State                  // the last unpackedGroups groups, oldest first
	broken int                                  // values that could not be read
}

// read starts to load the log. A predecessor may have left writes in flight, so the load first waits until
// the Raft group has decided all earlier proposals.
func (a *Actor) read(c *kit.Context, only map[string]bool) {
	a.loader = &loader{
		only: only, begun: c.Now(), found: map[string]*groupactor.State{},
		open: map[int64]map[*groupactor.State]bool{},
	}
	a.proposals.Barrier(c, a.options.Replica.Core, a.options.Epoch)
}

// resumeLoad repeats the step of the load that has failed.
func (a *Actor) resumeLoad(c *kit.Context) {
	barrier := func() { a.proposals.Barrier(c, a.options.Replica.Core, a.options.Epoch) }
	if a.loader != nil && a.loader.Resume(barrier) {
		a.onReadOn(c)
	}
}

// onReadOn reads the next chunk, or builds the groups after the last one.
func (a *Actor) onReadOn(c *kit.Context) {
	r := a.loader
	if r == nil || !r.ReadOn(c, a.options.Replica.View(), systemtopics.Offsets, r.batch) {
		return
	}
	a.loader = nil
	if r.broken > 0 {
		c.Log().Error().Int("records", r.broken).
			Msg("skipped records of __consumer_offsets that cannot be decoded")
	}
	a.markers.from(r.End)
	a.markers.watched = false
	for id, state := range kit.InOrder(r.found) {
		if !state.Empty() {
			a.restore(c, id, *state)
		}
	}
	for id := range r.only {
		delete(a.reloading, id)
	}
	if r.only == nil {
		a.loaded = true
		c.Guard(a.options.Loaded)
		event := c.Log().Debug()
		groups := len(a.groups) + len(a.idle.byID)
		if groups > 0 {
			event = c.Log().Info()
		}
		event.Int("groups", groups).Dur("took", c.Now().Sub(r.begun)).Msg("coordinating groups")
	}
	a.maybeReload(c)
	a.follow(c)
}

// batch applies the records of one batch. Transactional offsets stay pending until their marker.
func (r *loader) batch(b batch.Batch) error {
	if b.IsControl() {
		if commit, ends := b.Ends(); ends {
			r.ended(b.ProducerID(), int64(b.BaseOffset()), commit)
		}
		return nil
	}
	return b.Records(func(record batch.Record) bool {
		switch key := records.Key(record.Key).(type) {
		case records.OffsetKey:
			r.offset(b, key, record.Value)
		case records.GroupKey:
			if state := r.state(key.Group); state != nil {
				state.Record = bytes.Clone(record.Value)
			}
		case records.EpochGroupKey:
			r.epochGroupRecord(key, record)
		}
		return true
	})
}

// ended applies a producer's transaction marker to all groups with pending offsets.
func (r *loader) ended(producer, at int64, commit bool) {
	for state := range r.open[producer] {
		state.Pending.End(producer, at, commit, &state.Offsets)
	}
	delete(r.open, producer)
}

func (r *loader) offset(b batch.Batch, key records.OffsetKey, value []byte) {
	state := r.state(key.Group)
	if state == nil {
		return
	}
	at := offsets.TopicPartition{Topic: key.Topic, Partition: key.Partition}
	if value == nil {
		state.Offsets.Remove(at)
		state.Pending.Remove(at)
		return
	}
	o, err := records.ReadOffset(value)
	if err != nil {
		r.broken++
		return
	}
	o.At = int64(b.BaseOffset())
	if !b.IsTransactional() {
		state.Offsets.Put(at, o)
		return
	}
	producer := b.ProducerID()
	state.Pending.Put(producer, at, o)
	if r.open[producer] == nil {
		r.open[producer] = map[*groupactor.State]bool{}
	}
	r.open[producer][state] = true
}

// epochGroupRecord applies a record of a consumer, share or streams group.
func (r *loader) epochGroupRecord(key records.EpochGroupKey, record batch.Record) {
	state, value := r.state(key.Group), record.Value
	switch {
	case state == nil:
	case value == nil:
		delete(state.EpochRecords, key)
	case state.EpochRecords == nil:
		state.EpochRecords = map[records.EpochGroupKey][]byte{key: bytes.Clone(value)}
	default:
		state.EpochRecords[key] = bytes.Clone(value)
	}
	if state != nil && key.Kind == records.EpochKind {
		state.Since = time.UnixMilli(record.Timestamp)
	}
}

// unpackedGroups is after how many further groups a load packs the offsets of a group. An abandoned group has
// no records after that, and one that has is unpacked once.
const unpackedGroups = 32

// state returns the loaded state of a group, creating it if needed. It returns nil if this load excludes the
// group.
func (r *loader) state(group string) *groupactor.State {
	if r.only != nil && !r.only[group] {
		return nil
	}
	state := r.found[group]
	if state == nil {
		state = &groupactor.State{}
		r.found[group] = state
		if r.recent = append(r.recent, state); len(r.recent) > unpackedGroups {
			r.recent[0].Offsets.Pack()
			r.recent = r.recent[1:]
		}
	}
	return state
}
