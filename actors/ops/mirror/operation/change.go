package operation

import (
	"cmp"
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
	"github.com/chronik-go/chronik/actors/registry/idgaps"
)

// maxTimeout bounds how long a promotion may keep its source read-only.
const maxTimeout = 24 * time.Hour

// change is the work for api.Change.
type change struct {
	*Actor
	request api.Change
	changed api.Changed

	mirror image.Mirror
	topics []*image.Topic // that are meant, also those for which the change is made already
}

func (w *change) run(c *kit.Context, done steps.Done) {
	steps.InOrder(w.local.CatchUp, steps.Now(w.choose), func(c *kit.Context, done steps.Done) {
		step, err := w.plan(c.Now())
		knowDryRuns := []api.Action{api.Failover, api.Freeze, api.Remove, api.Discard}
		if err != nil || w.request.DryRun && !slices.Contains(knowDryRuns, w.request.Action) {
			done(c, err)
			return
		}
		step(c, done)
	})(c, done)
}

func (w *change) isWhole() bool { return len(w.request.Topics) == 0 }

func (w *change) choose(*kit.Context) error {
	current, found := w.local.Image(), false
	all := image.MirroredTopics(current, w.request.Name)
	if w.mirror, found = image.FindMirror(current, w.request.Name); w.request.Action == api.Seal {
		all = slices.Collect(current.Topics())
	} else if !found {
		return errNoMirror(w.request.Name)
	}
	names, selection := map[string]bool{}, rules.Select(w.request.Topics, nil)
	w.topics = rules.Filter(all, func(t *image.Topic) bool { return selection.Selects(t.Name) })
	w.changed.Topics = make([]string, len(w.topics))
	for i, topic := range w.topics {
		w.changed.Topics[i], names[topic.Name] = topic.Name, true
	}
	for _, pattern := range w.request.Topics {
		if matches := func(name string) bool { return rules.Matches(name, pattern) }; !names[pattern] &&
			(!rules.IsWildcard(pattern) || !slices.ContainsFunc(w.changed.Topics, matches)) {
			return fmt.Errorf("mirror %s has no topic %.80q", w.request.Name, pattern)
		}
	}
	w.topics = rules.Filter(w.topics, w.concerns)
	w.changed.Topics = w.changed.Topics[:0]
	for _, topic := range w.topics {
		w.changed.Topics = append(w.changed.Topics, topic.Name)
	}
	return nil
}

// concerns reports whether the request is about a topic that it has selected. A drill leaves the registry
// following, so that it knows the schemas of production.
func (w *change) concerns(topic *image.Topic) bool {
	switch {
	case w.request.Action == api.Discard:
		return topic.Copy.InDrill()
	case w.request.Drill:
		return topic.Name != image.SchemasTopic && !topic.Copy.Is(image.Promoted)
	}
	return true
}

// checkNoDrill keeps the records and the offsets of a drill from becoming real ones. Its consumers may have
// committed in any topic that follows.
func (w *change) checkNoDrill() error {
	topics := w.topics
	if slices.ContainsFunc(topics, func(t *image.Topic) bool { return t.Copy.Follows() }) {
		topics = w.drilled()
	}
	for _, topic := range topics {
		if topic.Copy.InDrill() {
			whole := api.Change{Name: w.mirror.Name}
			return fmt.Errorf("topic %s is in a drill; run mirror discard first, which needs no source: %s",
				topic.Name, whole.Command(api.Discard))
		}
	}
	return nil
}

func (w *change) plan(now time.Time) (steps.Step, error) {
	request := &w.request
	if !w.isWhole() && (request.Action == api.Limit || request.Action == api.Remove) {
		return nil, fmt.Errorf("%s is for the whole mirror, and takes no topics", request.Action)
	}
	if (request.Consistent || request.Drill) && request.Action != api.Failover && request.Action != api.Freeze {
		return nil, errors.New("only a failover can be consistent or a drill")
	}
	switch request.Action {
	case api.Promote:
		return w.promote(now)
	case api.Check:
		_, err := w.promote(now)
		return w.check, err
	case api.Failover, api.Freeze:
		return w.failover()
	case api.Discard:
		return w.discard()
	case api.Pause:
		return w.pause()
	case api.Resume:
		return w.resume(), w.checkResumable()
	case api.Limit:
		return w.local.ChangeMirror(request.Name, func(mirror *image.Mirror) bool {
			mirror.Rate = request.Rate
			return true
		}), validateRate(request.Rate)
	case api.Remove:
		return w.remove()
	case api.Seal:
		return w.seal()
	}
	return nil, fmt.Errorf("there is no action %.80q", request.Action)
}

// checkSchemasLast keeps the registry from giving out ids while records with the source's ids still arrive.
func (w *change) checkSchemasLast() error {
	chosen := map[string]bool{}
	for _, name := range w.changed.Topics {
		chosen[name] = true
	}
	for _, topic := range image.MirroredTopics(w.local.Image(), w.mirror.Name) {
		if chosen[image.SchemasTopic] && topic.Copy.Follows() && !chosen[topic.Name] {
			return fmt.Errorf("%s has to come last, since topic %s still gets records that may use new schemas",
				image.SchemasTopic, topic.Name)
		}
	}
	return nil
}

func (w *change) promote(now time.Time) (steps.Step, error) {
	timeout := cmp.Or(w.request.Timeout, api.DefaultTimeout)
	following := w.following()
	switch isPaused := func(t *image.Topic) bool { return t.Copy.Paused || w.mirror.Paused }; {
	case timeout < time.Second || timeout > maxTimeout:
		return nil, fmt.Errorf("--timeout must be from 1s to %v", maxTimeout)
	case w.request.ReadOnlyFor != 0 && w.request.ReadOnlyFor < time.Second:
		return nil, errors.New("--read-only-for must be 1s or more")
	case w.request.ReadOnlyFor != 0 && w.request.NoCatchUp:
		return nil, errors.New("--no-catch-up goes with --timeout, and not with --read-only-for")
	case w.checkNoDrill() != nil:
		return nil, w.checkNoDrill()
	case slices.ContainsFunc(following, isPaused):
		return nil, errors.New("a paused topic cannot catch up; run mirror resume, or mirror failover")
	case len(w.topics) == 0 && !w.mirror.Ended:
		return nil, errors.New("the mirror has no topic yet")
	}
	// The syncer tells the topics of one promotion by their deadline, and waits until it sees all of them.
	deadline := now.Add(timeout).UnixMilli()
	readOnly := w.request.ReadOnlyBudget().Milliseconds()
	decided := syncer.Decided(w.local.Image(), w.mirror.Name)
	for _, topic := range following {
		isUnderWay := topic.Copy.Deadline > now.UnixMilli() || decided[topic.Copy.Deadline]
		if topic.Copy.Is(image.Promoting) && isUnderWay {
			deadline = topic.Copy.Deadline
		}
	}
	return w.local.ChangeCopies(following, func(_ *image.Topic, state *image.Copy) bool {
		isRepeated := state.Deadline == deadline && state.Together == len(following) &&
			(w.request.ReadOnlyFor == 0 && !w.request.NoCatchUp || state.ReadOnlyMillis == readOnly) &&
			(state.Redirects || !w.request.Redirect) && (state.AllowsStaleGroups || !w.request.AllowStaleGroups)
		if state.Phase == image.Following {
			state.Phase, state.Attempt = image.Promoting, state.Version
		} else if state.Phase != image.Promoting || isRepeated {
			return false
		}
		state.Deadline, state.GivenUp, state.Together, state.ReadOnlyMillis = deadline, "", len(following), readOnly
		state.Redirects, state.AllowsStaleGroups, state.CutAt = w.request.Redirect, w.request.AllowStaleGroups, 0
		return true
	}), w.checkSchemasLast()
}

// check is the step that fails with what a promotion would wait for.
func (w *change) check(c *kit.Context, done steps.Done) {
	w.source = site.Open(c, w.options.Connector, w.mirror)
	check := syncer.CheckPromotion(w.local, w.source, w.mirror, w.following(), &w.request)
	steps.Catch(check, func(err error) error {
		return fmt.Errorf("a promotion would wait: %w", site.Explain(err))
	})(c, done)
}

// release makes topics writable as they are. For the whole mirror it first ends the mirror, after which the
// controller lets no topic join it.
func (w *change) release(phase image.CopyPhase) steps.Step {
	chosen := map[image.TopicID]bool{}
	for _, topic := range w.topics {
		chosen[topic.ID] = true
	}
	isChosen := func(topic *image.Topic) bool { return w.isWhole() || chosen[topic.ID] }
	return steps.InOrder(w.local.ChangeMirror(w.mirror.Name, func(mirror *image.Mirror) bool {
		if !w.isWhole() {
			return syncer.Release(w.local.Image(), mirror, isChosen, false)
		}
		changed := !mirror.Ended || mirror.Paused
		mirror.Ended, mirror.Paused = true, false
		return changed
	}), func(c *kit.Context, done steps.Done) {
		topics := rules.Filter(image.MirroredTopics(w.local.Image(), w.mirror.Name), isChosen)
		steps.InOrder(w.local.SkipSchemaIDs(topics, idgaps.ClusterSize),
			w.local.ChangeCopies(topics, func(_ *image.Topic, state *image.Copy) bool {
				changesFence := state.Deadline == 0 && state.Fences == w.request.NoFence // A promotion has sealed.
				changes := state.Mirror == w.mirror.Name && (state.Phase != phase || changesFence)
				*state = image.Copy{
					Phase: phase, Version: state.Version, Mirror: state.Mirror, Cluster: state.Cluster,
					Source: state.Source, LostBelow: state.LostBelow, Fences: !w.request.NoFence,
					CutAt: cutAtOf(state, !w.request.AsIs),
				}
				return changes
			}))(c, done)
	})
}

func (w *change) pause() (steps.Step, error) {
	switch {
	case slices.ContainsFunc(w.topics, func(t *image.Topic) bool { return t.Copy.Is(image.Promoting) }):
		return nil, errors.New("a promotion is under way; mirror resume gives it up")
	case w.mirror.Ended:
		return nil, fmt.Errorf("mirror %s has ended", w.mirror.Name)
	case w.isWhole():
		return w.setPaused(true), nil
	}
	return w.local.ChangeCopies(w.topics, func(_ *image.Topic, state *image.Copy) bool {
		changes := state.Phase == image.Following && !state.Paused
		state.Paused = true
		return changes
	}), nil
}

func (w *change) setPaused(paused bool) steps.Step {
	return w.local.ChangeMirror(w.mirror.Name, func(mirror *image.Mirror) bool {
		changes := mirror.Paused != paused
		mirror.Paused = paused
		return changes
	})
}

// checkResumable refuses to resume topics that have all stopped following for good.
func (w *change) checkResumable() error {
	follows := slices.ContainsFunc(w.topics, func(t *image.Topic) bool { return t.Copy.Follows() })
	switch {
	case slices.ContainsFunc(w.topics, func(t *image.Topic) bool { return t.Copy.Frozen && t.Copy.Discards }):
		return errors.New("a drill is being discarded; repeat mirror discard")
	case !follows && w.checkNoDrill() != nil:
		return w.checkNoDrill()
	case w.mirror.Ended && !follows:
		return fmt.Errorf("mirror %s has ended, and copies nothing; to follow the source again, delete the topics "+
			"that clients have written here, and repeat mirror add", w.mirror.Name)
	case !w.isWhole() && !follows:
		return fmt.Errorf("a promotion or a failover has made %s writable, so there is nothing to resume",
			api.Few(w.changed.Topics))
	}
	return nil
}

// resume also gives up a promotion, and has failed partitions check their source again.
func (w *change) resume() steps.Step {
	topics := w.local.ChangeCopies(w.topics, func(_ *image.Topic, state *image.Copy) bool {
		if !state.Follows() {
			return false
		}
		if state.Phase == image.Promoting {
			state.GivenUp = "mirror resume has ended it"
		}
		state.Phase, state.Paused, state.Deadline, state.Since, state.Retry = image.Following, false, 0, 0, true
		state.ReadOnlyMillis, state.Frozen, state.CutAt = 0, false, 0
		return true
	})
	return steps.InOrder(steps.Now(func(*kit.Context) error {
		if w.mirror.Paused && !w.isWhole() {
			return errors.New("the whole mirror is paused; resume it without naming topics")
		}
		return nil
	}), topics, w.setPaused(false))
}

func (w *change) seal() (steps.Step, error) {
	if w.isWhole() || slices.ContainsFunc(w.topics, func(t *image.Topic) bool {
		return t.Internal() || t.Copy.Follows() || t.Copy.Is(image.Importing, image.Drilling)
	}) {
		return nil, errors.New("only ordinary topics can be sealed, and they have to be named")
	}
	return w.local.ChangeCopies(w.topics, func(_ *image.Topic, state *image.Copy) bool {
		changes := state.Is(image.Writable, image.Promoted)
		*state = image.Copy{Phase: image.Sealed, Version: state.Version}
		return changes
	}), nil
}
