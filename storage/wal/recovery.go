package wal

import (
	"cmp"
	"errors"
	"fmt"
	"syscall"

	"github.com/chronik-go/chronik/storage/vfs"
)

// recovery is the state of one replay. It goes on after any damage, and notes whether Open may succeed.
type recovery struct {
	dir      *directory
	options  Options
	readOnly bool
	index    entryIndex // the result
	newest   *file
	frame    uint64              // the last one of the log
	older    map[uint64]liveFile // by sequence
	last     map[GroupID]uint64  // the last index of each group at the time of the head
	slots    map[GroupID]*slots
	digest   uint64 // of the last frame; 0 if it is not known

	losses
}

func newRecovery(dir *directory, o Options, readOnly bool) *recovery {
	return &recovery{
		dir: dir, options: o, readOnly: readOnly, index: newEntryIndex(), older: map[uint64]liveFile{},
		last: map[GroupID]uint64{}, losses: losses{bases: map[GroupID]Checkpoint{}},
	}
}

// toleratesDamage is false for a log without a keeper, where nobody would report the damaged data.
func (r *recovery) toleratesDamage() bool { return r.options.Keeper != nil || r.readOnly }

// slots are the entries of a group that exist according to the head of the newest file, to be found in
// older files.
type slots struct {
	group *group
	refs  []ref // refs[i] is entry checkpoint.Index+1+i; file 0 if not found yet
	terms []uint64
}

// run replays the log whose newest file has the given sequence and name.
func (r *recovery) run(sequence uint64, name string) error {
	if err := r.openNewest(sequence, name); err != nil {
		return err
	}
	walk, err := r.newWalker(r.newest)
	if err != nil {
		return err
	}
	position, frame, err := r.readHead(walk)
	if err != nil {
		return err
	}
	r.makeSlots()
	for _, older := range sortedKeys(r.older) {
		if err := r.collect(r.older[older]); err != nil {
			return err
		}
	}
	r.settle()
	if err := r.readTail(walk, position, frame); err != nil {
		return err
	}
	r.checkGaps()
	return nil
}

// openFile opens a log file and checks its header. Any incarnation is welcome if want is 0. A file that is
// missing or is another one has no handle.
func (r *recovery) openFile(sequence uint64, name string, want uint64) (*file, error) {
	f, open := &file{path: name, sequence: sequence}, r.dir.fsys.OpenReadWrite
	if r.readOnly {
		open = r.dir.fsys.Open
	}
	handle, err := open(name)
	if vfs.IsNotExist(err) || errors.Is(err, syscall.EIO) {
		return f, nil
	}
	if err != nil {
		return nil, err
	}
	f.handle = handle
	intact, err := f.readHeader(want)
	if err == nil && !intact {
		r.note(f.corrupt(0, "bad file header"), fileHeaderSize, true)
		err = r.dir.identify(f, want, r.options)
	}
	if err != nil {
		_ = handle.Close() // only read from
		f.handle = nil
	}
	if _, another := errors.AsType[*CorruptError](err); another {
		r.refuse(err)
		return f, nil
	}
	return f, err
}

// openNewest opens the last file of the replay, and makes sure that its content is on disk. The last process
// may have died between a write and its sync, or because a sync failed, and then the kernel's copy in memory
// has more than a power failure would leave.
func (r *recovery) openNewest(sequence uint64, name string) error {
	f, err := r.openFile(sequence, name, 0)
	if err != nil {
		return err
	}
	r.newest, r.index.files[uint32(sequence)] = f, f
	if f.handle == nil {
		return nil
	}
	if mismatch, is := errors.AsType[*MissingError](r.checkIdentity(f)); is && mismatch.Foreign {
		return mismatch
	} else if is {
		r.refuse(mismatch)
		r.endLost = true
	}
	if r.readOnly {
		return nil
	}
	if err := f.handle.Sync(); err != nil {
		return fmt.Errorf("sync %s: %w", f.path, err)
	}
	f.handle.Evict()
	return nil
}

// readHead returns the position and the number of the frame with which the replay continues.
func (r *recovery) readHead(walk *walker) (position int64, frame uint64, err error) {
	h, ok, err := r.correctedFrame(walk, headPosition, 0, r.headRecord)
	if err != nil {
		return 0, 0, err
	}
	if !ok || h.flags&flagHead == 0 {
		return r.rebuildHead(walk)
	}
	r.digest = h.digest
	return alignUp(h.end(headPosition), alignment), h.sequence + 1, nil
}

func (r *recovery) headRecord(rec record) {
	switch rec.kind {
	case kindLiveFile:
		l, ok := decodeLiveFile(rec.recordHeader, rec.payload)
		if !ok || l.sequence >= r.newest.sequence {
			r.refuse(r.newest.corrupt(rec.position, "impossible live file"))
			return
		}
		r.older[l.sequence] = l
	case kindState:
		g, last, err := decodeState(rec.recordHeader, rec.payload)
		if err != nil {
			r.refuse(r.newest.corrupt(rec.position, "%v", err))
			return
		}
		r.index.groups[g.id], r.last[g.id] = g, last
		delete(r.bases, g.id)
	default:
		r.refuse(r.newest.corrupt(rec.position, "record of kind %d in the head", rec.kind))
	}
}

// makeSlots takes memory for the entries that should exist, as far as the older files can hold that many.
func (r *recovery) makeSlots() {
	space := uint64(r.lostBytes()) / recordHeaderSize
	for _, l := range r.older {
		space += uint64(l.end) / recordHeaderSize
	}
	r.slots = map[GroupID]*slots{}
	for _, id := range sortedKeys(r.last) {
		g := r.index.groups[id]
		if n := r.last[id] - g.checkpoint.Index; n > space {
			r.detach(g, r.last[id])
		} else if n > 0 {
			space -= n
			r.slots[id] = &slots{group: g, refs: make([]ref, n), terms: make([]uint64, n)}
		}
	}
}

// collect reads an older file and fills slots. Overwritten, checkpointed and removed entries need no
// thought: those that are live at the time of the head are the last ones with their index.
func (r *recovery) collect(l liveFile) error {
	f, err := r.openFile(l.sequence, r.dir.logPath(l.sequence), l.incarnation)
	if err != nil {
		return err
	}
	if f.handle == nil {
		r.addGap(f, f.corrupt(0, "file is missing, but newer files need it"), l.end)
		return nil
	}
	r.index.files[uint32(l.sequence)], f.end = f, l.end
	walk, err := r.newWalker(f)
	if err != nil {
		return err
	}
	walk.size = min(walk.size, l.end) // a torn tail may follow
	fill := func(rec record) { r.fill(f, rec) }
	position, sequence := int64(headPosition), uint64(0)
	for err == nil && position < walk.size {
		var h frameHeader
		var ok bool
		h, ok, err = r.correctedFrame(walk, position, sequence, fill)
		if err == nil && !ok {
			const proof = "newer files show that it was complete"
			position, sequence, err = r.skip(walk, position, cmp.Or(sequence, h.sequence), proof, fill)
			continue
		}
		position, sequence = alignUp(h.end(position), alignment), h.sequence+1
	}
	if position < l.end {
		r.addGap(f, f.corrupt(walk.size, "file ends, newer files show that it had %d bytes", l.end), l.end)
	}
	return err
}

func (r *recovery) fill(f *file, rec record) {
	s := r.slots[rec.group]
	r.replayed(f, rec)
	if !isEntry(rec.kind) || s == nil {
		return
	}
	i := rec.index - s.group.checkpoint.Index - 1
	if rec.index > s.group.checkpoint.Index && i < uint64(len(s.refs)) {
		s.refs[i] = ref{uint32(f.sequence), uint32(rec.position), rec.length}
		s.terms[i] = rec.term
	}
}

// replayed notes what a record means for its file.
func (r *recovery) replayed(f *file, rec record) {
	switch rec.kind {
	case kindEntry:
		f.offer(r.options.Keeper, rec.position, rec.group, rec.payload)
	case kindReference:
		f.references = true
	}
}

// settle gives the slots to their groups.
func (r *recovery) settle() {
	for _, id := range sortedKeys(r.slots) {
		s := r.slots[id]
		for i, at := range s.refs {
			if at.file != 0 {
				s.group.add(s.terms[i], at)
				r.index.files[at.file].live++
				continue
			}
			if r.addPlaceholder(s.group); len(r.damage) == 0 {
				r.refuse(r.newest.corrupt(headPosition, "entry %d of group %d is in no file", s.group.last(), id))
			}
		}
	}
	r.slots = nil
}

// readTail applies the frames after the head and finds out where the log ends.
func (r *recovery) readTail(walk *walker, position int64, sequence uint64) error {
	sealed := false
	for {
		h, ok, err := r.correctedFrame(walk, position, sequence, r.apply)
		proven := false
		if !ok && err == nil {
			proven, err = walk.provesDurable(position, sequence)
		}
		recorded := sequence <= r.options.MinPosition.Frame || position == headPosition
		switch {
		case err != nil:
			return err
		case ok:
			position, sequence = alignUp(h.end(position), alignment), sequence+1
			r.digest, sealed = h.digest, h.records == 0
		case proven:
			const proof = "later frames show that it was durable"
			r.digest = 0
			if position, sequence, err = r.skip(walk, position, sequence, proof, r.apply); err != nil {
				return err
			}
		case h.sequence == sequence && r.toleratesDamage() && walk.hasFlips(position):
			end := alignUp(h.end(position), alignment)
			r.addGap(r.newest, r.newest.corrupt(position, "a bit of frame %d has flipped", sequence), end)
			if err := walk.salvage(position, end, sequence+1, r.apply); err != nil {
				return err
			}
			position, sequence, r.digest, sealed = end, sequence+1, h.digest, false
		default:
			r.newest.end, r.frame = position, sequence-1
			if recorded || !sealed && walk.hidesFrame(position) {
				return r.loseEnd(walk, position, sequence)
			}
			if h.sequence == sequence {
				r.dropped = int64(h.length)
			}
			return nil
		}
	}
}

// apply does what WAL.apply did when the record was written.
func (r *recovery) apply(rec record) {
	switch rec.kind {
	case kindRemove:
		r.index.remove(rec.group)
		delete(r.bases, rec.group)
	case kindEntry, kindReference:
		r.applyEntry(r.index.group(rec.group), rec)
	case kindHardState:
		if rec.length != voteSize {
			r.refuse(r.newest.corrupt(rec.position, "bad hard state"))
			return
		}
		vote := little.Uint64(rec.payload)
		r.index.group(rec.group).hard = HardState{Term: rec.term, Vote: vote, Commit: rec.index}
	case kindConfState:
		r.index.group(rec.group).conf = clone(rec.payload)
	case kindCheckpoint:
		if c, ok := decodeCheckpoint(rec.recordHeader, rec.payload); ok {
			r.advance(r.index.group(rec.group), c)
		} else {
			r.refuse(r.newest.corrupt(rec.position, "bad checkpoint"))
		}
	case kindBlank: // A kept file stands in for a lost head. Its first blank record opens one gap for all.
		if n := len(r.gaps); n == 0 || r.gaps[n-1].to <= placeOf(r.newest.sequence, rec.position) {
			end := max(r.newest.startSize, rec.position+r.options.FileBytes)
			r.addGap(r.newest, r.newest.corrupt(rec.position, "records are erased"), end)
		}
	default:
		if !inHead(rec.kind) || len(r.gaps) == 0 { // Otherwise rebuildHead has used the record.
			r.refuse(r.newest.corrupt(rec.position, "record of unknown kind %d", rec.kind))
		}
	}
}

func (r *recovery) applyEntry(g *group, rec record) {
	r.bridge(g, rec)
	if rec.index <= g.checkpoint.Index || rec.index > g.last()+1 {
		r.refuse(r.newest.corrupt(rec.position, "entry %d of group %d follows %d", rec.index, g.id, g.last()))
		return
	}
	r.index.unpin(g.dropFrom(rec.index))
	g.add(rec.term, ref{uint32(r.newest.sequence), uint32(rec.position), rec.length})
	r.newest.live++
	r.replayed(r.newest, rec)
}
