package eventstore

// DeleteEvents deletes the existing events with index <= through. Recovery goes on replaying those of them
// that no snapshot includes. A history without events and without a snapshot is erased.
func (c *incarnation) DeleteEvents(name string, through int) {
	const action = "delete events"
	name = c.historyName(name)
	e := c.mustFind(name)
	if keep := min(int64(through), e.next-1) + 1; keep > e.first {
		r := record{key: name, kind: kindDeleteEvents, index: keep, previous: e.last}
		result, err := c.store.partitionOf(name).commit(r)
		must(err, action, name)
		c.rememberDeletion(name, result)
	}
}

// DeleteSnapshots deletes the snapshot if its index is at most through. Recovery then replays all events,
// unless all of them are deleted, which erases the history.
func (c *incarnation) DeleteSnapshots(name string, through int) {
	const action = "delete the snapshot"
	name = c.historyName(name)
	p, e := c.store.partitionOf(name), c.mustFind(name)
	if e.snapshotOffset == none || e.snapshotIndex > int64(through) {
		return
	}
	if e.snapshotIndex != none { // Otherwise an earlier call may have failed before its tombstone.
		result, err := p.commit(record{key: name, kind: kindDeleteSnapshot, target: e.snapshotOffset})
		must(err, action, name)
		c.rememberDeletion(name, result)
	}
	must(p.removeSnapshot(name, e.snapshotID), action, name)
}

// rememberDeletion leaves an outdated incarnation outdated, because a deletion shows it no events.
func (c *incarnation) rememberDeletion(name string, result outcome) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e, ok := c.known[name]; ok && e.last == result.before.last {
		c.known[name] = result.after
	}
}
