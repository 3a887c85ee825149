package operation

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/actors/ops/mirror/syncer"
	"github.com/chronik-go/chronik/internal/lazy"
)

const (
	maxSeeds    = 100
	maxPatterns = 10_000
	// minRate keeps a limit that lacks its unit from stopping the mirror.
	minRate = 1 << 10
)

const maxPatternBytes = 249

var (
	namePattern  = lazy.Regexp(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)
	topicPattern = lazy.Regexp(`^[A-Za-z0-9._*?-]+$`) // A counted repetition would slow down every start.
)

// validateSource checks what a connection to a source needs.
func validateSource(mirror *image.Mirror) error {
	if len(mirror.Seeds) == 0 || len(mirror.Seeds) > maxSeeds {
		return fmt.Errorf("--from takes 1 to %d addresses of the source", maxSeeds)
	}
	for _, seed := range mirror.Seeds {
		host, port, _ := net.SplitHostPort(seed) // An error leaves both empty.
		if _, err := strconv.ParseUint(port, 10, 16); err != nil || host == "" || len(seed) > 300 {
			return fmt.Errorf("the address %.80q is not HOST:PORT", seed)
		}
	}
	if mirror.Credentials != "" && !namePattern().MatchString(mirror.Credentials) {
		return errors.New("--credentials takes the name of a table in mirror.credentials_file")
	}
	return nil
}

func validate(mirror *image.Mirror) error {
	patterns := slices.Concat(mirror.Topics, mirror.Except)
	switch {
	case !namePattern().MatchString(mirror.Name):
		return errors.New("the name of a mirror has up to 64 letters, digits, '.', '_' and '-'")
	case len(patterns) > maxPatterns:
		return fmt.Errorf("a mirror takes %d names and patterns at most", maxPatterns)
	case mirror.Cuts && !api.Copies(mirror, api.Cuts):
		return errors.New("give either --cuts or --without cuts")
	case mirror.Replicas < 0:
		return errors.New("--replication-factor must be 1 or more")
	case mirror.MaxLag != 0 && mirror.MaxLag < 2*api.CurrentWithin:
		return fmt.Errorf("--max-lag must be %v or more", 2*api.CurrentWithin)
	}
	for _, pattern := range patterns {
		if len(pattern) > maxPatternBytes || !topicPattern().MatchString(pattern) {
			return fmt.Errorf("%.80q is neither the name of a topic nor a pattern with * and ?", pattern)
		}
	}
	for _, part := range mirror.Without {
		if !slices.Contains([]string{api.ACLs, api.Cuts, api.Groups, api.Users}, part) {
			return fmt.Errorf("--without takes acls, cuts, groups and users, and not %.80q", part)
		}
	}
	return cmp.Or(validateRate(mirror.Rate), validateSource(mirror))
}

func validateRate(rate int64) error {
	if rate != 0 && rate < minRate {
		return errors.New("the rate must be 1KiB per second or more, or unlimited")
	}
	return nil
}

// addition is the work for api.Add.
type addition struct {
	*Actor
	request api.Add
	plan    api.Plan

	before      image.Mirror // of that name
	probe       probing
	revoke      steps.Step // see syncer.Revocations
	there, here site.Offsets
	currentAt   map[string]int64 // of the topics that return
}

func (a *addition) run(c *kit.Context, done steps.Done) {
	a.plan = api.Plan{Mirror: a.request.Mirror, Topics: []api.PlannedTopic{}, Notes: []string{}}
	a.plan.Refusals, a.revoke = []string{}, steps.InOrder()
	steps.InOrder(
		steps.Now(func(*kit.Context) error { return validate(&a.plan.Mirror) }), a.local.CatchUp,
		steps.Now(a.inherit), a.probeHere, a.probeOthers, a.measure, a.checkOneWay, steps.Now(a.planTopics),
		steps.Now(a.planReturn), a.planTruncations, a.store,
	)(c, done)
}

func (a *addition) refuse(format string, values ...any) {
	a.plan.Refusals = append(a.plan.Refusals, fmt.Sprintf(format, values...))
}

// inherit takes over from a mirror of the same name its state, and the settings that the request omits.
func (a *addition) inherit(*kit.Context) error {
	current, mirror := a.local.Image(), &a.plan.Mirror
	before, found := image.FindMirror(current, mirror.Name)
	mirror.Version, mirror.Cluster, mirror.Paused, mirror.Ended = before.Version, "", false, false
	a.plan.Replaces = found && !before.Ended
	if err := a.keepSettings(before); err != nil || !a.plan.Replaces {
		return err
	}
	a.before, mirror.Cluster, mirror.Paused = before, before.Cluster, before.Paused
	mirror.Except = slices.Clip(mirror.Except)
	selection := api.SelectionOf(mirror)
	for _, topic := range image.MirroredTopics(current, mirror.Name) {
		if topic.Copy.Is(image.Promoted) && selection.Selects(topic.Name) && !mirror.Reverses {
			mirror.Except = append(mirror.Except, topic.Name)
		}
		if (topic.Copy.Follows() || topic.Copy.InDrill()) && !selection.Selects(topic.Name) {
			a.refuse("topic %s follows the mirror, and the new patterns leave it out; promote it, or delete it while "+
				"the mirror is paused", topic.Name)
		}
	}
	mirror.Reverses = mirror.Reverses || before.Reverses
	return nil
}

func (a *addition) probeHere(c *kit.Context, done steps.Done) {
	a.probe = probing{Actor: a.Actor, mirror: a.plan.Mirror}
	a.probe.run(c, func(c *kit.Context, err error) {
		a.plan.Refusals = append(a.plan.Refusals, a.probe.Refusals...)
		if a.plan.Notes = append(a.plan.Notes, a.probe.Notes...); a.probe.survey != nil {
			a.plan.Mirror.Cluster = a.probe.survey.ClusterID
		}
		done(c, err)
	})
}

// probeOthers runs only if this node has found nothing, which the others would repeat.
func (a *addition) probeOthers(c *kit.Context, done steps.Done) {
	if len(a.plan.Refusals) > 0 {
		done(c, nil)
		return
	}
	a.callOthers(Call{Probe: &Probe{a.plan.Mirror}}, probeTimeout, func(node int32, answer Answer, err error) {
		if err != nil && a.local.IsAlive(node) {
			a.refuse("node %d could not test the source: %v", node, err)
		} else if err != nil {
			a.plan.Notes = append(a.plan.Notes, fmt.Sprintf("Node %d is down, and has not tested the source.", node))
		}
		for _, refusal := range answer.Findings.Refusals {
			a.refuse("from node %d: %s", node, refusal)
		}
	})(c, done)
}

// measure finds the ends of the topics that both clusters have, and where the source's have forked.
func (a *addition) measure(c *kit.Context, done steps.Done) {
	var sources []*site.Topic
	var existing []*image.Topic
	for _, source := range a.probe.selected {
		topic := a.local.Image().Topic(source.Name)
		if topic != nil && !topic.Copy.Follows() {
			existing = append(existing, topic)
		}
		if a.request.Reverses || topic != nil && !topic.Copy.Follows() {
			sources = append(sources, source)
		}
	}
	a.there, a.here = site.Offsets{}, site.Offsets{}
	steps.Together(a.source.Measure(sources, site.HighWatermark, a.there),
		a.local.Measure(site.PlacesOf(existing...), a.here))(c, done)
}

func (a *addition) planTopics(*kit.Context) error {
	current, leftOut := a.local.Image(), map[string][]string{}
	a.currentAt = map[string]int64{}
	hasLineage := a.plan.Replaces
	for _, source := range rules.Filter(a.probe.selected, func(t *site.Topic) bool { return t.Configs != nil }) {
		planned := api.PlannedTopic{Name: source.Name, Partitions: len(source.Leaders), State: api.New}
		planned.Compacted = source.IsCompacted()
		configs, err := syncer.CheckConfigs(a.local, source)
		if err = cmp.Or(syncer.CheckSource(source, current.ClusterID()), err); err == nil {
			err = a.compare(&planned, source, current.Topic(source.Name))
		}
		if err != nil {
			a.refuse("topic %s: %v", source.Name, err)
		}
		for _, config := range configs {
			leftOut[config] = append(leftOut[config], source.Name)
		}
		for index := range source.Leaders {
			lineage := a.there.Of(site.Place{Topic: source.Name, Partition: int32(index)}).Copy
			hasLineage = hasLineage || lineage != nil && lineage.State.Cluster == current.ClusterID()
		}
		a.plan.Topics = append(a.plan.Topics, planned)
	}
	for _, config := range slices.Sorted(maps.Keys(leftOut)) {
		a.plan.Notes = append(a.plan.Notes, syncer.LeftOutNote(config, leftOut[config]))
	}
	if a.request.Reverses && !hasLineage && len(a.plan.Refusals) == 0 {
		a.refuse("no selected topic of the source was promoted from a mirror of this cluster; run mirror reverse " +
			"on the former source, with the former standby as --from")
	}
	if int(a.plan.Mirror.Replicas) > current.Size() {
		a.refuse("--replication-factor is %d, and this cluster has %d nodes", a.plan.Mirror.Replicas,
			current.Size())
	}
	if len(a.plan.Refusals) > maxRefusals {
		more := len(a.plan.Refusals) - maxRefusals
		a.plan.Refusals = append(a.plan.Refusals[:maxRefusals], fmt.Sprintf("there are %d more reasons", more))
	}
	return nil
}

const maxRefusals = 20

// store changes nothing unless every topic that is there already has an adoption that is up to date.
func (a *addition) store(c *kit.Context, done steps.Done) {
	if len(a.plan.Risks) > 0 && !a.request.Confirm && !a.request.DryRun {
		a.refuse(`this needs "confirm": true. %s`, strings.Join(a.plan.Risks, " "))
	}
	if a.request.DryRun || len(a.plan.Refusals) > 0 {
		done(c, nil)
		return
	}
	adoptions := map[string]api.Adoption{}
	for _, adoption := range a.request.Adopt {
		adoptions[adoption.Topic] = adoption
	}
	exists := func(t api.PlannedTopic) bool { return t.ID != "" }
	for i := range a.plan.Topics {
		topic := &a.plan.Topics[i]
		if topic.State == api.Returns && len(adoptions[topic.Name].Differs) > 0 {
			topic.State = api.Diverged
		}
		switch adoption, given := adoptions[topic.Name]; {
		case topic.State == api.Empty || !exists(*topic):
		case !given || topic.State == api.Diverged && !(adoption.Truncate && topic.Truncates && topic.Final):
			a.refuse("topic %s: %v", topic.Name, syncer.ErrNoCopy)
		case adoption.ID != topic.ID || !slices.Equal(adoption.Ends, topic.Ends):
			a.refuse("topic %s has changed here since it was compared; stop its producers", topic.Name)
		}
	}
	if len(a.plan.Refusals) > 0 {
		done(c, nil)
		return
	}
	mirror := &a.plan.Mirror
	selection := api.SelectionOf(mirror)
	forget := a.local.ChangeCopies(image.MirroredTopics(a.local.Image(), mirror.Name),
		func(topic *image.Topic, state *image.Copy) bool {
			isOver := state.Phase == image.Promoted && (!a.plan.Replaces || selection.Selects(topic.Name))
			*state = image.Copy{Version: state.Version}
			return isOver
		})
	disown := steps.InOrder()
	if !a.plan.Replaces && !a.followsAgain() {
		disown = syncer.Disown(a.local, mirror.Name)
	}
	forgetCut := steps.InOrder() // A cut that lacks older topics would take all of their records away.
	if slices.ContainsFunc(a.plan.Topics, func(t api.PlannedTopic) bool { return t.State != api.Mirrored }) {
		forgetCut = syncer.ForgetCut(a.local, mirror.Name)
	}
	adopt := func(c *kit.Context, done steps.Done) { // A truncation has changed their ends.
		steps.Each(rules.Filter(a.plan.Topics, exists), site.Parallel, a.adopt)(c, done)
	}
	steps.InOrder(a.truncate(adoptions), forget, disown, a.revoke, forgetCut,
		a.local.Submit(controller.SetMirror(*mirror)), forgetCut, adopt, a.endReservations,
		a.returnOffsets)(c, done)
}

// endReservations lets a former source create topics for good. A topic that the other cluster has deleted, or
// that the reverse leaves out, stays sealed, and would refuse new topics again once the mirror is removed.
func (a *addition) endReservations(c *kit.Context, done steps.Done) {
	reserves := func(state *image.Copy) bool {
		return a.plan.Mirror.Reverses && state.Is(image.Sealed) && state.Reserved != nil &&
			state.Cluster == a.plan.Mirror.Cluster
	}
	topics := rules.Filter(slices.Collect(a.local.Image().Topics()),
		func(t *image.Topic) bool { return reserves(t.Copy) })
	a.local.ChangeCopies(topics, func(_ *image.Topic, state *image.Copy) bool {
		changes := reserves(state)
		state.Reserved = nil
		return changes
	})(c, done)
}

// returnOffsets lets the groups of a former source follow those of the cluster that has taken over.
func (a *addition) returnOffsets(c *kit.Context, done steps.Done) {
	returned := syncer.OffsetReturn{
		Diverged: map[string]bool{}, Copied: a.probe.copied[a.local.Image().ClusterID()],
	}
	for _, topic := range a.plan.Topics {
		if topic.State == api.Returns || topic.State == api.Diverged {
			returned.Diverged[topic.Name] = topic.State == api.Diverged
		}
	}
	if len(returned.Diverged) == 0 || !api.Copies(&a.plan.Mirror, api.Groups) {
		done(c, nil)
		return
	}
	returned.Apply(a.local, a.source, a.probe.survey.Brokers)(c, func(c *kit.Context, err error) {
		a.plan.Notes = api.AppendNote(a.plan.Notes, "These groups keep offsets that the other cluster lacks; "+
			"delete them here unless they are to go on from those: ", returned.Kept)
		done(c, err)
	})
}

func (a *addition) adopt(c *kit.Context, planned api.PlannedTopic, done steps.Done) {
	mirror, source := &a.plan.Mirror, a.probe.survey.Topics[planned.Name]
	topic := a.local.Image().Topic(planned.Name)
	switch {
	case topic == nil || topic.ID.String() != planned.ID:
		done(c, fmt.Errorf("topic %s was deleted meanwhile; repeat the command", planned.Name))
	case planned.State == api.Empty: // The syncer takes it over.
		done(c, nil)
	default:
		syncer.Adopt(a.local, mirror, source, topic, planned.Ends, a.currentAt[planned.Name])(c, done)
	}
}
