package eventstore

import (
	"cmp"
	"fmt"
	"sync"

	"google.golang.org/protobuf/proto"
)

// incarnation is a persistence.ProviderState. It remembers how far its actor knows the history, and makes
// that the condition of each write.
type incarnation struct {
	store *Store
	id    string // If it is set, it replaces the name in every call.

	mu         sync.Mutex
	known      map[string]entry
	recovering bool // from Restart to GetEvents, which must see the same history as GetSnapshot
}

// Restart begins a recovery.
func (c *incarnation) Restart() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.known, c.recovering = nil, true
}

// GetSnapshotInterval returns Options.SnapshotInterval.
func (c *incarnation) GetSnapshotInterval() int { return c.store.options.SnapshotInterval }

// GetSnapshot returns the latest snapshot, and the index of the first event that it does not include.
func (c *incarnation) GetSnapshot(name string) (snapshot any, eventIndex int, ok bool) {
	name = c.historyName(name)
	e := c.mustLookUp(name)
	c.checkRecovery(name, e)
	if e.snapshotIndex == none {
		return nil, 0, false
	}
	snapshot, err := c.store.partitionOf(name).readSnapshot(name, e)
	must(err, "read the snapshot", name)
	return snapshot, int(e.snapshotIndex), true
}

// GetEvents calls deliver for the events with start <= index < end. An end of 0 means no limit.
func (c *incarnation) GetEvents(name string, start, end int, deliver func(any)) {
	const action = "replay the events"
	name = c.historyName(name)
	c.mu.Lock()
	e, ok := c.known[name]
	ok, c.recovering = ok && c.recovering, false
	c.mu.Unlock()
	if !ok {
		e = c.mustLookUp(name)
	}
	from, to := int64(max(0, start)), e.next
	if end != 0 {
		to = min(to, int64(end))
	}
	if from >= to {
		return
	}
	if first := e.firstReadable(); from < first {
		must(fmt.Errorf("%w: events %d to %d were deleted", ErrGap, from, first-1), action, name)
	}
	must(c.store.partitionOf(name).replay(name, link{e.next - 1, e.last}, from, to, deliver), action, name)
}

// PersistEvent returns once the event is part of the history.
func (c *incarnation) PersistEvent(name string, index int, event proto.Message) {
	const action = "persist an event"
	name = c.historyName(name)
	body, err := encodeMessage(event)
	must(err, action, name)
	r := c.mustFollow(kindEvent, name, index)
	r.body = body
	result, err := c.store.partitionOf(name).commit(r)
	must(err, action, name)
	c.remember(name, result.after)
}

// PersistSnapshot replaces the snapshot with one that includes the events before index.
func (c *incarnation) PersistSnapshot(name string, index int, snapshot proto.Message) {
	const action = "persist a snapshot"
	name = c.historyName(name)
	body, err := encodeMessage(snapshot)
	must(err, action, name)
	commit := c.mustFollow(kindCommitSnapshot, name, index)
	must(c.store.partitionOf(name).writeSnapshot(commit, body), action, name)
}

func (c *incarnation) historyName(name string) string { return cmp.Or(c.id, withoutReplacement(name)) }

// checkRecovery refuses to start an actor with an empty history under a generated name. A history that is
// already stored under such a name stays readable.
func (c *incarnation) checkRecovery(name string, e entry) {
	c.mu.Lock()
	recovering := c.recovering
	c.mu.Unlock()
	if !recovering || c.id != "" {
		return
	}
	if e.empty() {
		c.mustAccept(name, c.store.checkWrite(name, e))
		return
	}
	refusal := c.store.checkWrite(name, e)
	if err := cmp.Or(refusal, checkName(name)); err != nil {
		c.store.options.Logger.Warn("eventstore: the history may be another actor's",
			"actor", name, "writable", refusal == nil, "error", err)
	}
}

// mustAccept also logs its error, because protoactor-go's supervisors restart and stop an actor in silence.
func (c *incarnation) mustAccept(name string, err error) {
	if err != nil {
		c.store.options.Logger.Error("eventstore: the actor needs a persistence id", "actor", name, "error", err)
	}
	must(err, "keep the history", name)
}

// mustFollow returns a record whose condition is that the history ends where this incarnation saw it end.
// It refuses a name by which a later incarnation might not find the history.
func (c *incarnation) mustFollow(k kind, name string, index int) record {
	c.mu.Lock()
	e, ok := c.known[name]
	c.recovering = false
	c.mu.Unlock()
	if !ok {
		e = c.mustLookUp(name)
	}
	if c.id == "" {
		c.mustAccept(name, c.store.checkWrite(name, e))
	}
	if index < 0 || int64(index) > e.next {
		must(fmt.Errorf("%w: got index %d, and the next is %d", ErrGap, index, e.next), "extend the history", name)
	}
	return record{key: name, kind: k, index: int64(index), previous: e.last}
}

// mustLookUp returns the current entry, and makes it the condition of the next write.
func (c *incarnation) mustLookUp(name string) entry {
	e := c.mustFind(name)
	c.remember(name, e)
	return e
}

func (c *incarnation) mustFind(name string) entry {
	const action = "find the history"
	if len(name) > maxNameBytes {
		must(fmt.Errorf("the name is longer than %d bytes", maxNameBytes), action, name)
	}
	e, err := c.store.partitionOf(name).lookup(name)
	must(err, action, name)
	return e
}

func (c *incarnation) remember(name string, e entry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.known == nil {
		c.known = map[string]entry{}
	}
	c.known[name] = e
}

func must(err error, action, name string) {
	if err != nil {
		panic(fmt.Errorf("eventstore: %s of %q: %w", action, name, err))
	}
}
