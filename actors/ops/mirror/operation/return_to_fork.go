package operation

import (
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/actors/ops/mirror/syncer"
	"github.com/chronik-go/chronik/actors/partition"
)

// A former source keeps what it has in common with the cluster that has taken over. A partition is copied
// again from an earlier offset only if it is not known to have that, or could not follow from there. The plan
// says so, and the caller saves what the other cluster no longer has.

// canTruncate reports whether a diverged topic can stay. No topic can lose partitions, and the registry has
// to begin anew with its topic.
func canTruncate(topic *image.Topic, source *site.Topic) bool {
	return len(topic.Partitions) <= len(source.Leaders) && topic.Name != image.SchemasTopic &&
		!slices.ContainsFunc(topic.Partitions, func(p image.Partition) bool { return !image.CanTruncate(p) })
}

// truncationOf returns the truncation of a diverged topic. differs is Adoption.Differs.
func (a *addition) truncationOf(c *kit.Context, planned *api.PlannedTopic, differs []int32) *truncation {
	current := a.local.Image()
	t := &truncation{Actor: a.Actor, topic: current.Topic(planned.Name)}
	config := kafkaconfig.EffectiveTopic(a.local.Layers(current, t.topic))
	// The other cluster may have removed tombstones since.
	isTooOld := config.Compact && c.Now().UnixMilli()-a.currentAt[planned.Name] > config.Log.DeleteRetentionMs/2
	for index := range planned.Forks {
		fork, place := &planned.Forks[index], site.Place{Topic: planned.Name, Partition: int32(index)}
		request, there := requestAt(fork), a.there.Of(place).Copy
		if there != nil && there.State.Last.Next <= fork.Offset {
			request.Last = there.State.Last
		}
		isDeleted := there != nil && there.Start > request.End && !a.plan.Mirror.KeepRetention
		isShort := planned.Ends[index] < fork.Offset && !image.IsTruncated(t.topic, t.topic.Partitions[index])
		if isTooOld || isDeleted || isShort || slices.Contains(differs, place.Partition) {
			request = partition.TruncationRequest{}
		}
		t.requests = append(t.requests, request)
	}
	return t
}

// planTruncations is the step of a dry run that finds out where the diverged topics would end.
func (a *addition) planTruncations(c *kit.Context, done steps.Done) {
	var planned []*api.PlannedTopic
	for i := range a.plan.Topics {
		if topic := &a.plan.Topics[i]; topic.State == api.Diverged && topic.Truncates && a.request.DryRun {
			planned = append(planned, topic)
		}
	}
	steps.Each(planned, site.Parallel, func(c *kit.Context, topic *api.PlannedTopic, done steps.Done) {
		if now := a.local.Image().Topic(topic.Name); now == nil || len(now.Partitions) != len(topic.Forks) {
			done(c, fmt.Errorf("topic %s has changed meanwhile; repeat the command", topic.Name))
			return
		}
		t := a.truncationOf(c, topic, nil)
		t.plan(c, func(c *kit.Context, err error) {
			topic.Kept, topic.Differs = t.ends, t.differing
			done(c, err)
		})
	})(c, done)
}

// truncate returns the step that takes the diverged topics back to their forks, with the groups that have
// read further. The plan then has their new ends.
func (a *addition) truncate(adoptions map[string]api.Adoption) steps.Step {
	return func(c *kit.Context, done steps.Done) {
		var all truncations
		planned := map[string]*api.PlannedTopic{}
		for i := range a.plan.Topics {
			topic := &a.plan.Topics[i]
			if now := a.local.Image().Topic(topic.Name); topic.State == api.Diverged {
				if now == nil || now.ID.String() != topic.ID || len(now.Partitions) != len(topic.Forks) {
					done(c, fmt.Errorf("topic %s has changed meanwhile; repeat the command", topic.Name))
					return
				}
				all, planned[topic.Name] = append(all, a.truncationOf(c, topic, adoptions[topic.Name].Differs)), topic
			}
		}
		if len(all) == 0 {
			done(c, nil)
			return
		}
		rewind := syncer.Rewind{
			Ends: all.requestedEnds(), Keeps: func(string, site.Place, site.Committed) bool { return true },
		}
		goBack := rewind.Apply(a.local, false) // It runs first too, so that an interruption leaves no group ahead.
		freeze := a.freeze(all.topics(), func(state *image.Copy) { state.Frozen = state.Is(image.Sealed) })
		steps.InOrder(freeze, all.each(func(t *truncation, c *kit.Context, done steps.Done) {
			topic := planned[t.topic.Name]
			steps.InOrder(t.plan, steps.Now(func(*kit.Context) error {
				if !t.topic.Copy.IsFrozen() || !slices.Equal(t.logEnds, topic.Ends) {
					return fmt.Errorf("topic %s has changed here since it was compared; repeat the command", topic.Name)
				}
				for index, kept := range adoptions[topic.Name].Kept {
					if index < len(t.ends) && t.ends[index] < kept {
						return fmt.Errorf("%s-%d can no longer keep its records up to offset %d; repeat the command",
							topic.Name, index, kept)
					}
				}
				for index, place := range site.PlacesOf(t.topic) {
					rewind.Ends[place] = t.ends[index]
				}
				topic.Ends = t.ends
				return nil
			}))(c, done)
		}), goBack, all.each((*truncation).apply), goBack, steps.Now(func(*kit.Context) error {
			a.plan.Notes = api.AppendNote(a.plan.Notes, "These groups have members here, and keep offsets "+
				"beyond the fork; stop them, and reset their offsets: ", rewind.Busy)
			return nil
		}))(c, done)
	}
}
