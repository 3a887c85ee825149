package events

import (
	"slices"
	"sync"
	"time"
)

const (
	// A gradual event is complete when nothing has been added to it for quietTime, or after maxGathering.
	quietTime, maxGathering = 3 * time.Second, 15 * time.Second
	burstTime               = 100 * time.Millisecond
	// afterPause is how long a node that was frozen records nothing that may follow from that.
	afterPause = 5 * time.Second
	// Beyond perMinute events of a kind, or maxPending of all kinds, the further ones of a kind become one.
	perMinute, maxPending = 60, 4096
)

// Recorder collects the events of a node until they are taken. Any goroutine may use it, and a nil Recorder
// drops all events. It outlives the actor that takes them.
type Recorder struct {
	Node int32
	Now  func() time.Time
	Wake func() // is called when there is a further event to take; it must not block

	mu         sync.Mutex
	pending    []*pending // the oldest first
	byIdentity map[string]*pending
	resumed    time.Time // when the last pause of the process has ended
	minute     int64
	counts     map[Kind]int // of the events in that minute
}

type pending struct {
	Event
	identity string
	due      time.Time
}

// Record adds an event, or merges it into a pending one. A zero Time stands for the present.
func (r *Recorder) Record(e Event) {
	if r == nil {
		return
	}
	now := r.Now()
	if e.Time.IsZero() {
		e.Time = now
	}
	if r.add(&e, now) {
		r.Wake()
	}
}

func (r *Recorder) add(e *Event, now time.Time) (isNew bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if e.Kind == NodePaused {
		r.resumed = now
		r.pending = slices.DeleteFunc(r.pending, func(p *pending) bool {
			isOutdated := mayFollowPause(p.Kind) && p.due.After(e.Time)
			if isOutdated {
				delete(r.byIdentity, p.identity)
			}
			return isOutdated
		})
	} else if mayFollowPause(e.Kind) && now.Sub(r.resumed).Abs() < afterPause {
		return false
	}
	if minute := now.Unix() / 60; minute != r.minute || r.counts == nil {
		r.minute, r.counts = minute, map[Kind]int{}
	}
	definition, identity := e.Kind.Define(), e.identity()
	isGradual := definition.Traits&Gradual != 0
	if full := r.byIdentity[identity]; full != nil && definition.Traits&OfTopics != 0 &&
		len(full.Topics) == maxNames && !sharesName(full.Topics, e.Topics) {
		delete(r.byIdentity, identity) // The owner of each topic has to find its event.
	}
	if r.byIdentity[identity] == nil && (r.counts[e.Kind] >= perMinute || len(r.pending) >= maxPending) {
		e.Text, e.Cause, e.Key = "many more of this kind: "+definition.Means, "", ""
		identity, isGradual = string(e.Kind)+string(e.Phase), true
	}
	known := r.byIdentity[identity]
	if isNew = known == nil; isNew {
		known = &pending{Event: e.bounded(), identity: identity, due: now}
		known.SeenBy = []int32{r.Node}
		if r.pending = append(r.pending, known); r.byIdentity == nil {
			r.byIdentity = map[string]*pending{}
		}
		r.byIdentity[identity] = known
		r.counts[e.Kind]++
	} else {
		known.Count += e.Count
		known.addSubjects(e)
	}
	if isNew && definition.Traits&Burst != 0 {
		known.due = now.Add(burstTime)
	}
	if isGradual {
		known.due = now.Add(min(quietTime, maxGathering-now.Sub(known.Time).Abs()))
	}
	return isNew
}

// mayFollowPause reports whether a node that was frozen would take that for an event of a kind.
func mayFollowPause(kind Kind) bool {
	return kind == LinkDown || kind == LinkUp || kind == ISRShrunk || kind == ISRExpanded ||
		kind == WritesStalled
}

// Take removes and returns the events that are complete, or with all every one. next is the time until the
// next one is complete, or 0 if none is left.
func (r *Recorder) Take(all bool) (taken []Event, next time.Duration) {
	now := r.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.pending = slices.DeleteFunc(r.pending, func(p *pending) bool {
		if wait := p.due.Sub(now); !all && wait > 0 && wait <= quietTime { // Otherwise the clock was set back.
			if next == 0 || wait < next {
				next = wait
			}
			return false
		}
		if taken = append(taken, p.Event); r.byIdentity[p.identity] == p {
			delete(r.byIdentity, p.identity)
		}
		return true
	})
	return taken, next
}

// Pending returns the events that have not been taken yet.
func (r *Recorder) Pending() (list []Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range r.pending {
		list = append(list, p.bounded())
	}
	return list
}
