package main

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// gcPacer adjusts the GC percentage. In the steady state it is at most the configured percentage of the live
// heap, ballast included. Records add nothing to the work of a collection, so unless the operator has set the
// percentage, the garbage is also limited to that percentage of the ballast or of scanWeight times the heap
// that holds pointers, whichever is more.
//
// While the live heap grows slowly, as when topics and clients are added over time, the percentage is lower:
// garbage from that phase lies between long-lived objects, and the fragmented pages are never returned to the
// system. Fast growth comes from requests, which are short-lived, or from thousands of partitions that start
// at once, where frequent collections would double the time until they serve. GOMEMLIMIT cannot replace this,
// since it acts only near the limit.
//
//	state    garbage              left when
//	growing  20 % of live heap    the heap has not grown by an eighth in four collections, or two of
//	                              them came within burstInterval → steady
//	steady   the percentage       the live heap exceeds its peak by an eighth → growing
type gcPacer struct {
	percent int   // as configured
	isSet   bool  // percent is not merely the default
	ballast int64 // bytes that count as living and are not
	current int   // as last set
	growing bool
	most    int64 // the live bytes when growth was last seen
	since   int   // collections since then
	last    time.Time

	fullBallast, limit int64 // see ballastFor

	live []metrics.Sample
	set  func(percent int)
}

const (
	// scanWeight makes collections rare where they are costly, as on a node with a thousand busy partitions.
	scanWeight      = 8
	growingPercent  = 20
	minGarbageBytes = 8 << 20 // is worth a collection
	growth          = 8       // one part in so many
	steadyAfter     = 4       // collections
	burstInterval   = 5 * time.Second
)

// startGCPacer begins to follow the collector. It lasts as long as the process.
func startGCPacer(percent int, isSet bool, ballast, limit int64) {
	setBallast(ballast)
	p := &gcPacer{
		percent: percent, isSet: isSet, ballast: ballast, fullBallast: ballast, limit: limit,
		live: []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/heap:bytes"}},
		set:  func(percent int) { debug.SetGCPercent(percent) },
	}
	p.collected(0, 0, time.Now())
	p.follow()
}

// follow arranges for collected to be called after each garbage collection, through the cleanup of an
// unreachable object.
func (p *gcPacer) follow() {
	mark := new(*gcPacer) // a pointer, so that it is not put in one block with other small things
	runtime.AddCleanup(mark, func(p *gcPacer) {
		metrics.Read(p.live)
		live := max(int64(p.live[0].Value.Uint64())-p.ballast, 0)
		if size := ballastFor(live, p.limit, p.ballast, p.fullBallast); size != p.ballast {
			p.ballast = size
			setBallast(size)
		}
		p.collected(live, int64(p.live[1].Value.Uint64()), time.Now())
		p.follow()
	}, p)
}

// collected is told how many bytes have survived a collection, and how many of them it had to scan.
func (p *gcPacer) collected(live, scannable int64, now time.Time) {
	first := p.last.IsZero()
	if p.since++; first || live > p.most+p.most/growth {
		p.most, p.since = live, 0
	}
	p.growing = p.since < steadyAfter && (first || now.Sub(p.last) > burstInterval)
	p.last = now
	base := live + p.ballast
	if !p.isSet {
		base = min(base, max(p.ballast, scanWeight*scannable))
	}
	garbage := max(base, 1) * int64(p.percent) // in hundredths of a byte
	if p.growing {
		garbage = min(garbage, 100*max(live*growingPercent/100, minGarbageBytes))
	}
	// The runtime counts the ballast as live. Setting the percentage stops the world.
	if percent := max(int(garbage/max(live+p.ballast, 1)), 1); percent != p.current {
		p.current = percent
		p.set(percent)
	}
}
