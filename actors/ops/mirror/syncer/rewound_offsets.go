package syncer

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/actors/request/cuts"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/protocol"
)

// Invariant: when partitions go back, so do the groups. A group that stayed beyond the new end would skip the
// records that get those offsets next. One that stayed ahead of a cut would skip the input of output that the
// cut has removed.

// rewindAttempts, with rewindPause between them, outlast the election of a coordinator.
const (
	rewindAttempts = 40
	rewindPause    = 250 * time.Millisecond
)

// Rewind takes the groups of this cluster back with some of its partitions.
type Rewind struct {
	Ends map[site.Place]protocol.Offset
	// Groups have the offsets to go back to. They become copied ones, unless they are Own. Of two entries for
	// one partition, the later one counts.
	Groups []cuts.Group
	// Keeps reports whether an offset that Groups lacks stays, at most at the end. Otherwise it is deleted.
	Keeps func(group string, place site.Place, committed site.Committed) bool
	// Inputs names topics whose records stay. Their offsets go back too, except for those that are copies.
	Inputs map[string]bool

	// Busy are the groups with members that should have changed, and Ahead those of them that have committed
	// beyond one of Ends. Check and Apply set both.
	Busy, Ahead []string
}

// noStart removes the start offset of a share group.
const noStart = -1

// IsOwn is a Rewind.Keeps for the offsets that consumers of this cluster have committed.
func IsOwn(_ string, _ site.Place, committed site.Committed) bool {
	return committed.Epoch != records.MirroredEpoch
}

// plan returns the changes that the consumer groups still need, or else those of the share groups. A group
// with members takes none.
func (w *Rewind) plan(local site.Local, here site.Groups, shares bool) (changes []groupChange) {
	wanted := w.wanted(here, local.Image().Reads(image.QueueFormat))
	w.Busy, w.Ahead = nil, nil
	for name, group := range kit.InOrder(here) {
		change := w.compare(group, wanted[name])
		switch {
		case len(change.commit)+len(change.remove) == 0 || planted.KeepOffsetsAfterCut:
		case group.HasMembers:
			if w.Busy = append(w.Busy, name); w.isAhead(group) {
				w.Ahead = append(w.Ahead, name)
			}
		case group.Share == shares:
			changes = append(changes, change)
		}
	}
	return changes
}

// wanted returns the offsets to go back to by their groups, and adds the groups that are gone to here.
func (w *Rewind) wanted(here site.Groups, withFinished bool) map[string]map[site.Place]site.Committed {
	wanted := map[string]map[site.Place]site.Committed{}
	for _, group := range w.Groups {
		name := string(group.Name)
		for _, at := range group.Offsets {
			place := site.Place{Topic: at.Topic, Partition: at.Partition}
			offset := site.Committed{Offset: at.Offset, Epoch: records.MirroredEpoch, Metadata: string(at.Metadata)}
			if withFinished {
				offset.Finished = at.Finished
			}
			if end, goesBack := w.Ends[place]; goesBack {
				offset.Offset = min(offset.Offset, int64(end))
				offset.Finished = offset.Finished.Within(offset.Offset, int64(end))
			} else if !w.Inputs[place.Topic] {
				continue
			}
			if at.Own {
				offset.Epoch = -1
			}
			if here[name] = cmp.Or(here[name], &site.Group{Name: name, Share: group.Share}); wanted[name] == nil {
				wanted[name] = map[site.Place]site.Committed{}
			}
			wanted[name][place] = offset
		}
	}
	return wanted
}

func (w *Rewind) isAhead(group *site.Group) bool {
	for place, now := range group.Offsets {
		if end, goesBack := w.Ends[place]; goesBack && now.Offset > int64(end) {
			return true
		}
	}
	return false
}

func (w *Rewind) compare(group *site.Group, wanted map[site.Place]site.Committed) groupChange {
	change := groupChange{name: group.Name, share: group.Share, commit: map[site.Place]site.Committed{}}
	for place, offset := range wanted {
		now, has := group.Offsets[place]
		isOwn := IsOwn(group.Name, place, now)
		if isOwn {
			now.Epoch = -1
		}
		switch {
		case !has:
		case group.Share && now.Offset == offset.Offset && now.Finished == offset.Finished,
			now == offset, w.Inputs[place.Topic] && !isOwn:
			continue
		case isOwn && now.Offset > offset.Offset:
			offset.Epoch = -1 // A coordinator takes no lower offset from a mirror, so this takes two commits.
		}
		change.commit[place] = offset
	}
	for place, now := range kit.InOrderOf(group.Offsets, site.Place.Compare) {
		end, goesBack := w.Ends[place]
		isDropped := goesBack && !w.Keeps(group.Name, place, now) ||
			w.Inputs[place.Topic] && IsOwn(group.Name, place, now)
		switch _, isWanted := wanted[place]; {
		case isWanted:
		case isDropped && group.Share:
			change.commit[place] = site.Committed{Offset: noStart}
		case isDropped:
			change.remove = append(change.remove, place)
		case goesBack && !group.Share && now.Offset > int64(end): // A truncation lowers the start offsets.
			change.commit[place] = site.Committed{Offset: int64(end), Epoch: -1, Metadata: now.Metadata}
		}
	}
	return change
}

// NotePartial adds a note on the share groups that lack finished ranges after they have gone back.
func (w *Rewind) NotePartial(notes []string) []string {
	names := map[string]bool{}
	for _, group := range w.Groups {
		if group.Partial {
			names[string(group.Name)] = true
		}
	}
	return api.AppendNote(notes, "These share groups may deliver finished jobs again, since not all their "+
		"finished ranges could be stored: ", slices.Sorted(maps.Keys(names)))
}

// Check returns the step that only sets Busy and Ahead.
func (w *Rewind) Check(local site.Local) steps.Step {
	here := site.Groups{}
	return steps.InOrder(local.Groups(here, requests.Known{}), steps.Now(func(*kit.Context) error {
		w.plan(local, here, false)
		return nil
	}))
}

// Apply returns the step after which the consumer groups without members have their offsets, or else the
// share groups. A frozen partition takes none of the latter, so they come first.
func (w *Rewind) Apply(local site.Local, shares bool) steps.Step {
	var attempt func(*kit.Context, int, error, steps.Done)
	attempt = func(c *kit.Context, left int, refusal error, done steps.Done) {
		here := site.Groups{}
		local.Groups(here, requests.Known{})(c, func(c *kit.Context, err error) {
			for name, group := range kit.InOrder(here) {
				if group.Err != nil {
					err = cmp.Or(err, fmt.Errorf("group %s: %w", name, group.Err))
					delete(here, name)
				}
			}
			changes := w.plan(local, here, shares)
			if len(changes) > 0 {
				err = cmp.Or(err, refusal, fmt.Errorf("group %s has not taken its offsets", changes[0].name))
			}
			if err == nil || left == 0 {
				done(c, err)
				return
			}
			steps.Each(changes, site.Parallel, func(c *kit.Context, change groupChange, done steps.Done) {
				sendChange(local, change)(c, done)
			})(c, func(c *kit.Context, refusal error) {
				pause := min(rewindPause, time.Duration(rewindAttempts-left)*rewindPause/8+time.Millisecond)
				c.After(pause, kafkaclient.Continuation(func(c *kit.Context) { attempt(c, left-1, refusal, done) }))
			})
		})
	}
	return func(c *kit.Context, done steps.Done) { attempt(c, rewindAttempts, nil, done) }
}

// sendChange returns the step that commits and deletes the offsets of one group, each with its epoch.
func sendChange(local site.Local, change groupChange) steps.Step {
	var offsets []requests.GroupOffset
	for place, wanted := range kit.InOrderOf(change.commit, site.Place.Compare) {
		offsets = append(offsets, requests.GroupOffset{
			Topic: requests.Topic{Name: place.Topic}, Partition: place.Partition,
			Offset: wanted.Offset, LeaderEpoch: wanted.Epoch, Metadata: &wanted.Metadata,
			Finished: wanted.Finished, Replaces: change.before[place].Finished,
		})
	}
	var changes []kmsg.Request
	if len(offsets) > 0 {
		changes = append(changes, requests.CommitOffsets(change.name, change.share, offsets))
	}
	if len(change.remove) > 0 {
		changes = append(changes, deletionOf(change))
	}
	return steps.Each(changes, 1, func(c *kit.Context, request kmsg.Request, done steps.Done) {
		local.AskCoordinator(c, change.name, request, func(c *kit.Context, response kmsg.Response, err error) {
			if err = cmp.Or(err, errorIn(response)); err != nil && !isInUse(err) {
				done(c, fmt.Errorf("group %s in this cluster: %w", change.name, err))
				return
			}
			done(c, nil)
		})
	})
}

// OffsetsOf returns the offsets that the groups of this cluster have in some topics.
func OffsetsOf(groups site.Groups, isMeant func(topic string) bool) (all []cuts.Group) {
	for name, group := range kit.InOrder(groups) {
		kept := cuts.Group{Name: []byte(name), Share: group.Share}
		for place, committed := range kit.InOrderOf(group.Offsets, site.Place.Compare) {
			if isMeant(place.Topic) {
				isOwn := IsOwn(name, place, committed) // No start offset of a share group is known to be a copy.
				kept.Resident = kept.Resident || isOwn && group.HasMembers
				kept.Offsets = append(kept.Offsets, cuts.Offset{
					Topic: place.Topic, Partition: place.Partition, Offset: committed.Offset,
					Metadata: []byte(committed.Metadata), Own: isOwn, Finished: committed.Finished,
				})
			}
		}
		if len(kept.Offsets) > 0 {
			all = append(all, kept)
		}
	}
	return all
}
