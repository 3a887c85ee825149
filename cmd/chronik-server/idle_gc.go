package main

import (
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

const (
	// idleCheckInterval is how often the allocation counter is read, at a kit.Beat.
	idleCheckInterval = 5 * time.Second
	// idleAllocBytes is how much an idle node may allocate between two checks: for scraped metrics and waiting
	// fetches.
	idleAllocBytes = 1 << 20
	// minReclaimBytes is how much must have been allocated for a collection to be worth it.
	minReclaimBytes = 8 << 20
	// reclaimDivisor raises that amount to a fraction of the heap that a collection scans. Otherwise the samples
	// for the console's history would make an idle node with 10,000 partitions collect every minute.
	reclaimDivisor = 4
)

// collectWhenIdle returns the garbage of a burst to the system once the burst is over. The runtime would keep
// it for two minutes and then release it gradually, whatever GOMEMLIMIT is, so a node that has just created
// ten thousand partitions or served ten thousand clients would appear twice its size.
func collectWhenIdle(end <-chan struct{}) {
	heap := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}, {Name: "/gc/scan/heap:bytes"}}
	var watch idleDetector
	for {
		select {
		case <-end:
			return
		case <-time.After(time.Until(time.Now().Round(time.Second).Add(idleCheckInterval + kit.Beat))):
		}
		metrics.Read(heap)
		if watch.shouldCollect(heap[0].Value.Uint64(), heap[1].Value.Uint64()) {
			debug.FreeOSMemory()
		}
	}
}

// idleDetector detects the end of a burst of allocations.
type idleDetector struct {
	seen      uint64 // bytes allocated since the start, at the last check
	collected uint64 // and at the last collection
}

// shouldCollect takes the total of allocated bytes and the bytes to scan, and reports whether to collect now.
func (w *idleDetector) shouldCollect(allocated, scannable uint64) bool {
	idle := allocated-w.seen < idleAllocBytes
	w.seen = allocated
	if !idle || allocated-w.collected < max(minReclaimBytes, scannable/reclaimDivisor) {
		return false
	}
	w.collected = allocated
	return true
}
