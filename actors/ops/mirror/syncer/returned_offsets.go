package syncer

import (
	"cmp"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
)

// A mirror moves back or deletes only offsets that it has copied. Those of a former source are its own, so a
// group that is rewound at the other cluster would keep its higher offset here, and skip records after the
// switch back. So would a group that has no offset of some partition there.

const (
	// A coordinator ignores a mirror's commit until it has learned that the topic follows, so it is repeated.
	returnAttempts = 5
	returnPause    = 200 * time.Millisecond
)

// RememberGroups returns the step that records which groups have offsets of topics that are about to become
// writable. Their former source can then tell a group that was deleted here from one that began there later.
func RememberGroups(local site.Local, topics []*image.Topic) steps.Step {
	mirrors := map[string]string{}
	for _, topic := range topics {
		mirrors[topic.Name] = topic.Copy.Mirror
	}
	return func(c *kit.Context, done steps.Done) {
		if len(topics) == 0 {
			done(c, nil)
			return
		}
		here, known := site.Groups{}, ownership{}
		steps.InOrder(local.Groups(here, nil), func(c *kit.Context, done steps.Done) {
			for name, group := range here {
				for place := range group.Offsets {
					if mirror := mirrors[place.Topic]; mirror != "" {
						known[mirror+"/"+offsetsRecord(name, place.Topic)] = "copied"
					}
				}
			}
			known.save(local)(c, done)
		})(c, done)
	}
}

func offsetsRecord(group, topic string) string {
	return image.CopiedOffsetsKind + "/" + digest([][]byte{[]byte(group), []byte(topic)})
}

// OffsetReturn hands the offsets of a former source to its mirror, for the groups that have no members here.
type OffsetReturn struct {
	// Diverged has an entry for each adopted topic. A topic that has diverged keeps no offset that the source
	// lacks. Any other one keeps those of the groups that the source has never known.
	Diverged map[string]bool
	// Copied is from image.ExportedLogins, and sorted.
	Copied []string
	// Kept are the groups that keep offsets which the source lacks. Apply sets it.
	Kept []string

	there site.Groups
}

// Apply returns the step that marks the offsets as copied. It never fails: the status names a group whose
// unmarked offset is further than the source's.
func (o *OffsetReturn) Apply(local site.Local, source site.Source, brokers []string) steps.Step {
	o.there = site.Groups{}
	mark := func(c *kit.Context, change groupChange, done steps.Done) {
		sendChange(local, change)(c, func(c *kit.Context, _ error) { done(c, nil) }) // The next attempt sees it.
	}
	var attempt func(c *kit.Context, left int, done steps.Done)
	attempt = func(c *kit.Context, left int, done steps.Done) {
		here := site.Groups{}
		local.Groups(here, nil)(c, func(c *kit.Context, err error) {
			changes := o.plan(here)
			for _, group := range here {
				err = cmp.Or(err, group.Err)
			}
			if err == nil && len(changes) == 0 || left == 0 {
				done(c, nil)
				return
			}
			steps.Each(changes, site.Parallel, mark)(c, func(c *kit.Context, _ error) {
				c.After(returnPause, kafkaclient.Continuation(func(c *kit.Context) { attempt(c, left-1, done) }))
			})
		})
	}
	return func(c *kit.Context, done steps.Done) {
		source.List(brokers, o.there)(c, func(c *kit.Context, _ error) {
			source.Fetch(o.there, false, nil)(c, func(c *kit.Context, _ error) { attempt(c, returnAttempts, done) })
		})
	}
}

// plan returns the changes that commit the unmarked offsets again, as a mirror. A start offset of a share
// group cannot be marked, so it is removed if the source lacks it.
func (o *OffsetReturn) plan(here site.Groups) (changes []groupChange) {
	o.Kept = nil
	for name, group := range kit.InOrder(here) {
		change := groupChange{name: name, share: group.Share, commit: map[site.Place]site.Committed{}}
		source, hasStray := cmp.Or(o.there[name], new(site.Group)), false
		for place, own := range group.Offsets {
			hasDiverged, isAdopted := o.Diverged[place.Topic]
			if !isAdopted || own.Epoch == records.MirroredEpoch {
				continue
			}
			_, isThere := source.Offsets[place]
			switch hasStray = hasStray || !isThere; {
			case !hasDiverged && len(source.Offsets) == 0 && !has(o.Copied, offsetsRecord(name, place.Topic)):
			case !group.Share:
				own.Epoch = records.MirroredEpoch
				change.commit[place] = own
			case !isThere && source.Err == nil:
				change.commit[place] = site.Committed{Offset: noStart}
			}
		}
		if hasStray {
			o.Kept = append(o.Kept, name)
		}
		if len(change.commit) > 0 && !group.HasMembers {
			changes = append(changes, change)
		}
	}
	return changes
}
