package queue

import (
	"cmp"
	"container/heap"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/protocol"
)

// fifo lists jobs in the order in which they were pushed. Finished ones stay until they are at the front, or
// are the majority, so that removing one takes constant time on average.
type fifo struct {
	entries  []*entry
	finished int
}

func (f *fifo) len() int      { return len(f.entries) - f.finished }
func (f *fifo) push(e *entry) { f.entries = append(f.entries, e) }

// first returns the first unfinished job, or nil.
func (f *fifo) first() *entry {
	if len(f.entries) == 0 {
		return nil
	}
	return f.entries[0]
}

// find returns an unfinished job of a list that is ascending by offset.
func (f *fifo) find(offset protocol.Offset) *entry {
	i, found := slices.BinarySearchFunc(f.entries, offset, func(e *entry, offset protocol.Offset) int {
		return cmp.Compare(e.offset, offset)
	})
	if !found || f.entries[i].isFinished {
		panic(fmt.Sprintf("BUG: got offset %d, want that of an unfinished job", offset))
	}
	return f.entries[i]
}

// noteFinished is called after one job of the list has got isFinished.
func (f *fifo) noteFinished() {
	f.finished++
	for len(f.entries) > 0 && f.entries[0].isFinished {
		f.entries[0], f.entries = nil, f.entries[1:]
		f.finished--
	}
	if f.finished >= f.len() {
		unfinished := slices.DeleteFunc(f.entries, func(e *entry) bool { return e.isFinished })
		*f = fifo{entries: append([]*entry(nil), unfinished...)}
	}
}

// timeline is a heap of jobs, by a time and then by offset.
type timeline []timed

type timed struct {
	at    int64
	entry *entry
}

// earliest returns the time of the job that pop would return, or never.
func (t timeline) earliest() int64 {
	if len(t) == 0 {
		return never
	}
	return t[0].at
}

// push and pop change the slice themselves, since heap.Push and heap.Pop would allocate for each job.
func (t *timeline) push(at int64, e *entry) {
	*t = append(*t, timed{at, e})
	heap.Fix(t, len(*t)-1)
}

func (t *timeline) pop() *entry {
	all, last := *t, len(*t)-1
	e := all[0].entry
	all[0], all[last] = all[last], timed{}
	if *t = all[:last]; last > 0 {
		heap.Fix(t, 0)
	}
	if cap(all) > minShrinkCapacity && cap(all) > 4*last {
		*t = slices.Clone(*t) // frees the memory of a burst
	}
	return e
}

// minShrinkCapacity is the capacity up to which a timeline keeps its array.
const minShrinkCapacity = 1024

// These methods implement heap.Interface.

func (t timeline) Len() int      { return len(t) }
func (t timeline) Swap(i, j int) { t[i], t[j] = t[j], t[i] }
func (t timeline) Push(any)      { panic("BUG: got heap.Push, want timeline.push") }
func (t timeline) Pop() any      { panic("BUG: got heap.Pop, want timeline.pop") }

func (t timeline) Less(i, j int) bool {
	return t[i].at < t[j].at || t[i].at == t[j].at && t[i].entry.offset < t[j].entry.offset
}
