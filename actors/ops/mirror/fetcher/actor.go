package fetcher

import (
	"hash/crc32"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/progress"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/group"
)

const (
	// Lanes is the number of connections for the records of one broker, besides that for schemas.
	Lanes = 4

	tickInterval = time.Second
)

// Options holds the dependencies of a fetcher.
type Options struct {
	Mirror     image.Mirror
	Broker     string // its address in the source
	Assignment *atomic.Pointer[Assignment]
	Limiter    *Limiter
	Progress   *progress.Mirror
	Connector  site.Connector
	Local      site.Local
	Log        *zerolog.Logger
}

// Actor is a fetcher. See the package comment for its card.
type Actor struct {
	options    Options
	source     site.Source
	assignment *Assignment
	cursors    []*cursor // in the order of the assignment
	byPlace    map[site.Place]*cursor
	names      map[[16]byte]string // of the topics, by their ids at the source
	lanes      [Lanes + 1]lane

	resting   []*cursor
	nextWake  steps.Alarm
	proposals kit.Pending[uint64, proposal]
	token     uint64
	requests  []any // reused for each response
}

// Spec returns how to spawn a fetcher.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New:  func() kit.Actor { return &Actor{options: options} },
		Log:  options.Log,
		Hang: kit.HangPolicy{Then: kit.Replace, Affects: kit.SomeCallers},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case Reassigned:
		a.reassign(c)
	case group.Proposed:
		a.onProposed(c, m)
	case kafkaclient.Continuation:
		m(c)
	case wake:
		a.wakeResting(c)
	case tick:
		a.onTick(c)
	case kit.Stopped:
		a.source.Close()
		return
	case kit.Stopping:
		return
	}
	a.advance(c)
}

func (a *Actor) onStarted(c *kit.Context) {
	a.source = site.Open(c, a.options.Connector, a.options.Mirror)
	for i := range a.lanes {
		a.lanes[i] = lane{name: strconv.Itoa(i), limited: i < Lanes, size: firstFetchBytes}
	}
	c.Every(tickInterval, tick{})
	a.reassign(c)
}

func (a *Actor) onTick(c *kit.Context) {
	a.reassign(c)
	for _, late := range a.proposals.Expire(c.Now()) {
		a.settle(c, late, group.Proposed{Err: errCommitTimeout})
	}
	for _, p := range a.cursors {
		if p.step == fetching && !p.Progress.IsAttachedTo(&p.lane.confirmed) {
			p.noteProgress(c) // The fetcher for the source's former leader may have written the progress last.
		}
		a.maybeRenewCurrentAt(c, p)
		if p.step == fetching && p.tail.laterStart > p.tail.start {
			a.proposeAll(c, p, p.tail.releaseStart(nil, p.Replica.Hold().Start), 0)
		}
	}
}

// reassign keeps the cursors whose partition is unchanged, and replaces the others.
func (a *Actor) reassign(c *kit.Context) {
	next := a.options.Assignment.Load()
	if next == a.assignment {
		return
	}
	before, beforeByPlace := a.cursors, a.byPlace
	a.assignment, a.cursors = next, make([]*cursor, len(next.Partitions))
	a.byPlace, a.names = make(map[site.Place]*cursor, len(next.Partitions)), map[[16]byte]string{}
	var added []*cursor
	for i, assigned := range next.Partitions {
		place := site.Place{Topic: assigned.Replica.Topic, Partition: assigned.Replica.Partition}
		p := beforeByPlace[place]
		if p == nil || p.Partition != assigned {
			p = &cursor{Partition: assigned, place: place, lane: a.laneOf(assigned.Replica)}
			added = append(added, p)
		}
		a.cursors[i], a.byPlace[place], a.names[assigned.SourceID] = p, p, place.Topic
	}
	for _, p := range before {
		if a.byPlace[p.place] != p {
			p.become(c, stopped)
		}
	}
	for _, p := range added {
		a.open(c, p)
	}
}

func (a *Actor) laneOf(replica *partition.Replica) *lane {
	if replica.Topic == image.SchemasTopic {
		return &a.lanes[Lanes]
	}
	return &a.lanes[(crc32.ChecksumIEEE([]byte(replica.Topic))+uint32(replica.Partition))%Lanes]
}

// wakeAfter makes sure that the actor looks at its backoffs and lanes again after a time.
func (a *Actor) wakeAfter(c *kit.Context, pause time.Duration) {
	a.nextWake.Within(c, pause, wake{})
}

// wakeResting opens the cursors whose backoff has ended.
func (a *Actor) wakeResting(c *kit.Context) {
	now, all := c.Now(), a.resting
	a.resting = nil
	a.nextWake.Stop()
	for _, p := range all {
		switch pause := p.retryAt.Sub(now); {
		case p.step != resting:
		case pause <= 0 || pause > retryBackoff.Max: // The latter follows from a clock that was set back.
			a.open(c, p)
		default:
			a.resting = append(a.resting, p)
			a.wakeAfter(c, max(pause, retryBackoff.Min))
		}
	}
}

// cursorsOf returns the cursors of a lane that are at a step.
func (a *Actor) cursorsOf(l *lane, at step) []*cursor {
	return slices.DeleteFunc(slices.Clone(a.cursors),
		func(p *cursor) bool { return p.lane != l || p.step != at })
}
