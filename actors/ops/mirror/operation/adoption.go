package operation

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/syncer"
	"github.com/chronik-go/chronik/actors/partition"
)

// compare finds out how a topic of this cluster, which may be nil, relates to the source's.
func (a *addition) compare(planned *api.PlannedTopic, source *site.Topic, topic *image.Topic) error {
	switch {
	case topic == nil:
		return nil
	case (topic.Copy.Follows() || topic.Copy.InDrill()) && topic.Copy.Mirror == a.plan.Mirror.Name:
		planned.State = api.Mirrored
		return nil
	case topic.Copy.Follows(), topic.Copy.InDrill():
		return fmt.Errorf("it follows the mirror %s; leave it out with --except", topic.Copy.Mirror)
	case topic.Copy.Is(image.Importing):
		return errors.New("an import is loading it, or was interrupted; repeat the import first")
	}
	planned.ID, planned.State, planned.Final = topic.ID.String(), api.Exists, true
	for _, place := range site.PlacesOf(topic) {
		end := a.here.Of(place)
		if end.Err != nil || end.Copy == nil {
			return fmt.Errorf("%s in this cluster: %w", place, end.Err)
		}
		planned.Ends, planned.Stable = append(planned.Ends, end.Copy.End), append(planned.Stable, end.Copy.Stable)
		planned.Final = planned.Final && end.Copy.State.Phase == image.Sealed &&
			(end.Copy.Stable == end.Copy.End || end.Copy.State.Frozen)
	}
	first := site.Place{Topic: topic.Name}
	if err := a.there.Of(first).Err; err != nil {
		return fmt.Errorf("%s at the source: %w", first, err)
	}
	for _, place := range site.PlacesOf(topic) { // A partition that had no leader has missed the mirror.
		if a.forkedFrom(topic, place) {
			return a.compareForks(planned, source, topic, a.there.Of(place).Copy.State.Fork)
		}
	}
	switch isEmpty := slices.Max(planned.Ends) == 0; {
	case len(topic.Partitions) > len(source.Leaders):
		return syncer.ErrNoCopy
	case isEmpty && topic.Copy == nil:
		planned.State = api.Empty
	}
	return nil
}

// forkedFrom reports whether a partition of the source was promoted from a mirror of a topic of this cluster.
func (a *addition) forkedFrom(topic *image.Topic, place site.Place) bool {
	there := a.there.Of(place).Copy
	return there != nil && there.State.Fork != nil && there.State.Cluster == a.local.Image().ClusterID() &&
		there.State.Source == topic.ID.String()
}

// compareForks plans the way back for a topic from which the source's has forked. It can follow from where it
// is only if it has taken nothing since. first is the fork of the source's first partition that has one.
func (a *addition) compareForks(planned *api.PlannedTopic, source *site.Topic, topic *image.Topic,
	first *partition.Fork,
) error {
	for _, place := range site.PlacesOf(topic) { // The later copy has higher terms.
		if here := &a.here.Of(place).Copy.State; a.forkedFrom(topic, place) &&
			here.Cluster == a.plan.Mirror.Cluster && here.BaseTerm > a.there.Of(place).Copy.State.BaseTerm {
			return errors.New("it has taken over from the source's topic since, and has the newer records; run " +
				"mirror reverse on the other cluster")
		}
	}
	if !a.request.Reverses {
		return errors.New("the source's topic has taken over from it; run mirror reverse")
	}
	// A topic that returns has all that the source had when it forked.
	planned.State, a.currentAt[topic.Name] = api.Returns, first.At
	planned.Truncates = canTruncate(topic, source)
	for index, place := range site.PlacesOf(topic) {
		var fork partition.Fork // A partition that was added here later has nothing in common with the source.
		if end := a.there.Of(place); a.forkedFrom(topic, place) {
			fork = *end.Copy.State.Fork
			a.currentAt[topic.Name] = min(a.currentAt[topic.Name], fork.At)
		} else if index < len(source.Leaders) && end.Err != nil {
			return fmt.Errorf("%s at the source: %w", place, end.Err)
		} else if end.Copy != nil && end.Copy.State.Phase != image.Writable &&
			end.Copy.State.Phase != image.Sealed {
			return fmt.Errorf("%s is still being promoted at the source; try again", place)
		}
		planned.Forks = append(planned.Forks, fork)
		start := cmp.Or(a.there.Of(place).Copy, new(partition.CopyDescription)).Start
		planned.SourceStarts = append(planned.SourceStarts, start)
		if planned.Ends[index] != fork.Offset || fork.AbortedCount > 0 || index >= len(source.Leaders) ||
			topic.Copy.IsFrozen() {
			planned.State = api.Diverged
		}
	}
	return nil
}
