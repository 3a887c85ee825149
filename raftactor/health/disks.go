package health

import (
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/walactor"
)

// Disk has the measurements of a further disk, which the node can do without. Such a disk gets a state of its
// own, and never changes the grade of the node.
type Disk struct {
	Actors []string // the paths of the actors that work for it alone, with their descendants
	// Oldest is the age of its oldest running call. Weighted is that of a write to the WAL which would be as
	// suspicious as its worst call.
	Oldest, Weighted time.Duration
	Latency          time.Duration // like Sample.Latency
	Failed           bool
}

// DiskState is the verdict on a Disk.
type DiskState uint8

const (
	// DiskWorks is also the state of a disk that has failed for another reason than a hang.
	DiskWorks DiskState = iota
	// DiskLags means that the disk is much slower than those of the peers.
	DiskLags
	// DiskStalls means that it hangs, and may still answer.
	DiskStalls
	// DiskIsLost means that it has hung for MaxDiskStall. That is final.
	DiskIsLost
)

const (
	// maxSharedHang bounds how long a further disk stays in use while it hangs and the peers are no better.
	// Three times as much is allowed for any call.
	maxSharedHang = 10 * time.Second
	// certainHang is the wait from which peers count as better although they have not written.
	certainHang = 4 * time.Second
	// MaxDiskStall is how long a further disk may stall until it has failed. That time starts anew while the
	// data directory or a disk of a peer hangs too, since a storage network that returns needs no restarts then.
	MaxDiskStall = time.Minute
)

// disk is the state of the observation of a further disk.
type disk struct {
	state      DiskState
	wait       window
	stalledFor time.Duration
	slow       trend
	latency    time.Duration
}

func (d *Disk) owns(path string) bool {
	return slices.ContainsFunc(d.Actors, func(actor string) bool {
		rest, below := strings.CutPrefix(path, actor)
		return below && (rest == "" || rest[0] == '/')
	})
}

// disksAreIdle reports whether a step could not change the state of any further disk.
func (m *model) disksAreIdle(in *input) bool {
	busy := func(d Disk) bool { return !d.Failed && (d.Latency > 0 || d.Oldest >= minDiskHang/4) }
	unwell := func(d disk) bool { return d.state == DiskLags || d.state == DiskStalls }
	return !slices.ContainsFunc(in.Disks, busy) && !slices.ContainsFunc(m.disks, unwell)
}

// observeDisks gives each further disk its state, and takes the turns and failures of its actors out of the
// input. It returns the longest wait for a disk that is in use.
func (m *model) observeDisks(in *input) (longest time.Duration) {
	var oldest time.Duration
	m.disks = append(m.disks, make([]disk, max(len(in.Disks)-len(m.disks), 0))...)
	m.own.Further, m.own.Stalls = 0, false
	for i := range in.Disks {
		sample, d := takeTurns(in, in.Disks[i]), &m.disks[i]
		if sample.Failed || d.state == DiskIsLost {
			if d.state != DiskIsLost {
				d.state = DiskWorks
			}
			continue
		}
		m.gradeDisk(d, sample, in.elapsed)
		if oldest = max(oldest, sample.Oldest); d.state >= DiskStalls {
			m.own.Stalls = true
			continue
		}
		longest, m.own.Further = max(longest, sample.Weighted), max(m.own.Further, d.latency)
	}
	m.furtherWait.add(m.now, oldest)
	return longest
}

// takeTurns moves the long turns of a disk's actors from the input into its measurements.
func takeTurns(in *input, d Disk) Disk {
	if in.paused > 0 { // The calls have aged while the process did not run.
		d.Oldest, d.Weighted = 0, 0
	}
	in.turns = slices.DeleteFunc(slices.Clone(in.turns), func(turn kit.LongTurn) bool {
		owned := d.owns(turn.Path)
		if owned && (turn.Hung || walactor.IsWriter(turn.Kind)) {
			d.Oldest, d.Weighted = max(d.Oldest, turn.For), max(d.Weighted, turn.For)
		}
		return owned
	})
	in.failures = slices.DeleteFunc(in.failures, func(f kit.Failure) bool { return d.owns(f.Path) })
	return d
}

func (m *model) gradeDisk(d *disk, sample Disk, elapsed time.Duration) {
	limit, recent := max(minDiskHang, m.limits.Silence), d.wait.add(m.now, sample.Oldest)
	waitsLess := func(r *report) bool {
		return r.Wait*waitRatio < sample.Weighted && (sample.Weighted >= certainHang || r.latency() > 0)
	}
	hangs := sample.Weighted >= limit && m.compare(Cause{}, Stalled, waitsLess).Grade == Stalled ||
		sample.Weighted >= max(limit, maxSharedHang) || sample.Oldest >= 3*max(limit, maxSharedHang)
	if d.stalledFor += elapsed; d.state != DiskStalls || sample.Oldest < limit || m.othersHang() {
		d.stalledFor = 0
	}
	m.observeLatency(d, sample.Latency)
	switch {
	case d.stalledFor >= MaxDiskStall:
		d.state = DiskIsLost
	case hangs, d.state == DiskStalls && recent >= limit/2:
		d.state = DiskStalls
	case d.slow.holds(m.now):
		d.state = DiskLags
	default:
		d.state = DiskWorks
	}
}

func (m *model) observeLatency(d *disk, latency time.Duration) {
	if m.now-d.slow.at > latencyTime+m.limits.Silence {
		d.latency = 0
	}
	if latency > 0 {
		d.latency = latency
		d.slow.observe(m.now, m.isSlowerThanPeers(latency), slowAfter)
	}
}

func (m *model) othersHang() bool {
	return m.diskWait.largest() >= minDiskHang || slices.ContainsFunc(m.peers, func(p *peer) bool {
		return p.report != nil && (p.report.Stalls || p.report.has(DiskHangs))
	})
}

func (m *model) diskStates() (states []DiskState) {
	for _, d := range m.disks {
		states = append(states, d.state)
	}
	return states
}
