package fetch

import (
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
)

// watches remembers at which partitions this connection has a waiter, across fetches. A consumer that is at
// the tail of a thousand partitions fetches again and again from the same offsets: with a waiter per fetch
// that would be a thousand messages to register and a thousand to take back, twice a second. This way a
// fetch registers only where the offset has moved since the last one.
//
// A watch is armed from the moment its Wait is sent until its Woken arrives.
type watches struct {
	generation uint32
	all        []watch // by number
	numbers    map[watched]int
}

// watched is the subject of a watch.
type watched struct {
	replica *partition.Replica
	stable  bool // the last stable offset, not the high watermark
}

// watch is the waiter at one partition.
type watch struct {
	watched
	armed       bool
	offset      protocol.Offset // woken when the partition grows beyond it
	subscribers []subscriber    // the fetches to wake; completed ones may linger
}

// subscriber is one item of a waiting fetch.
type subscriber struct {
	fetch uint64
	item  int
}

// maxWatches limits the watches of one connection. Beyond it all are withdrawn, and the waiting fetches
// register again: a client that keeps moving over that many partitions pays for it alone.
const maxWatches = maxPartitions

// of returns the watch of a replica.
func (w *watches) of(what watched) (number int, one *watch) {
	number, known := w.numbers[what]
	if !known {
		if w.numbers == nil {
			w.numbers = make(map[watched]int)
		}
		number = len(w.all)
		w.all = append(w.all, watch{watched: what})
		w.numbers[what] = number
	}
	return number, &w.all[number]
}

// arm notes that a waiting fetch wants to be woken when the partition grows beyond offset. Fetches older than
// oldest do not wait any more. send is false if the partition's actor knows already.
func (w *watches) arm(what watched, offset protocol.Offset, u subscriber, oldest uint64,
) (token uint64, send bool) {
	number, one := w.of(what)
	kept := one.subscribers[:0]
	for _, other := range one.subscribers {
		if other.fetch >= oldest && other != u {
			kept = append(kept, other)
		}
	}
	one.subscribers = append(kept, u)
	send = !one.armed || one.offset != offset
	one.armed, one.offset = true, offset
	return w.token(number), send
}

// woken returns the users of a watch that fired, valid until the watch is armed again. A wake-up of an older
// generation has none, and neither has one that was on its way while the watch was armed at another offset:
// the next one comes for that.
func (w *watches) woken(m partition.Woken) []subscriber {
	number := int(uint32(m.Token))
	if uint32(m.Token>>32) != w.generation || number >= len(w.all) || w.all[number].offset != m.Offset {
		return nil
	}
	one := &w.all[number]
	subscribers := one.subscribers
	one.armed, one.subscribers = false, one.subscribers[:0]
	return subscribers
}

// full reports whether more partitions would pass the bound.
func (w *watches) full(more int) bool { return len(w.all)+more > maxWatches }

// reset takes every watch back through unwait and begins a new generation, so that wake-ups still under way
// find nothing.
func (w *watches) reset(unwait func(replica *partition.Replica, token uint64)) {
	for number := range w.all {
		if w.all[number].armed {
			unwait(w.all[number].replica, w.token(number))
		}
	}
	*w = watches{generation: w.generation + 1}
}

func (w *watches) token(number int) uint64 { return uint64(w.generation)<<32 | uint64(number) }
