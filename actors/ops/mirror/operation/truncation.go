package operation

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
)

// This file carries out the steps of actors/partition/truncation.go for the way back after a failover, for a
// consistent failover, and for the end of a drill.

const (
	offerPause = 50 * time.Millisecond
	// A truncation waits for the offers of all replicas for patientTime, and for one until offerTimeout.
	patientTime  = 3 * time.Second
	offerTimeout = 15 * time.Second
)

// Offers asks a node how far back its replicas of a topic can go.
type Offers struct {
	Topic    image.TopicID                 `json:"topic"`
	Requests []partition.TruncationRequest `json:"requests"`
}

// Of returns the offers of the replicas on this node that are ready.
func (o *Offers) Of(replicas *partition.Table) (offers []partition.TruncationOffer) {
	for i := range o.Requests {
		request := &o.Requests[i]
		replica := replicas.LookupID(o.Topic, request.Partition)
		if offer, ready := replica.OfferTruncation(request); ready {
			offers = append(offers, offer)
		}
	}
	return offers
}

// truncation takes the partitions of one topic back.
type truncation struct {
	*Actor
	topic *image.Topic
	// requests has one entry for each partition, of which the caller sets End, Open and Last.
	requests []partition.TruncationRequest

	// plan sets the following fields.
	ends, logEnds []protocol.Offset // after the truncation, and before it
	differing     []int32           // the partitions that lack TruncationRequest.Last
	changes       []controller.Reconfiguration
}

// freeze returns the step that stores that some topics are frozen. edit makes further changes, and takes
// Frozen back for a topic that is no longer meant.
func (a *Actor) freeze(topics []*image.Topic, edit func(*image.Copy)) steps.Step {
	return a.local.ChangeCopies(topics, func(_ *image.Topic, state *image.Copy) bool {
		wasFrozen := state.Frozen
		state.Frozen, state.Since, state.Retry = true, 0, false
		edit(state)
		return !wasFrozen && state.Frozen
	})
}

// repeat returns the step that runs another one until it reports no obstacle, and after offerTimeout fails
// with the last one. isLate tells it that patientTime has passed.
func repeat(step steps.Step, obstacle func(isLate bool) error) steps.Step {
	var attempt func(*kit.Context, time.Time, int, steps.Done)
	attempt = func(c *kit.Context, began time.Time, count int, done steps.Done) {
		step(c, func(c *kit.Context, err error) {
			waited := c.Now().Sub(began).Abs()
			if err = cmp.Or(err, obstacle(waited > patientTime)); err == nil || waited > offerTimeout {
				done(c, err)
				return
			}
			c.After(offerPause*time.Duration(min(count, 5)),
				kafkaclient.Continuation(func(c *kit.Context) { attempt(c, began, count+1, done) }))
		})
	}
	return func(c *kit.Context, done steps.Done) { attempt(c, c.Now(), 1, done) }
}

// plan is the step that chooses the ends and the seeds. Unless the topic is frozen, that is only a trial.
func (t *truncation) plan(c *kit.Context, done steps.Done) {
	var offers []partition.TruncationOffer
	repeat(func(c *kit.Context, done steps.Done) {
		current := t.local.Image().TopicByID(t.topic.ID)
		if current == nil || len(current.Partitions) != len(t.requests) {
			done(c, fmt.Errorf("topic %s has changed meanwhile", t.topic.Name))
			return
		}
		t.topic = current
		for index, p := range current.Partitions {
			request := &t.requests[index]
			if request.Partition, request.Group, request.Since = p.Index, p.Group, 0; current.Copy.IsFrozen() {
				request.Since = current.Copy.Since
			}
		}
		asked := &Offers{current.ID, t.requests}
		offers = asked.Of(t.local.Replicas)
		t.callOthers(Call{Offers: asked}, reportTimeout, func(_ int32, answer Answer, _ error) {
			offers = append(offers, answer.Offers...)
		})(c, done)
	}, func(isLate bool) error { return t.choose(offers, isLate) })(c, done)
}

// choose takes the replicas that keep most, the leader first. Only they keep their logs, so it waits a little
// for all that run.
func (t *truncation) choose(offers []partition.TruncationOffer, isLate bool) error {
	byPartition := map[int32][]partition.TruncationOffer{}
	for _, offer := range offers {
		byPartition[offer.Partition] = append(byPartition[offer.Partition], offer)
	}
	t.ends, t.logEnds, t.differing, t.changes = nil, nil, nil, nil
	for index, p := range t.topic.Partitions {
		if image.IsTruncated(t.topic, p) {
			t.ends, t.logEnds = append(t.ends, p.Truncation.End), append(t.logEnds, p.Truncation.End)
			continue
		}
		offers := slices.DeleteFunc(byPartition[p.Index], func(offer partition.TruncationOffer) bool {
			return !slices.Contains(p.Replicas, offer.Replica)
		})
		running := slices.DeleteFunc(image.BrokersOf(p.Original()),
			func(id int32) bool { return !t.local.IsAlive(id) })
		if len(offers) == 0 || len(offers) < len(running) && !isLate {
			return fmt.Errorf("%s-%d has no leader, or its replicas do not answer", t.topic.Name, index)
		}
		slices.SortFunc(offers, func(a, b partition.TruncationOffer) int {
			return cmp.Or(cmp.Compare(b.End, a.End), cmp.Compare(b.LogEnd, a.LogEnd), compareLeads(&a, &b))
		})
		best := offers[0]
		if best.Differs {
			t.differing = append(t.differing, p.Index)
		}
		if t.ends, t.logEnds = append(t.ends, best.End), append(t.logEnds, best.LogEnd); best.End < best.LogEnd {
			t.changes = append(t.changes, t.changeOf(p, offers))
		}
	}
	return nil
}

func compareLeads(a, b *partition.TruncationOffer) int {
	switch {
	case a.Leads == b.Leads:
		return cmp.Compare(a.Replica, b.Replica)
	case a.Leads:
		return -1
	}
	return 1
}

// changeOf returns the request for the new group of a partition. The best offer comes first.
func (t *truncation) changeOf(p image.Partition, offers []partition.TruncationOffer,
) controller.Reconfiguration {
	request := &t.requests[p.Index]
	order := &image.Truncation{Since: request.Since, End: offers[0].End}
	if order.End == request.End {
		order.Open = request.Open
	}
	change := controller.Reconfiguration{Partition: p.Index, Group: p.Group, NewGroup: true, Truncation: order}
	for _, offer := range offers {
		if offer.End == order.End {
			change.Seeds = append(change.Seeds, offer.Replica)
		}
	}
	for !image.MaySeed(p, len(change.Seeds), true) {
		change.Seeds = change.Seeds[:len(change.Seeds)-1]
	}
	return change
}

// checkExact returns an error unless each partition can end where it is asked to.
func (t *truncation) checkExact() error {
	for index, end := range t.ends {
		place, wanted := site.Place{Topic: t.topic.Name, Partition: int32(index)}, t.requests[index].End
		switch {
		case t.logEnds[index] < wanted:
			return fmt.Errorf("%s ends at offset %d, before %d", place, t.logEnds[index], wanted)
		case end < wanted:
			return fmt.Errorf("%s cannot go back to offset %d, since it is damaged, or is compacted or tiered "+
				"beyond that", place, wanted)
		}
	}
	return nil
}

// apply is the step that stores what plan has chosen. The controller skips what is outdated.
func (t *truncation) apply(c *kit.Context, done steps.Done) {
	if len(t.changes) == 0 {
		done(c, nil)
		return
	}
	submit := t.local.Submit(controller.ForceReconfigure{ID: t.topic.ID, Partitions: t.changes})
	steps.InOrder(submit, t.local.CatchUp, steps.Now(func(*kit.Context) error {
		topic := t.local.Image().TopicByID(t.topic.ID)
		for _, change := range t.changes {
			p, found := topic.Partition(change.Partition)
			switch {
			case found && image.IsTruncated(topic, p) && p.Truncation.End == change.Truncation.End:
			case found && !image.CanTruncate(p):
				return fmt.Errorf("topic %s has no leader epochs left for a truncation; delete it here", t.topic.Name)
			default:
				return fmt.Errorf("topic %s has changed meanwhile; repeat the command", t.topic.Name)
			}
		}
		return nil
	}))(c, done)
}

// truncations are those of several topics.
type truncations []*truncation

func (all truncations) each(step func(*truncation, *kit.Context, steps.Done)) steps.Step {
	return steps.Each(all, site.Parallel,
		func(c *kit.Context, t *truncation, done steps.Done) { step(t, c, done) })
}

// planExactly returns the step that fails unless all partitions can end where they are asked to.
func (all truncations) planExactly() steps.Step {
	return all.each(func(t *truncation, c *kit.Context, done steps.Done) {
		steps.InOrder(t.plan, steps.Now(func(*kit.Context) error { return t.checkExact() }))(c, done)
	})
}

func (all truncations) topics() (topics []*image.Topic) {
	for _, t := range all {
		topics = append(topics, t.topic)
	}
	return topics
}

// requestedEnds returns where the partitions are asked to end.
func (all truncations) requestedEnds() map[site.Place]protocol.Offset {
	ends := map[site.Place]protocol.Offset{}
	for _, t := range all {
		for index, place := range site.PlacesOf(t.topic) {
			ends[place] = t.requests[index].End
		}
	}
	return ends
}
