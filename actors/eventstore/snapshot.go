package eventstore

import (
	"errors"
	"fmt"
	"math/rand/v2"

	"google.golang.org/protobuf/proto"
)

// snapshotKey differs for each snapshot. With the name alone as the key, compaction would let the late write
// of an outdated incarnation replace the snapshot that counts.
func snapshotKey(name string, id int64) string { return fmt.Sprintf("%s/%016x", name, id) }

// writeSnapshot stores the snapshot that commit describes, commits it, and removes its predecessor.
func (p *partition) writeSnapshot(commit record, body []byte) (err error) {
	commit.id = rand.Int64()
	value := record{kind: kindSnapshot, id: commit.id, body: body}.value()
	if commit.target, err = p.snapshots.append(snapshotKey(commit.key, commit.id), value); err != nil {
		return err
	}
	result, err := p.commit(commit)
	var removal error
	if errors.Is(err, ErrConflict) {
		removal = p.removeSnapshot(commit.key, commit.id)
	} else if err == nil && result.before.snapshotOffset != none {
		removal = p.removeSnapshot(commit.key, result.before.snapshotID)
	}
	if removal != nil {
		p.store.options.Logger.Warn("eventstore: cannot remove an unused snapshot",
			"actor", commit.key, "error", removal)
	}
	return err
}

func (p *partition) removeSnapshot(name string, id int64) error {
	_, err := p.snapshots.append(snapshotKey(name, id), nil)
	return err
}

func (p *partition) readSnapshot(name string, e entry) (proto.Message, error) {
	r, err := p.snapshots.read(e.snapshotOffset)
	if errors.Is(err, ErrGap) {
		// Another incarnation may have replaced the snapshot since the lookup, and compaction removed it.
		now, lookupErr := p.lookup(name)
		if lookupErr != nil {
			return nil, lookupErr
		}
		if now.snapshotID != e.snapshotID || now.snapshotIndex == none {
			return nil, ErrConflict
		}
	}
	if err != nil {
		return nil, err
	}
	if r.kind != kindSnapshot || r.key != snapshotKey(name, e.snapshotID) {
		return nil, fmt.Errorf("%w: offset %d of %s is another snapshot", ErrGap, e.snapshotOffset, p.snapshots)
	}
	return decodeMessage(r.body)
}
