package syncer

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/protocol"
)

// Invariant: the standby gets an offset only after the records that the source had when it was committed.
//
// For example, a job reads 200 orders, writes an invoice for each, and then commits. The link has carried all
// orders, but only 20 invoices. If the standby had the offset, 180 orders would never be processed after a
// failover. Nobody knows which topics a group writes, so an offset waits for all partitions of the mirror. An
// offset that goes back waits for nothing. Finished ranges of share groups wait like offsets that advance.
//
// The offsets of a transaction can be visible before its markers in other partitions are written. So a copy
// needs the end of each transaction that was open. One that stays open has committed no offset, and for that
// it is enough to reach the end that the source had markerDelay later.

const (
	markerDelay = 2 * time.Second
	// A round looks so often, and after such pauses, whether the copies have the records of its offsets.
	maxLooks  = 4
	lookPause = 100 * time.Millisecond
	// maxIdleRounds, about five minutes, is how long offsets wait for a partition that takes no record.
	maxIdleRounds = 120
)

// offsetSnapshot has the offsets that were read from the source at one time.
type offsetSnapshot struct {
	at     time.Time
	groups site.Groups
	// ends are those of the source afterwards, and laterEnds those at least markerDelay later.
	ends, laterEnds site.Offsets
}

// idleEnd is the end of a copy, and for how many rounds it has been that.
type idleEnd struct {
	end    protocol.Offset
	rounds int
}

// learn takes newer ends of the source for those that are unknown, or that the source has lost.
func (s *offsetSnapshot) learn(now time.Time, ends site.Offsets) {
	update := func(known site.Offsets) {
		for place, end := range ends {
			if before := known.Of(place); end.Err == nil && (before.Err != nil || end.At < before.At) {
				known[place] = end
			}
		}
	}
	if update(s.ends); now.Sub(s.at).Abs() >= markerDelay {
		update(s.laterEnds)
	}
}

// isReachedBy reports whether the copy of a partition has what the offsets may depend on.
func (s *offsetSnapshot) isReachedBy(place site.Place, here site.Offset) bool {
	end, later := s.ends.Of(place), s.laterEnds.Of(place)
	if end.Err == nil && end.At == 0 {
		return true
	}
	return here.Err == nil && here.Copy != nil &&
		(end.Err == nil && here.Copy.Stable >= end.At || later.Err == nil && here.At >= later.At)
}

// holdBack measures the copies, and replaces the offsets that would be ahead of them by older ones.
func (g *groupSync) holdBack(c *kit.Context, done steps.Done) {
	g.ends = site.Offsets{}
	places, isFinal, advances := map[site.Place]bool{}, g.finalTopics(), false
	for _, change := range g.changes {
		for place := range change.commit {
			places[place], advances = true, advances || g.waitsForOutput(&change, place, isFinal)
		}
	}
	if !advances && !g.hasNamedStopped || planted.UncappedGroupOffsets {
		g.holdNothing()
		g.local.Measure(slices.Collect(maps.Keys(places)), g.ends)(c, done)
		return
	}
	var topics []*image.Topic // They include those that this round has created.
	for _, topic := range image.MirroredTopics(g.local.Image(), g.mirror.Name) {
		if topic.Copy.Follows() && !site.IsGone(g.survey.Topics[topic.Name].CheckOriginalOf(topic.Copy)) {
			topics = append(topics, topic)
		}
	}
	newest := &offsetSnapshot{at: c.Now(), groups: g.there, ends: site.Offsets{}, laterEnds: site.Offsets{}}
	steps.InOrder(
		g.source.Measure(g.sourcesOf(topics), site.HighWatermark, newest.ends),
		g.awaitRecords(newest, site.PlacesOf(topics...), maxLooks),
		steps.Now(func(c *kit.Context) error {
			g.chooseOffsets(c.Now(), newest, site.PlacesOf(topics...), isFinal)
			return nil
		}),
	)(c, done)
}

func (g *groupSync) holdNothing() {
	if g.held = nil; !g.lacksTopic {
		g.offsetsAsOf = g.began
	}
}

// finalTopics returns the topics of the promotions that were complete in the last round. Those get the newest
// offsets, since no later round copies them.
func (g *groupSync) finalTopics() map[string]bool {
	isIncomplete, isFinal := map[int64]bool{}, map[string]bool{}
	for _, topic := range g.promoting {
		if found, isComplete := g.measured[topic.ID]; !isComplete || found.attempt != topic.Copy.Attempt {
			isIncomplete[topic.Copy.Deadline] = true
		}
	}
	for _, topic := range g.promoting {
		isFinal[topic.Name] = !isIncomplete[topic.Copy.Deadline]
	}
	return isFinal
}

func (g *groupSync) waitsForOutput(change *groupChange, place site.Place, isFinal map[string]bool) bool {
	now, has := g.offsetHere(change.name, place)
	wanted := change.commit[place]
	advances := !has || wanted.Offset > now.Offset || wanted.Finished.Without(now.Done()) != ""
	return advances && !isFinal[place.Topic]
}

func (g *groupSync) offsetHere(group string, place site.Place) (site.Committed, bool) {
	committed, has := cmp.Or(g.here[group], new(site.Group)).Offsets[place]
	return committed, has
}

// awaitRecords returns the step that measures the copies. It repeats that while they lack records of a
// snapshot, since a copy that is current needs only a moment. A promotion has no time for that.
func (g *groupSync) awaitRecords(s *offsetSnapshot, places []site.Place, looks int) steps.Step {
	return steps.InOrder(g.local.Measure(places, g.ends), func(c *kit.Context, done steps.Done) {
		lacking := g.lacking(s, places)
		if len(lacking) == 0 || looks == 1 || len(g.promoting) > 0 {
			done(c, nil)
			return
		}
		c.After(lookPause, kafkaclient.Continuation(func(c *kit.Context) {
			g.awaitRecords(s, lacking, looks-1)(c, done)
		}))
	})
}

// lacking returns the partitions that a snapshot waits for.
func (g *groupSync) lacking(s *offsetSnapshot, places []site.Place) []site.Place {
	return slices.DeleteFunc(slices.Clone(places), func(place site.Place) bool {
		return s.isReachedBy(place, g.ends.Of(place)) || g.hasStopped(place)
	})
}

// hasStopped reports whether offsets no longer wait for a partition.
func (g *groupSync) hasStopped(place site.Place) bool {
	here, idle := g.ends.Of(place), g.idle[place]
	topic := g.local.Image().Topic(place.Topic)
	return topic == nil || topic.Copy.Value().Paused ||
		here.Copy != nil && here.Copy.State.Phase == image.Failed ||
		idle.rounds >= maxIdleRounds && (here.Err != nil || here.At == idle.end)
}

// noteIdle counts the rounds in which partitions that lack records have taken none, and names those that
// offsets do not wait for.
func (g *groupSync) noteIdle(newest *offsetSnapshot, places []site.Place) {
	var stopped []string
	counted := map[site.Place]idleEnd{}
	for _, place := range places {
		here, idle := g.ends.Of(place), g.idle[place]
		switch end := newest.ends.Of(place); {
		case end.Err == nil && (end.At == 0 || here.Err == nil && here.At >= end.At):
			continue
		case g.hasStopped(place):
			stopped = append(stopped, place.String())
		case here.Err == nil && here.At != idle.end:
			idle = idleEnd{end: here.At}
		case len(g.promoting) == 0: // The rounds of a promotion are far shorter.
			idle.rounds++
		}
		counted[place] = idle
	}
	for name := range kit.InOrder(g.topics) {
		if topic := g.local.Image().Topic(name); topic == nil || !topic.Copy.Follows() {
			stopped = append(stopped, name) // The mirror cannot copy this topic at all.
		}
	}
	for _, topic := range image.MirroredTopics(g.local.Image(), g.mirror.Name) {
		if topic.Copy.Is(image.Drilling) {
			stopped = append(stopped, topic.Name)
		}
	}
	if g.idle, g.hasNamedStopped = counted, len(stopped) > 0; g.hasNamedStopped {
		g.notes = append(g.notes, "Offsets do not wait for these stopped partitions, so groups that write them "+
			"may be ahead of their output: "+api.Few(stopped)+".")
	}
}

// chooseOffsets keeps the planned offsets if the copies have the records of the newest snapshot. Otherwise it
// takes those of the held one once they have its records, and none until then.
func (g *groupSync) chooseOffsets(now time.Time, newest *offsetSnapshot, places []site.Place,
	isFinal map[string]bool,
) {
	g.noteIdle(newest, places)
	hasAllTopics := g.parts[api.Topics].Problem == "" // Otherwise a new one may not have been created.
	if hasAllTopics && len(g.lacking(newest, places)) == 0 {
		g.holdNothing()
		return
	}
	g.held = cmp.Or(g.held, newest)
	g.held.learn(now, newest.ends)
	var reached site.Groups
	lacking := g.lacking(g.held, places)
	isSlow := len(lacking) > 0 && now.Sub(g.held.at).Abs() > api.CurrentWithin
	if hasAllTopics && len(lacking) == 0 {
		reached, g.offsetsAsOf, g.held = g.held.groups, g.held.at, newest
	} else if isSlow {
		g.notes = append(g.notes, "The offsets of groups wait for the records of "+lacking[0].String()+".")
	}
	for _, change := range g.changes {
		for place, wanted := range change.commit {
			if !g.waitsForOutput(&change, place, isFinal) {
				continue
			}
			g.holdsOffsets = true
			older, isReached := cmp.Or(reached[change.name], new(site.Group)).Offsets[place]
			here, has := g.offsetHere(change.name, place)
			allowed := wanted
			switch end := g.ends.Of(place); {
			case isReached && older.Offset >= wanted.Offset, has && here.Offset >= wanted.Offset:
			case isReached && (!has || older.Offset > here.Offset):
				allowed = translated(older, g.mirrored[place.Topic])
			case !has && isSlow && end.Copy != nil: // Without an offset, a consumer may begin at the end.
				allowed = site.Committed{Offset: min(int64(end.Copy.Start), wanted.Offset)}
			case has && change.share:
				allowed = here
			default:
				delete(change.commit, place)
				continue
			}
			if change.share {
				done := wanted.Done()
				allowed.Finished = done.Without(done.Without(here.Done()).Without(older.Done())).From(allowed.Offset)
			}
			change.commit[place] = allowed
		}
	}
}
