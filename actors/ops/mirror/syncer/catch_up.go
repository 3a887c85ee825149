package syncer

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
)

// Invariant: a promotion does not make its source read-only while a topic has a fault, or ACLs, users or
// offsets cannot be copied. For example, the source has deleted one topic of a hundred. That copy can never
// be complete, so a seal would stop the producers of all the others in vain.
//
// The seal has a budget, unless an operator has waived it. With one, the source also stays writable until
//
//   - the transactions that were open at some measurement have ended, so none of them is abandoned;
//   - the copy has needed at most a quarter of the budget to reach the ends of some measurement.

// measurement has the ends of the topics that are being promoted, in both clusters.
type measurement struct{ stable, there, here site.Offsets }

// measure returns a measurement of some topics, and the step that fills it in.
func (r *round) measure(topics []*image.Topic) (measurement, steps.Step) {
	sources, m := r.sourcesOf(topics), measurement{site.Offsets{}, site.Offsets{}, site.Offsets{}}
	return m, steps.InOrder(
		r.source.Measure(sources, site.LastStable, m.stable),
		r.source.Measure(sources, site.HighWatermark, m.there),
		r.local.Measure(site.PlacesOf(topics...), m.here),
	)
}

// of returns the offsets of a partition. A Chronik source has told both of its own at one moment.
func (m measurement) of(place site.Place) (stable, there, here site.Offset) {
	stable, there, here = m.stable.Of(place), m.there.Of(place), m.here.Of(place)
	if there.Copy != nil {
		stable.At, there.At = there.Copy.Stable, there.Copy.End
	}
	return stable, there, here
}

// faultOf returns what keeps a topic from being promoted even if its source takes no more records.
func (r *round) faultOf(topic *image.Topic, m measurement) string {
	source := r.survey.Topics[topic.Name]
	if err := source.CheckOriginalOf(topic.Copy); err != nil {
		return fmt.Sprintf("topic %s: %v", topic.Name, err)
	}
	if problem := r.topics[topic.Name]; problem != "" {
		return fmt.Sprintf("topic %s: %s", topic.Name, problem)
	}
	if len(source.Leaders) != len(topic.Partitions) {
		return fmt.Sprintf("topic %s has %d partitions at the source", topic.Name, len(source.Leaders))
	}
	for _, place := range site.PlacesOf(topic) {
		switch stable, there, here := m.of(place); {
		case cmp.Or(stable.Err, there.Err) != nil:
			return fmt.Sprintf("%s at the source: %v", place, cmp.Or(stable.Err, there.Err))
		case here.Err != nil || here.Copy == nil:
			return fmt.Sprintf("%s in this cluster: %v", place, here.Err)
		case here.Copy.State.Phase != image.Following:
			return fmt.Sprintf("%s does not follow: %s", place, cmp.Or(here.Copy.State.Failure, "not yet"))
		case here.Copy.Hole(topic.Copy, place.Partition) != "":
			return fmt.Sprintf("%s is incomplete: %s", place, here.Copy.Hole(topic.Copy, place.Partition))
		}
	}
	return ""
}

// partProblem returns which part cannot be copied, or "".
func (r *round) partProblem() string {
	for _, part := range parts {
		if problem := r.parts[part].Problem; problem != "" {
			return fmt.Sprintf("the %s cannot be copied: %s", part, problem)
		}
	}
	return ""
}

// staleGroups says which groups a promotion of a topic would leave with older offsets than the source has, or
// returns "". A coordinator takes no offsets for a group with members, even if those are dead.
func (r *round) staleGroups(topic *image.Topic, allowed bool) string {
	if allowed || len(r.stale[topic.Name]) == 0 {
		return ""
	}
	return fmt.Sprintf("these groups lack the source's offsets of %s while they have members here: %s; stop "+
		"those and let their sessions end, or see --allow-stale-groups", topic.Name,
		api.Few(slices.Compact(slices.Clone(r.stale[topic.Name]))))
}

func uncommittedText(group string, place site.Place) string {
	return fmt.Sprintf("group %s has an offset of %s in an open transaction at the source", group, place)
}

// catchUp is the progress of one promotion towards its seal.
type catchUp struct {
	budget    time.Duration // for which the source may be read-only; 0: until the deadline
	redirects bool          // The source is to send its clients away afterwards.
	sealedAt  time.Time     // zero while the source is writable

	allowsStaleGroups bool

	opened      site.Offsets          // the source's ends, below which all transactions have to end
	uncommitted map[site.Place]string // the offsets that have been in a transaction in each round since then
	target      site.Offsets          // the source's ends that the copy has to reach
	targetAt    time.Time
	reachedAt   time.Time // when the copy has last reached a target
}

// forgetMeasurements is for a round that could not compare the clusters. An old target says nothing of the
// lag.
func (u *catchUp) forgetMeasurements() { u.opened, u.target = nil, nil }

// isOverBudget reports whether the source has been read-only for too long. u may be nil.
func (u *catchUp) isOverBudget(now time.Time) bool {
	return u != nil && u.budget > 0 && !u.sealedAt.IsZero() && now.Sub(u.sealedAt).Abs() > u.budget
}

// waitsFor returns why the source has to stay writable, or "".
func (u *catchUp) waitsFor(r *round, now time.Time, topics []*image.Topic, m measurement) string {
	for _, topic := range topics {
		fault := cmp.Or(r.faultOf(topic, m), r.partProblem(), r.staleGroups(topic, u.allowsStaleGroups))
		if fault != "" {
			u.forgetMeasurements()
			return fault
		}
	}
	if u.redirects && len(topics) > 0 {
		if fault := r.redirectFault(topics, m); fault != "" {
			return fault
		}
	}
	if u.budget == 0 {
		return ""
	}
	places := site.PlacesOf(topics...)
	open, behind := u.findOpen(places, m, r.uncommitted), u.findBehind(places, m, now)
	if open == "" && behind != "" { // A transaction may be abandoned while the copy catches up.
		u.opened = nil
	}
	return cmp.Or(open, behind)
}

func (u *catchUp) findOpen(places []site.Place, m measurement, uncommitted map[site.Place]string) string {
	if u.opened == nil {
		u.opened, u.uncommitted = m.there, maps.Clone(uncommitted)
	}
	maps.DeleteFunc(u.uncommitted, func(place site.Place, _ string) bool { return uncommitted[place] == "" })
	for _, place := range places {
		stable, there, _ := m.of(place)
		hasNoRecords := there.Copy != nil && there.Copy.Open && stable.At == there.At
		switch {
		case u.uncommitted[place] != "":
			return uncommittedText(u.uncommitted[place], place)
		// Kafka has told its last stable offset before its end, and cannot be sealed.
		case there.Copy != nil && stable.At < min(u.opened[place].At, there.At), hasNoRecords:
			return fmt.Sprintf("%s has an open transaction at the source", place)
		}
	}
	return ""
}

func (u *catchUp) findBehind(places []site.Place, m measurement, now time.Time) (behind string) {
	if u.target == nil {
		u.target, u.targetAt = m.there, now
	}
	for _, place := range places {
		if _, there, here := m.of(place); here.At < min(u.target[place].At, there.At) {
			behind = fmt.Sprintf("%s ends at offset %d, and at %d in the source", place, here.At, there.At)
			break
		}
	}
	if behind == "" {
		u.reachedAt = now
	}
	if behind == "" || now.Sub(u.targetAt).Abs() > u.budget/4 {
		u.target, u.targetAt = m.there, now
	}
	if now.Sub(u.reachedAt).Abs() <= u.budget/4 { // Under load, the copy is behind each new target at first.
		return ""
	}
	return behind
}

// sealCaughtUp seals the source for the promotions that have caught up. One whose source is sealed already,
// by an earlier controller or attempt, begins to use its budget.
func (r *round) sealCaughtUp(c *kit.Context, m measurement, done steps.Done) {
	promotions, before := map[int64][]*image.Topic{}, r.catchUps
	for _, topic := range r.promoting {
		promotions[topic.Copy.Deadline] = append(promotions[topic.Copy.Deadline], topic)
	}
	r.catchUps = map[int64]*catchUp{}
	isSealed := func(place site.Place) bool {
		there := m.there.Of(place).Copy
		return there != nil && there.State.Phase == image.Sealed
	}
	var seals []steps.Step
	for deadline, topics := range kit.InOrder(promotions) {
		u := cmp.Or(before[deadline], new(catchUp))
		u.budget, r.catchUps[deadline] = time.Duration(topics[0].Copy.ReadOnlyMillis)*time.Millisecond, u
		u.redirects, u.allowsStaleGroups = topics[0].Copy.Redirects, topics[0].Copy.AllowsStaleGroups
		if u.sealedAt.IsZero() && slices.ContainsFunc(site.PlacesOf(topics...), isSealed) {
			u.sealedAt = c.Now()
		}
		if u.sealedAt.IsZero() {
			waitsFor := u.waitsFor(r, c.Now(), topics, m)
			if r.waiting = cmp.Or(r.waiting, waitsFor); waitsFor != "" || len(topics) < topics[0].Copy.Together {
				continue
			}
		}
		seals = append(seals, r.seal(topics, m, func(c *kit.Context) { u.sealedAt = cmp.Or(u.sealedAt, c.Now()) }))
	}
	steps.Each(seals, 1, func(c *kit.Context, seal steps.Step, done steps.Done) { seal(c, done) })(c, done)
}

// CheckPromotion returns the step that fails with what a promotion of some topics would wait for before it
// seals the source. It changes nothing, and watches both clusters for a quarter of the budget at most.
func CheckPromotion(local site.Local, source site.Source, mirror image.Mirror, topics []*image.Topic,
	request *api.Change,
) steps.Step {
	const maxWatch = 10 * time.Second
	budget := request.ReadOnlyBudget()
	r := &round{Actor: &Actor{local: local, source: source}, mirror: mirror, following: topics}
	u := &catchUp{budget: budget, redirects: request.Redirect, allowsStaleGroups: request.AllowStaleGroups}
	var watch steps.Step
	watch = func(c *kit.Context, done steps.Done) {
		m, measure := r.measure(topics)
		measure(c, func(c *kit.Context, _ error) { // The measurement has the errors.
			switch waitsFor := u.waitsFor(r, c.Now(), topics, m); {
			case waitsFor == "":
				r.seal(topics, m, nil)(c, done)
			case c.Now().Sub(r.began).Abs() > min(budget/4, maxWatch):
				done(c, errors.New(waitsFor))
			default:
				c.After(promotionPause, kafkaclient.Continuation(func(c *kit.Context) { watch(c, done) }))
			}
		})
	}
	return steps.InOrder(r.maybeSurvey, func(c *kit.Context, done steps.Done) {
		compare := steps.InOrder()
		if api.Copies(&mirror, api.Groups) && !u.allowsStaleGroups {
			_, compare = r.compareGroups()
		}
		steps.InOrder(r.describeOthers(u.redirects), compare)(c, done)
	}, steps.Now(func(c *kit.Context) error {
		r.began = c.Now()
		return nil
	}), watch)
}
