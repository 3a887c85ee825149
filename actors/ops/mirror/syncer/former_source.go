package syncer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
)

// Invariant: two clusters that can reach each other never both take the records of a topic unreported. For
// example, the source returns after a failover. Clients with its address reconnect by themselves, and no
// consumer of this cluster sees what they write. So a mirror watches its source until it is removed.

// watchPromoted reports records that a source which could not be sealed has taken after the promotion. A
// source that is gone by now is no problem.
func (r *round) watchPromoted(c *kit.Context, done steps.Done) {
	watched := rules.Filter(r.promoted, func(t *image.Topic) bool { return t.Copy.Ends != nil })
	if len(watched) == 0 {
		done(c, nil)
		return
	}
	ends := site.Offsets{}
	steps.InOrder(r.maybeSurvey, func(c *kit.Context, done steps.Done) {
		r.source.Measure(r.sourcesOf(watched), site.HighWatermark, ends)(c, done)
	}, steps.Each(watched, 1, func(c *kit.Context, topic *image.Topic, done steps.Done) {
		r.reportGrowth(c, topic, ends, done)
	}))(c, func(c *kit.Context, _ error) { done(c, nil) })
}

func (r *round) reportGrowth(c *kit.Context, topic *image.Topic, ends site.Offsets, done steps.Done) {
	grown := slices.Clone(topic.Copy.Ends)
	for index := range grown {
		end := ends.Of(site.Place{Topic: topic.Name, Partition: int32(index)})
		if end.Err == nil && (end.Copy == nil || end.Copy.State.Phase == image.Writable) {
			grown[index] = max(grown[index], end.At)
		}
	}
	if slices.Equal(grown, topic.Copy.Ends) {
		done(c, nil)
		return
	}
	report := controller.ReportLoss(fmt.Sprintf("a producer has written to topic %s at the source of mirror %s "+
		"after its promotion, and this cluster lacks those records; move that producer here, and copy them from "+
		"the fork offsets that mirror status shows", topic.Name, r.mirror.Name))
	steps.InOrder(r.local.Submit(report), r.local.ChangeCopies([]*image.Topic{topic},
		func(_ *image.Topic, state *image.Copy) bool {
			state.Ends = grown
			return state.Phase == image.Promoted
		}))(c, done)
}

// watchFailedOver reports the topics of which a writable former source has records beyond the fork, and seals
// those whose failover fences it. A source that is gone is no problem.
func (r *round) watchFailedOver(c *kit.Context, done steps.Done) {
	watched := rules.Filter(r.promoted, func(t *image.Topic) bool { return t.Copy.Deadline == 0 })
	if len(watched) == 0 || planted.IgnoreFormerSource {
		done(c, nil)
		return
	}
	there, here := site.Offsets{}, site.Offsets{}
	fenced := rules.Filter(watched, func(t *image.Topic) bool { return t.Copy.Fences })
	steps.InOrder(r.maybeSurvey, func(c *kit.Context, done steps.Done) {
		steps.InOrder( // A seal names the version from before the measurement, so it undoes no later switch.
			r.source.DescribeCopies(r.sourcesOf(fenced)),
			r.source.Measure(r.sourcesOf(watched), site.HighWatermark, there),
			r.local.Measure(site.PlacesOf(watched...), here),
		)(c, done)
	}, func(c *kit.Context, done steps.Done) {
		r.reportAndFence(c, watched, there, here, done)
	}, func(c *kit.Context, done steps.Done) {
		r.reportUncopied(c, watched, there, here, done)
	})(c, func(c *kit.Context, _ error) { done(c, nil) })
}

func (r *round) reportAndFence(c *kit.Context, topics []*image.Topic, there, here site.Offsets,
	done steps.Done,
) {
	cluster, seals := r.local.Image().ClusterID(), map[string]image.Copy{}
	var grown, unfenced []string
	var reserved *image.TopicPatterns
	if r.mirror.Ended {
		reserved = r.reserved(topics)
	}
	for _, topic := range topics {
		isOpen, hasGrown, isChronik := false, false, false
		for _, place := range site.PlacesOf(topic) {
			if former, own := there.Of(place), here.Of(place); isSuperseded(former, own, cluster) {
				isOpen, isChronik = true, former.Copy != nil
				hasGrown = hasGrown || former.At > own.Copy.State.Fork.Offset
			} else if place.Partition == 0 && hasNeverFollowed(former, own, cluster) {
				isOpen, isChronik, hasGrown = true, former.Copy != nil, former.At > 0
			}
		}
		switch source := r.survey.Topics[topic.Name]; {
		case isOpen && topic.Copy.Fences && isChronik && source.ConfigsErr == nil &&
			(source.Copy == nil || source.Copy.Is(image.Promoted)):
			seals[topic.Name] = sealOf(source, cluster, topic.Copy.Version, reserved)
			unfenced = append(unfenced, topic.Name)
		case hasGrown:
			grown = append(grown, topic.Name)
		}
	}
	if len(grown) > 0 {
		r.problems = append(r.problems, fmt.Sprintf("the former source has records of %s that this cluster "+
			"lacks, and takes more; move its producers here, and run mirror reverse there, or mirror remove here",
			api.Few(grown)))
	}
	r.source.SetCopies(seals, false)(c, func(c *kit.Context, err error) {
		if err != nil {
			r.problems = append(r.problems,
				fmt.Sprintf("the former source still takes records of %s: %v", api.Few(unfenced), explainSeal(err)))
		}
		done(c, nil)
	})
}

// reportUncopied reports the selected topics with records that the mirror has ended without, such as those
// that a former source creates before its fence. After a reverse, that cluster may have topics of its own.
func (r *round) reportUncopied(c *kit.Context, watched []*image.Topic, there, here site.Offsets,
	done steps.Done,
) {
	current, selection := r.local.Image(), api.SelectionOf(&r.mirror)
	isFormer := r.mirror.Ended && slices.ContainsFunc(site.PlacesOf(watched...), func(place site.Place) bool {
		former := there.Of(place)
		return isSuperseded(former, here.Of(place), current.ClusterID()) ||
			former.Copy != nil && former.Copy.State.Phase == image.Sealed
	})
	var uncopied []*site.Topic
	for name, source := range kit.InOrder(r.survey.Topics) {
		topic := current.Topic(name)
		isKnown := topic != nil && topic.Copy != nil || strings.Contains(name, api.SavedInfix)
		if isFormer && !isKnown && source.Err == nil && selection.Selects(name) {
			uncopied = append(uncopied, source)
		}
	}
	steps.InOrder(r.source.Measure(uncopied, site.HighWatermark, there), steps.Now(func(*kit.Context) error {
		var names []string
		for _, source := range uncopied {
			if takesRecords(source, there) {
				names = append(names, source.Name)
			}
		}
		if len(names) > 0 {
			r.problems = append(r.problems, fmt.Sprintf("the former source has records of %s, which the mirror has "+
				"not copied and does not fence; move the producers and the records here, and delete the topics there",
				api.Few(names)))
		}
		return nil
	}))(c, done)
}

// takesRecords reports whether a measured topic of the source has a writable partition that has had a record.
func takesRecords(source *site.Topic, ends site.Offsets) bool {
	for index := range int32(len(source.Leaders)) {
		end := ends.Of(site.Place{Topic: source.Name, Partition: index})
		if end.Err == nil && end.At > 0 && (end.Copy == nil || end.Copy.State.Phase == image.Writable) {
			return true
		}
	}
	return false
}

// isSuperseded reports whether a partition of the source is writable although its copy in a cluster has
// forked from it. If the source has followed that cluster and has taken over again since, its terms are
// higher.
func isSuperseded(former, own site.Offset, cluster string) bool {
	if former.Err != nil || own.Err != nil || own.Copy == nil || own.Copy.State.Fork == nil {
		return false
	}
	if former.Copy == nil {
		return true
	}
	state := &former.Copy.State
	isOlder := state.Cluster != cluster || state.BaseTerm < own.Copy.State.BaseTerm
	return state.Phase == image.Writable && isOlder
}

// hasNeverFollowed reports whether a partition of the source is writable, and neither it nor its copy in a
// cluster has ever followed the other: the failover came before the copy had a leader. That tells nothing of
// a partition which both clusters may have added later.
func hasNeverFollowed(former, own site.Offset, cluster string) bool {
	if former.Err != nil || own.Err != nil || own.Copy != nil && own.Copy.State.Cluster != "" {
		return false
	}
	return former.Copy == nil ||
		former.Copy.State.Phase == image.Writable && former.Copy.State.Cluster != cluster
}
