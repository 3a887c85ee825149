package operation

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/actors/ops/mirror/syncer"
)

// A failover loses no more than it must, and each refusal has a command that goes on without the source.
//
//	it finds                                          it does                  unless the request has
//	a source that answers                             refuses                  AbandonSource or AsIs
//	a cut                                             goes back to it          AsIs
//	a cut more than api.MaxCutLag behind the copy     refuses                  Consistent or AsIs
//	no cut, and no transaction                        opens the topics         Consistent
//	no cut, and a transaction or a silent partition   refuses                  AsIs

// sourceProbeTime is how long a source has to be silent to count as gone.
const sourceProbeTime = 5 * time.Second

func (w *change) failover() (steps.Step, error) {
	request := &w.request
	// Without that record, a later reverse only keeps more offsets. It is no reason to prolong an outage.
	remember := steps.Catch(syncer.RememberGroups(w.local, w.following()), func(error) error { return nil })
	open := steps.InOrder(remember, w.release(image.Promoted))
	err := cmp.Or(w.checkNoDrill(), w.checkSchemasLast())
	if request.Drill {
		open, err = w.beginDrill(), w.checkDrill()
	}
	if request.DryRun || request.Action == api.Freeze {
		open = steps.InOrder()
	}
	switch {
	case request.AsIs && request.Consistent:
		return nil, errors.New("give either --as-is or --consistent")
	case request.Fence && request.NoFence:
		return nil, errors.New("give either --fence or --no-fence")
	case request.AsIs, request.Drill && !request.Consistent:
		return open, err
	case request.Consistent:
		err = cmp.Or(err, w.checkOpenedAtCut())
	}
	toCut := func(c *kit.Context, done steps.Done) { w.consistently(open)(c, done) } // It reads the cut late.
	return steps.InOrder(w.checkSourceGone, toCut), err
}

// remove returns the step that forgets the mirror. It has no way to a cut, so it opens only what is whole.
func (w *change) remove() (steps.Step, error) {
	check := steps.InOrder(w.checkSourceGone, steps.Catch(w.checkNoTransactions(), func(err error) error {
		return fmt.Errorf("%w. Go back to a cut first with %s, or accept a split transaction with %s", err,
			w.request.Command(api.Failover), w.command("--as-is"))
	}))
	if w.request.AsIs {
		check = steps.InOrder()
	}
	if slices.ContainsFunc(w.topics, func(t *image.Topic) bool { return t.Copy.Fences || t.Copy.Follows() }) {
		w.changed.Notes = []string{"A source that is not read-only yet is no longer fenced or watched."}
	}
	if w.request.DryRun {
		return check, w.checkNoDrill()
	}
	return steps.InOrder(check, w.release(image.Writable), syncer.Disown(w.local, w.mirror.Name),
		w.local.Submit(controller.RemoveMirror(w.mirror.Name))), w.checkNoDrill()
}

func (w *change) following() []*image.Topic {
	return rules.Filter(w.topics, func(t *image.Topic) bool { return t.Copy.Follows() })
}

// isFrozenAtCut reports whether an earlier request has passed the checks, and has begun to go back.
func (w *change) isFrozenAtCut() bool {
	return slices.ContainsFunc(w.topics, func(t *image.Topic) bool { return t.Copy.Frozen && t.Copy.CutAt != 0 })
}

// command returns the command of the request with other flags for its losses.
func (w *change) command(flags ...string) string {
	switch {
	case w.request.Action == api.Remove:
		return w.request.Command(api.Remove, flags...)
	case w.request.Drill:
		flags = append(flags, "--drill")
	case w.request.NoFence:
		flags = append(flags, "--no-fence")
	}
	if w.request.AbandonSource && !slices.Contains(flags, "--as-is") {
		flags = append(flags, "--abandon-source")
	}
	return w.request.Command(api.Failover, flags...)
}

// checkSourceGone is the step that fails if the source of a topic that still follows answers.
func (w *change) checkSourceGone(c *kit.Context, done steps.Done) {
	w.changed.Checked = true
	if w.request.AbandonSource || w.request.Drill || len(w.following()) == 0 || w.isFrozenAtCut() {
		done(c, nil)
		return
	}
	w.source = site.Open(c, w.options.Connector, w.mirror)
	w.source.Answers(c, w.mirror.Seeds, sourceProbeTime, func(c *kit.Context, answers bool) {
		if w.changed.SourceGone = !answers; !answers {
			done(c, nil)
			return
		}
		toCut := ""
		if w.request.Action != api.Remove {
			toCut = w.command("--abandon-source") + ", which splits no transaction, or with "
		}
		done(c, fmt.Errorf("the source answers, so %s can take over with all of its records. Give up those that "+
			"are not copied with %s%s", w.request.Command(api.Promote), toCut, w.command("--as-is")))
	})
}

// withoutCut returns the step that runs another one if the topics need no cut. cause is why there is none.
func (w *change) withoutCut(cause error, then steps.Step) steps.Step {
	if w.changed.Cut = nil; w.request.Consistent || w.request.CutAt != 0 || w.isFrozenAtCut() {
		return steps.Fail(w.errNoCut(cause))
	}
	return steps.InOrder(steps.Catch(w.checkNoTransactions(), func(err error) error {
		return fmt.Errorf("%w, and %w", err, w.errNoCut(cause))
	}), then)
}

func (w *change) errNoCut(cause error) error {
	return w.offerAsIs(fmt.Errorf("there is no consistent cut to go back to: %w", cause))
}

func (w *change) offerAsIs(err error) error {
	return fmt.Errorf("%w. To open the topics as they are, which can split a transaction, run %s", err,
		w.command("--as-is"))
}

// checkNoTransactions returns the step that fails unless the topics that follow show no transaction.
func (w *change) checkNoTransactions() steps.Step {
	places, found := site.PlacesOf(w.following()...), map[site.Place]bool{}
	return steps.InOrder(repeat(w.local.FindTransactions(places, found), func(bool) error {
		for _, place := range places {
			if _, isKnown := found[place]; !isKnown {
				return fmt.Errorf("cannot check %s for transactions: its leader is not available", place)
			}
		}
		return nil
	}), steps.Now(func(*kit.Context) error {
		if at := slices.IndexFunc(places, func(place site.Place) bool { return found[place] }); at >= 0 {
			return fmt.Errorf("topic %s has transactions", places[at].Topic)
		}
		return nil
	}))
}
