package health

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/storage/walactor"
)

// Each function of this file looks for one kind of cause on this node, and returns the zero Cause if it
// finds none.

const (
	// minDiskHang is how long the WAL may wait for the disk, unless Limits.Silence is longer. With the election,
	// clients then pause for less than three seconds.
	minDiskHang = 1500 * time.Millisecond
	// waitRatio is how many times as long as its peers a stalled node has waited.
	waitRatio = 4

	// A disk is slow if its latency has been at least minSlow, and slowRatio times that of the peers, for
	// slowAfter. From notablySlow on it is reported in half that time, even if the peers are no better.
	minSlow, notablySlow = 10 * time.Millisecond, 250 * time.Millisecond
	slowRatio            = 15
	slowAfter            = 10 * time.Second
	// latencyTime is how long the latency of a node stays known after its last write.
	latencyTime = 5 * time.Second

	// Actors of one kind keep failing if they have panicked in maxPanics different seconds within
	// failureWindow, or have hung twice in a row. That ends after failureQuiet without a failure.
	maxPanics                   = 5
	failureWindow, failureQuiet = 30 * time.Second, 10 * time.Second
	// maxFencedTurns bounds the goroutines that replaced actors have left behind.
	maxFencedTurns = 256

	// settleTime is how long links take to come back after a start or a pause.
	settleTime = 2 * time.Second
	// eventTime is how long a pause or a restart is reported.
	eventTime = 10 * time.Minute
)

func (m *model) waitsLess(peer *report) bool { return peer.Wait*waitRatio < m.own.Wait }

// diskIsBusy reports whether the disk explains why actors that use it take long.
func (m *model) diskIsBusy() bool {
	return max(m.diskWait.largest(), m.furtherWait.largest()) >= time.Second || m.own.Latency >= notablySlow
}

// hungDisk also measures report.Wait, with the wait for further disks. Until the WAL's actor is past its own
// limit, only peers that have written count as better: the disk of an idle peer may hang just the same.
func (m *model) hungDisk(in *input, wait time.Duration) Cause {
	var diskWait time.Duration
	certain := m.own.Grade == Stalled
	for _, turn := range in.turns {
		if turn.Policy.Affects == kit.AllCallers {
			wait = max(wait, turn.For)
		}
		if walactor.IsWriter(turn.Kind) {
			diskWait, certain = max(diskWait, turn.For), certain || turn.Hung
		}
	}
	m.own.Wait = m.wait.add(m.now, wait)
	if m.diskWait.add(m.now, diskWait) < max(minDiskHang, m.limits.Silence) {
		return Cause{}
	}
	cause := Cause{Kind: DiskHangs, Text: "has a disk that does not complete the writes of the WAL"}
	isBetter := func(r *report) bool { return m.waitsLess(r) && (certain || r.latency() > 0) }
	return m.compare(cause, Stalled, isBetter)
}

// hungActor names the hung actor with the largest impact.
func (m *model) hungActor(in *input) Cause {
	var worst *kit.LongTurn
	diskHangs := max(m.diskWait.largest(), m.furtherWait.largest()) >= max(minDiskHang, m.limits.Silence)
	for i, turn := range in.turns {
		explained := walactor.IsWriter(turn.Kind) || turn.Policy.Disk && diskHangs
		if turn.Hung && !explained && (worst == nil || turn.Policy.Affects > worst.Policy.Affects) {
			worst = &in.turns[i]
		}
	}
	switch {
	case worst == nil && in.fenced >= maxFencedTurns:
		return Cause{Kind: ActorHangs, Text: "has hundreds of goroutines that hung actors have left behind"}
	case worst == nil, planted.HideHungActors:
		return Cause{}
	}
	cause := Cause{Kind: ActorHangs, Text: fmt.Sprintf("has a hung actor: %s, at %s", worst.Path, worst.Message)}
	if worst.Policy.Affects != kit.AllCallers || worst.Policy.Disk && m.diskIsBusy() {
		return cause
	}
	return m.compare(cause, Stalled, m.waitsLess)
}

// failure has the recent failures of the actors of one kind.
type failure struct {
	last          kit.Failure
	at            time.Duration
	panics, hangs []time.Duration
}

// hangGap separates two consecutive hangs from two actors that hung together.
const hangGap = 3 * time.Second

func (m *model) noteFailure(failed kit.Failure) {
	at := slices.IndexFunc(m.failures, func(f failure) bool { return f.last.Kind == failed.Kind })
	if at < 0 {
		at, m.failures = len(m.failures), append(m.failures, failure{})
	}
	f := &m.failures[at]
	f.last, f.at = failed, m.now
	times, gap := &f.panics, time.Second
	if failed.Hung {
		times, gap = &f.hangs, hangGap
		m.restarted = event{m.now, "has stopped a hung actor: " + failed.Path}
	}
	*times = slices.DeleteFunc(*times, func(at time.Duration) bool { return m.now-at > failureWindow })
	if len(*times) == 0 || m.now-slices.Max(*times) >= gap {
		*times = append(*times, m.now)
	}
}

// failingActor finds actors that their restarts do not help. A panic for one caller, and any failure for one
// entity, may be caused by a client that would cause it on the next node too, so they change no grade.
func (m *model) failingActor(in *input) (cause Cause) {
	for _, failed := range in.failures {
		m.noteFailure(failed)
	}
	m.failures = slices.DeleteFunc(m.failures, func(f failure) bool { return m.now-f.at > failureWindow })
	isBetter := func(r *report) bool { return r.Grade < Stalled && !r.has(ActorFails, DiskHangs) }
	if in.Defect != "" {
		return m.compare(Cause{Kind: ActorFails, Text: in.Defect}, Stalled, isBetter)
	}
	for _, f := range m.failures {
		hangs, affects := f.last.Hung && len(f.hangs) > 1, f.last.Policy.Affects
		if m.now-f.at > failureQuiet || !hangs && (f.last.Hung || len(f.panics) < maxPanics) {
			continue
		}
		cause = Cause{Kind: ActorFails, Text: "has actors of the kind " + f.last.Kind + " that keep failing"}
		if affects == kit.AllCallers || hangs && affects == kit.OneCaller {
			return m.compare(cause, Stalled, isBetter)
		}
	}
	return cause
}

// cutOff finds a node that sees two running peers, and has both links to none.
func (m *model) cutOff(in *input) Cause {
	oneWay := 0
	for _, p := range m.peers {
		if p.reach == OneWay {
			oneWay++
		}
	}
	if m.cutOffFor += in.elapsed; oneWay < 2 || len(m.own.Links) > 0 {
		m.cutOffFor = 0
	}
	if m.cutOffFor < m.oneWayAfter()*3/2 { // The last reports of peers that have died expire first.
		return Cause{}
	}
	return Cause{Kind: CutOff, Text: "has links to the other nodes in one direction only", Grade: Stalled}
}

func (m *model) fullDisk(in *input) Cause {
	if !in.DiskFull {
		return Cause{}
	}
	return Cause{Kind: DiskFull, Text: "has a disk that is nearly full", Grade: Impaired}
}

// slowWrites also measures report.Latency.
func (m *model) slowWrites(in *input) Cause {
	if m.now-m.slow.at > latencyTime+m.limits.Silence {
		m.own.Latency = 0
	}
	if in.Latency > 0 {
		m.own.Latency = (cmp.Or(m.own.Latency, in.Latency) + in.Latency) / 2
		m.slowerThanPeers.observe(m.now, m.isSlowerThanPeers(in.Latency), slowAfter)
		m.slow.observe(m.now, in.Latency >= notablySlow, slowAfter/2)
	}
	switch {
	case m.slowerThanPeers.holds(m.now):
		return Cause{Kind: DiskSlow, Text: "has a disk that is much slower than the others", Grade: Impaired}
	case m.slow.holds(m.now):
		cause := Cause{Kind: DiskSlow, Text: fmt.Sprintf("takes more than %v for each write", notablySlow)}
		return m.compare(cause, Healthy, func(*report) bool { return false })
	}
	return Cause{}
}

func (m *model) isSlowerThanPeers(latency time.Duration) bool {
	isFaster := func(r *report) bool { return r.latency() > 0 && r.latency()*slowRatio <= latency }
	return latency >= minSlow && m.compare(Cause{}, Impaired, isFaster).Grade == Impaired
}

// trend follows a condition that is sampled at irregular times. Its score rises while the condition is true,
// and falls twice as fast while it is false, so that single samples decide nothing.
type trend struct {
	score, at time.Duration
	on        bool
}

// maxSampleWeight is the longest time that one sample stands for.
const maxSampleWeight = 2 * time.Second

func (t *trend) observe(now time.Duration, is bool, after time.Duration) {
	weight := min(now-t.at, maxSampleWeight)
	if !is {
		weight *= -2
	}
	t.score, t.at = min(max(t.score+weight, 0), after), now
	t.on = t.score == after || t.on && t.score > 0
}

// holds reports whether the condition has lasted. Without samples it ends after a while.
func (t *trend) holds(now time.Duration) bool {
	if now-t.at > 2*slowAfter {
		t.score, t.on = 0, false
	}
	return t.on
}

// brokenLink blames the end of a broken link that has fewer links, or both ends.
func (m *model) brokenLink() Cause {
	for _, p := range m.peers {
		if p.reach != Indirect || p.relayed < settleTime {
			continue
		}
		if node := p.contact.Node; len(m.own.Links) <= m.peer(p.via).report.Links[node] {
			text := fmt.Sprintf("reaches node %d only through node %d", node, p.via)
			return Cause{Kind: LinkBroken, Text: text, Grade: PartlyLinked}
		}
	}
	return Cause{}
}

func (m *model) lastPause(in *input) Cause {
	if in.paused > 0 {
		m.paused = event{m.now, fmt.Sprintf("was paused or had no CPU for %v", in.paused.Round(time.Second))}
	}
	if !m.paused.within(m.now, eventTime) {
		return Cause{}
	}
	return Cause{Kind: Paused, Text: m.paused.text}
}

func (m *model) lastRestart() Cause {
	if !m.restarted.within(m.now, eventTime) {
		return Cause{}
	}
	return Cause{Kind: Restarted, Text: m.restarted.text}
}
