package window

import (
	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/protocol"
)

// Write is what has changed since the one before. It is proposed to the partition's group, and ends with
// Commit or Undo. Several may be under way.
type Write struct {
	Number  uint16
	Start   protocol.Offset // everything below is final
	Batches []shares.Batch
}

// Letter is records that are to go to the dead-letter topic.
type Letter struct {
	First, Last protocol.Offset
	Deliveries  int16
	Rejected    bool // by a worker; else they have had their last attempt
}

// Changed tells whether there is something to write.
func (w *Window) Changed() bool { return w.dirty }

// Gather returns what has changed.
//
// Start moves only over records that are final in the log already, or become so with this very write. One
// before that is still under way may be refused while this one is accepted, and its records would be lost.
func (w *Window) Gather() Write {
	write := Write{Number: w.write, Start: w.end}
	passed := 0
	for ; passed < len(w.runs); passed++ {
		r := &w.runs[passed]
		if !r.isFinal() && !(planted.PassHeld && r.isHeld()) || r.write != 0 && r.write != w.write {
			write.Start = r.first
			break
		}
	}
	for i := passed; i < len(w.runs); i++ {
		if r := &w.runs[i]; r.write == w.write {
			write.add(shares.Batch{First: r.first, Last: w.last(i), State: r.state, Deliveries: r.deliveries()})
		}
	}
	w.dirty = false
	if w.write++; w.write == 0 {
		w.write = 1
	}
	return write
}

// deliveries returns the count that is worth remembering: that of a final record is not.
func (r *run) deliveries() int16 {
	if r.isFinal() || planted.ForgetDeliveries {
		return 0
	}
	return r.count
}

func (w *Write) add(b shares.Batch) {
	if n := len(w.Batches); n > 0 {
		before := &w.Batches[n-1]
		if before.Last+1 == b.First && before.State == b.State && before.Deliveries == b.Deliveries {
			before.Last = b.Last
			return
		}
	}
	w.Batches = append(w.Batches, b)
}

// Commit says that a write is durable. It returns the records that are to go to the dead-letter topic now.
func (w *Window) Commit(number uint16) []Letter {
	var letters []Letter
	for i := range w.runs {
		r := &w.runs[i]
		if r.write != number {
			continue
		}
		if r.state == shares.Archiving {
			letters = append(letters, w.letter(i))
		}
		*r = run{first: r.first, state: r.state, count: r.deliveries()}
		if r.isFree() && !planted.PassReturned {
			w.free = min(w.free, r.first)
		}
	}
	w.tidy()
	return letters
}

func (w *Window) letter(i int) Letter {
	r := &w.runs[i]
	return Letter{First: r.first, Last: w.last(i), Deliveries: r.count, Rejected: r.rejected}
}

// Letters returns the records that a former leader has meant for the dead-letter topic. They may be there
// already, and come once more.
func (w *Window) Letters(l Limits) []Letter {
	var letters []Letter
	for i := range w.runs {
		if r := &w.runs[i]; r.state == shares.Archiving && r.write == 0 {
			one := w.letter(i)
			one.Rejected = r.count < l.Deliveries
			letters = append(letters, one)
		}
	}
	return letters
}

// Undo says that a write was refused: its records are as they were. Locks go on, and may have ended.
func (w *Window) Undo(number uint16) {
	for i := range w.runs {
		r := &w.runs[i]
		if r.write != number {
			continue
		}
		w.count(i, -1)
		r.state, r.was, r.write, r.rejected = r.was, 0, 0, false
		w.count(i, 1)
		if r.isFree() {
			w.free = min(w.free, r.first)
		}
	}
	w.tidy()
}
