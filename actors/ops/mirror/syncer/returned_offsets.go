package syncer

import (
	"cmp"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
)

// A mirror moves back only offsets that it has copied. Those of a former source are its own, so a group that
// is rewound at the other cluster would keep its higher offset here, and skip records after the switch back.

const (
	// A coordinator ignores a mirror's commit until it has learned that the topic follows, so it is repeated.
	returnAttempts = 5
	returnPause    = 200 * time.Millisecond
)

// ReturnOffsets returns the step that marks the offsets of some adopted topics as copied, for the groups that
// have no members here, and an offset at the source too. It never fails: the status names a group whose
// unmarked offset is further than the source's.
func ReturnOffsets(local site.Local, source site.Source, brokers []string, topics map[string]bool,
) steps.Step {
	there := site.Groups{}
	mark := func(c *kit.Context, commit *kmsg.OffsetCommitRequest, done steps.Done) {
		local.AskCoordinator(c, commit.Group, commit, func(c *kit.Context, _ kmsg.Response, _ error) {
			done(c, nil)
		})
	}
	var attempt func(c *kit.Context, left int, done steps.Done)
	attempt = func(c *kit.Context, left int, done steps.Done) {
		here := site.Groups{}
		local.Groups(here)(c, func(c *kit.Context, err error) {
			commits := markingCommits(there, here, topics)
			if err == nil && len(commits) == 0 || left == 0 {
				done(c, nil)
				return
			}
			steps.Each(commits, site.Parallel, mark)(c, func(c *kit.Context, _ error) {
				c.After(returnPause, kafkaclient.Continuation(func(c *kit.Context) { attempt(c, left-1, done) }))
			})
		})
	}
	return func(c *kit.Context, done steps.Done) {
		source.List(brokers, there)(c, func(c *kit.Context, _ error) {
			source.Fetch(there, false)(c, func(c *kit.Context, _ error) { attempt(c, returnAttempts, done) })
		})
	}
}

// markingCommits returns the requests that commit the unmarked offsets again, as a mirror.
func markingCommits(there, here site.Groups, topics map[string]bool) (commits []*kmsg.OffsetCommitRequest) {
	for name, group := range kit.InOrder(here) {
		commit, source := kmsg.NewPtrOffsetCommitRequest(), cmp.Or(there[name], new(site.Group))
		unused := new(kmsg.AlterShareGroupOffsetsRequest)
		commit.Version, commit.Group = offsetCommitVersion, name
		for place, own := range kit.InOrderOf(group.Offsets, site.Place.Compare) {
			if _, has := source.Offsets[place]; has && topics[place.Topic] && own.Epoch != records.MirroredEpoch {
				own.Epoch = records.MirroredEpoch
				addCommit(commit, unused, place, own)
			}
		}
		if len(commit.Topics) > 0 && !group.HasMembers && !group.Share {
			commits = append(commits, commit)
		}
	}
	return commits
}
