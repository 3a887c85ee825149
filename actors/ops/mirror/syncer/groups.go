package syncer

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/protocol"
)

// shareStart names the start offset of a share group in a partition.
type shareStart struct {
	group string
	place site.Place
}

// groupChange is what becomes of the offsets of one group.
type groupChange struct {
	name   string
	share  bool
	commit map[site.Place]site.Committed
	remove []site.Place
	before map[site.Place]site.Committed // what the group has here, if that was read with its finished ranges
	passed bool                          // A consumer of this cluster has committed more than the source has.
}

// groupSync is the comparison of the groups in one round.
type groupSync struct {
	*round
	mirrored    map[string]*image.Topic // the topics whose offsets are copied
	lacksTopic  bool                    // This round has created a topic, whose offsets the next one copies.
	there, here site.Groups
	changes     []groupChange
	ends        site.Offsets // of the copies
	failure     error        // the first one; the other groups are copied all the same
}

// syncGroups copies the offsets and the configs of groups.
func (r *round) syncGroups(c *kit.Context, done steps.Done) {
	g, compare := r.compareGroups()
	steps.InOrder(
		compare, g.holdBack,
		func(c *kit.Context, done steps.Done) { steps.Each(g.changes, site.Parallel, g.apply)(c, done) },
		g.syncGroupConfigs,
	)(c, func(c *kit.Context, err error) {
		r.sourceHasGroups = r.sourceHasGroups || len(g.there) > 0
		done(c, cmp.Or(err, g.failure))
	})
}

// compareGroups returns a comparison, and the step that fills it in without changing anything.
func (r *round) compareGroups() (*groupSync, steps.Step) {
	g := &groupSync{round: r, mirrored: map[string]*image.Topic{}, there: site.Groups{}, here: site.Groups{}}
	r.uncommitted, r.stale = map[site.Place]string{}, map[string][]string{}
	for _, source := range r.sourcesOf(r.following) {
		if topic := r.local.Image().Topic(source.Name); topic != nil && topic.Copy.Follows() {
			g.mirrored[topic.Name] = topic
		}
	}
	g.failure = r.survey.Coordinators.Err
	current := r.local.Image()
	for _, source := range r.sourcesOf(image.MirroredTopics(current, r.mirror.Name)) {
		state := current.Topic(source.Name).Copy
		g.lacksTopic = g.lacksTopic || state.Follows() && !state.Paused && g.mirrored[source.Name] == nil
	}
	r.holdsOffsets = g.lacksTopic
	list := r.source.List(r.survey.Brokers, g.there)
	if len(r.promoting) > 0 { // No later round copies a group that this list lacks.
		list = r.source.ListAll(r.sourceHasGroups, g.there)
	}
	known := r.sourceGroups.Known() // The copy has nearly the same ranges.
	return g, steps.InOrder(
		r.local.Groups(g.here, known), steps.Catch(list, g.tolerate), g.findUnlisted,
		func(c *kit.Context, done steps.Done) { r.source.Fetch(g.there, len(r.promoting) > 0, known)(c, done) },
		steps.Now(g.plan),
	)
}

// tolerate keeps the first failure for the end of the round, and lets the work go on.
func (g *groupSync) tolerate(err error) error {
	g.failure = cmp.Or(g.failure, err)
	return nil
}

// findUnlisted asks by name for the groups whose offsets were copied before, since a list also lacks the
// groups that the user may not see and those of a coordinator that is loading.
func (g *groupSync) findUnlisted(c *kit.Context, done steps.Done) {
	var unlisted []*site.Group
	for name, local := range kit.InOrder(g.here) {
		if g.there[name] == nil && len(g.copiedPlaces(local)) > 0 {
			g.there[name] = &site.Group{Name: name}
			unlisted = append(unlisted, g.there[name])
		}
	}
	steps.Each(unlisted, site.Parallel, g.source.Find)(c, done)
}

func (g *groupSync) copiedPlaces(local *site.Group) (places []site.Place) {
	for place, committed := range local.Offsets {
		if committed.Epoch == records.MirroredEpoch && g.mirrored[place.Topic] != nil {
			places = append(places, place)
		}
	}
	return places
}

// plan finds the offsets that differ.
func (g *groupSync) plan(*kit.Context) error {
	var active, passed []string
	g.sourceGroups = g.there
	if !g.local.Image().Reads(image.QueueFormat) {
		g.dropFinished()
	}
	for name, source := range kit.InOrder(g.there) {
		local := cmp.Or(g.here[name], &site.Group{Share: source.Share})
		if err := cmp.Or(source.Err, local.Err); err != nil {
			g.failure = cmp.Or(g.failure, fmt.Errorf("group %s: %w", name, err))
			continue
		}
		for _, place := range source.Unstable {
			g.uncommitted[place] = name
		}
		change := g.compare(source, local)
		if change.passed {
			passed = append(passed, name)
		}
		switch {
		case len(change.commit)+len(change.remove) == 0:
		case local.HasMembers || local.Share != source.Share:
			active = append(active, name)
			for _, place := range slices.AppendSeq(change.remove, maps.Keys(change.commit)) {
				g.stale[place.Topic] = append(g.stale[place.Topic], name)
			}
		default:
			g.changes = append(g.changes, change)
		}
	}
	g.notes = api.AppendNote(g.notes, "These groups are in use here, and keep their offsets: ", active)
	g.notes = api.AppendNote(g.notes, "These groups are further here than at the source, and keep their "+
		"offsets until you delete them here: ", passed)
	return nil
}

// dropFinished leaves only the start offsets of share groups, for a cluster that takes no more.
func (g *groupSync) dropFinished() {
	names := map[string]bool{}
	for name, source := range g.there {
		for place, wanted := range source.Offsets {
			if wanted.Finished != "" && g.mirrored[place.Topic] != nil {
				wanted.Finished = ""
				source.Offsets[place], names[name] = wanted, true
			}
		}
	}
	g.notes = api.AppendNote(g.notes, "Until all nodes are upgraded, these share groups get only their start "+
		"offsets, and would deliver finished jobs again: ", slices.Sorted(maps.Keys(names)))
}

func (g *groupSync) compare(source, local *site.Group) groupChange {
	change := groupChange{
		name: source.Name, share: source.Share, commit: map[site.Place]site.Committed{}, before: local.Offsets,
	}
	for place, wanted := range source.Offsets {
		topic := g.mirrored[place.Topic]
		if _, exists := topic.Partition(place.Partition); !exists {
			continue
		}
		now, committed := local.Offsets[place]
		set, wasSet := g.shareStarts[shareStart{source.Name, place}]
		copied := committed && (now.Epoch == records.MirroredEpoch || wasSet && set == now.Offset)
		if !committed {
			now.Offset = -1
		}
		wanted = translated(wanted, topic)
		differs := wanted.Offset != now.Offset || wanted.Finished != now.Finished ||
			copied && wanted.Metadata != now.Metadata
		action := rules.DecideOffset(wanted.Offset, now.Offset, copied)
		if differs && action == rules.CommitOffset {
			change.commit[place] = wanted
		}
		change.passed = change.passed || action == rules.PassedOffset
	}
	for _, place := range g.copiedPlaces(local) {
		if _, kept := source.Offsets[place]; !kept && g.uncommitted[place] == "" {
			change.remove = append(change.remove, place)
		}
	}
	slices.SortFunc(change.remove, site.Place.Compare)
	return change
}

// translated returns an offset of the source for a copy. A broker.Group stores the id of the topic in it.
func translated(committed site.Committed, topic *image.Topic) site.Committed {
	if topic.Copy.Source != "" {
		committed.Metadata = strings.ReplaceAll(committed.Metadata, topic.Copy.Source, topic.ID.String())
	}
	return committed
}

// apply caps each offset and its finished ranges at the end of the copy. A consumer would be reset by an
// offset beyond it, or miss the first records after a failover.
func (g *groupSync) apply(c *kit.Context, change groupChange, done steps.Done) {
	follows := func(place site.Place) bool { // After a failover, the offset may be a consumer's.
		topic := g.local.Image().Topic(place.Topic)
		return topic != nil && topic.Copy.Follows() && !topic.Copy.Paused
	}
	for place, wanted := range kit.InOrderOf(maps.Clone(change.commit), site.Place.Compare) {
		end := g.ends.Of(place)
		if delete(change.commit, place); end.Err != nil {
			g.failure = cmp.Or(g.failure, fmt.Errorf("partition %s of this cluster: %w", place, end.Err))
			continue
		}
		if wanted.Epoch = records.MirroredEpoch; !planted.UncappedGroupOffsets {
			wanted.Offset = min(wanted.Offset, int64(end.At))
		}
		now, has := change.before[place]
		wanted.Finished = wanted.Finished.Within(wanted.Offset, int64(end.At))
		if end.Copy == nil || end.Copy.State.Phase != image.Following { // The source may have other records.
			wanted.Finished = wanted.Finished.Common(now.Done())
		}
		if now.Epoch = wanted.Epoch; !follows(place) || has && now == wanted {
			continue
		}
		if change.commit[place] = wanted; change.share {
			g.shareStarts[shareStart{change.name, place}] = wanted.Offset
		}
	}
	change.remove = rules.Filter(change.remove, follows)
	steps.Catch(sendChange(g.local, change), g.tolerate)(c, done)
}

func deletionOf(change groupChange) *kmsg.OffsetDeleteRequest {
	request := &kmsg.OffsetDeleteRequest{Group: change.name}
	for _, place := range change.remove {
		request.Topics = append(request.Topics, kmsg.OffsetDeleteRequestTopic{
			Topic: place.Topic, Partitions: []kmsg.OffsetDeleteRequestTopicPartition{{Partition: place.Partition}},
		})
	}
	return request
}

// errorIn returns the first error in the response of a coordinator, which may be nil.
func errorIn(response kmsg.Response) error {
	if deleted, is := response.(*kmsg.OffsetDeleteResponse); is {
		return kafkaclient.ErrorOf(deleted.ErrorCode, nil)
	}
	return kafkaclient.ErrorOf(requests.CommitErrorCode(response), nil)
}

// isInUse reports whether a group has refused a change because it has got members.
func isInUse(err error) bool {
	refusal, is := errors.AsType[*protocol.Error](err)
	return is && slices.Contains([]protocol.Code{
		protocol.UnknownMemberID, protocol.IllegalGeneration, protocol.StaleMemberEpoch,
		protocol.RebalanceInProgress, protocol.NonEmptyGroup,
	}, refusal.Code)
}
