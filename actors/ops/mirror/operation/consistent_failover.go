package operation

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/actors/ops/mirror/syncer"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request/cuts"
	"github.com/chronik-go/chronik/internal/show"
)

// A consistent failover takes the topics and the groups back to the stored cut, and then fails over as usual,
// which aborts the transactions that were open there. The caller saves what is cut between two requests:
//
//	api.Freeze    stops the copying, and says where the logs end
//	api.Failover  sets the offsets, truncates the logs, and makes the topics writable
//
// Each may be repeated. mirror resume, or a failover with api.Change.AsIs, gives the work up.

// returnToCut is the work on the topics that still follow.
type returnToCut struct {
	*change
	cut         *cuts.Cut
	truncations truncations
	rewind      syncer.Rewind
}

// newReturnToCut returns nil if no topic is left to go back.
func (w *change) newReturnToCut() (*returnToCut, error) {
	topics := rules.Filter(w.topics, func(t *image.Topic) bool {
		return t.Copy.Follows() && t.Name != image.SchemasTopic // More schemas than records do no harm.
	})
	cut, err := cuts.Decode(image.MirroredAccess(w.local.Image())[cuts.Key(w.mirror.Name)])
	switch {
	case len(topics) == 0:
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("the cut cannot be read: %w", err)
	case cut == nil && !api.Copies(&w.mirror, api.Cuts):
		return nil, errors.New("the mirror has --without cuts")
	case cut == nil || len(cut.Topics) == 0:
		return nil, errors.New("the mirror has none, and mirror status says why")
	}
	r := &returnToCut{change: w, cut: cut}
	for _, topic := range topics {
		if id := cut.Topics[topic.Name].ID; id != "" && id != topic.ID.String() {
			return nil, fmt.Errorf("topic %s has been copied again since the last one", topic.Name)
		}
		t := &truncation{Actor: w.Actor, topic: topic}
		for index := range int32(len(topic.Partitions)) {
			p, _ := cut.Of(topic.Name, index)
			t.requests = append(t.requests, partition.TruncationRequest{End: p.End, Open: p.Open})
		}
		r.truncations = append(r.truncations, t)
	}
	r.rewind = syncer.Rewind{Ends: r.truncations.requestedEnds(), Groups: cut.Groups, Keeps: syncer.IsOwn}
	return r, nil
}

// consistently returns the step that takes the topics back to the cut as far as the request asks for, and
// then runs another step if they are there.
func (w *change) consistently(then steps.Step) steps.Step {
	r, err := w.newReturnToCut()
	switch {
	case err != nil:
		return w.withoutCut(err, then)
	case r == nil:
		return then
	}
	plan := steps.InOrder(r.checkLogs, r.truncations.planExactly(), steps.Now(r.describe))
	check := steps.InOrder(r.rewind.Check(w.local), steps.Now(r.checkBusy), steps.Now(r.checkSaved))
	freeze := steps.InOrder(r.freezeAll, steps.Catch(plan, w.errNoCut), check)
	// The groups go back first, so that an interruption leaves none of them ahead of its output.
	rewind := steps.InOrder(r.rewind.Apply(w.local, false), steps.Now(r.checkBusy))
	work := steps.InOrder(freeze, rewind, r.truncations.each((*truncation).apply), rewind, then)
	switch request := &w.request; {
	case request.DryRun:
		work = steps.InOrder()
	case request.Action == api.Freeze:
		work = freeze
	case request.CutAt != 0 && request.CutAt != r.cut.At:
		return steps.Fail(errors.New("the mirror has another cut by now; repeat the command"))
	}
	return func(c *kit.Context, done steps.Done) {
		plan(c, func(c *kit.Context, err error) {
			if err != nil {
				w.withoutCut(err, then)(c, done)
				return
			}
			steps.InOrder(steps.Now(r.checkLag), check, work)(c, done)
		})
	}
}

// laterOffsets returns how many offsets the plan removes, in words, or "" for none.
func (r *returnToCut) laterOffsets() string {
	var count int64
	for _, t := range r.truncations {
		for index, end := range t.logEnds {
			count += int64(end - t.ends[index])
		}
	}
	if count == 0 {
		return ""
	}
	return show.Counted(count, "offset", "offsets")
}

// checkLag leaves the choice to the operator if the cut is so old that going back may be the greater loss.
func (r *returnToCut) checkLag(*kit.Context) error {
	isOverdue := image.MirroredAccess(r.local.Image())[cuts.OverdueKey(r.mirror.Name)] != ""
	if !isOverdue || r.request.Consistent || r.isFrozenAtCut() || r.laterOffsets() == "" {
		return nil
	}
	return fmt.Errorf("the newest cut, of %s, is more than a minute behind the copy. %s keeps each transaction "+
		"whole, but moves the records of %s to other topics, and takes the groups back. %s keeps all records in "+
		"place, but can split a transaction", r.changed.Cut.At.Format(time.RFC3339), r.command("--consistent"),
		r.laterOffsets(), r.command("--as-is"))
}

// checkSaved refuses to remove records that the caller has not saved. After a drill the source has them.
func (r *returnToCut) checkSaved(*kit.Context) error {
	request := &r.request
	if request.DryRun || request.Action == api.Freeze || request.Drill || request.CutAt != 0 ||
		r.laterOffsets() == "" {
		return nil
	}
	return r.offerAsIs(fmt.Errorf("the topics have %s beyond the cut, whose records only %s saves",
		r.laterOffsets(), r.command()))
}

// checkOpenedAtCut refuses topics that a failover or a drill has opened as they were, since clients may have
// written behind a split transaction. A promotion has opened its topics with all records.
func (w *change) checkOpenedAtCut() error {
	var names []string
	for _, topic := range w.topics {
		if state := topic.Copy; state.Is(image.Promoted, image.Drilling) && state.Deadline == 0 &&
			state.CutAt == 0 && topic.Name != image.SchemasTopic {
			names = append(names, topic.Name)
		}
	}
	switch {
	case len(names) == 0:
		return nil
	case w.request.Drill:
		return fmt.Errorf("a drill has opened %s without --consistent; run mirror discard first", api.Few(names))
	}
	return fmt.Errorf("an earlier failover has opened %s without --consistent, and an open topic cannot go "+
		"back to a cut; name only topics that still follow", api.Few(names))
}

// checkLogs is the step that fails if the logs lack something of the cut.
func (r *returnToCut) checkLogs(c *kit.Context, done steps.Done) {
	topics, ends := r.truncations.topics(), site.Offsets{}
	var fault error
	steps.InOrder(repeat(r.local.Measure(site.PlacesOf(topics...), ends), func(bool) error {
		for _, topic := range topics {
			for _, place := range site.PlacesOf(topic) {
				switch here := ends.Of(place); {
				case here.Err != nil || here.Copy == nil:
					return fmt.Errorf("%s: %w", place, here.Err)
				case here.Copy.HasLastingHole(topic.Copy, place.Partition):
					fault = fmt.Errorf("%s: %s", place, here.Copy.Hole(topic.Copy, place.Partition))
				}
			}
		}
		return nil
	}), steps.Now(func(*kit.Context) error {
		if fault != nil {
			return fault
		}
		return syncer.CheckInput(r.cut, ends)
	}))(c, done)
}

// freezeAll is the step that stops the copying. The share groups go back before their partitions are frozen.
func (r *returnToCut) freezeAll(c *kit.Context, done steps.Done) {
	open := rules.Filter(r.truncations.topics(), func(t *image.Topic) bool { return !t.Copy.Frozen })
	if len(open) == 0 {
		done(c, nil)
		return
	}
	pause := r.local.ChangeCopies(open, func(_ *image.Topic, state *image.Copy) bool {
		if state.Phase == image.Promoting {
			state.GivenUp = "a failover has ended it"
		}
		follows := state.Follows()
		state.Phase, state.Paused, state.Deadline, state.ReadOnlyMillis = image.Following, true, 0, 0
		return follows
	})
	shares := syncer.Rewind{Ends: endsOf(r.rewind.Ends, open), Groups: r.cut.Groups, Keeps: syncer.IsOwn}
	steps.InOrder(pause, shares.Apply(r.local, true), r.freeze(open, func(state *image.Copy) {
		state.CutAt, state.Discards = r.cut.At, false
		state.Frozen = state.Follows() // Another failover may have come first.
	}), steps.Now(func(*kit.Context) error {
		for _, topic := range r.truncations.topics() {
			now := r.local.Image().TopicByID(topic.ID)
			if now == nil || !now.Copy.IsFrozen() || now.Copy.CutAt != r.cut.At {
				return fmt.Errorf("topic %s has changed meanwhile; run mirror resume, and repeat the command", topic.Name)
			}
		}
		return nil
	}))(c, done)
}

// describe puts the plan into the response.
func (r *returnToCut) describe(*kit.Context) error {
	r.changed.Cut = &api.Cut{At: time.UnixMilli(r.cut.At).UTC()}
	for _, t := range r.truncations {
		topic := api.CutTopic{Name: t.topic.Name, ID: t.topic.ID.String(), Ends: t.logEnds}
		for index := range t.requests {
			p, _ := r.cut.Of(t.topic.Name, int32(index))
			topic.Forks = append(topic.Forks, partition.Fork{
				Offset: p.End, SourceEnd: -1, Stable: p.Stable(), Aborted: p.Open, AbortedCount: len(p.Open),
			})
		}
		r.changed.Cut.Topics = append(r.changed.Cut.Topics, topic)
	}
	return nil
}

// checkBusy fails while a group of the source has members here, which keep it from going back.
func (r *returnToCut) checkBusy(*kit.Context) error {
	if busy := rules.Filter(r.rewind.Busy, func(name string) bool {
		return slices.ContainsFunc(r.cut.Groups, func(group cuts.Group) bool { return string(group.Name) == name })
	}); len(busy) > 0 {
		return r.offerAsIs(fmt.Errorf("these groups have members here, and cannot go back to the cut; stop them "+
			"first: %s", api.Few(busy)))
	}
	if r.changed.Notes = nil; len(r.rewind.Busy) > 0 {
		r.changed.Notes = []string{"These groups have members here, and do not go back to the cut: " +
			api.Few(r.rewind.Busy) + "."}
	}
	r.changed.Notes = r.rewind.NotePartial(r.changed.Notes)
	return nil
}
