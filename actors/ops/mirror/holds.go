package mirror

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request/cuts"
)

// storedCut is the cut of a mirror with its stored form, so that it is decoded once.
type storedCut struct {
	value string
	cut   *cuts.Cut
}

// hold keeps the replicas of this node, followers too, able to go back to the cuts of their mirrors.
func (a *Actor) hold(c *kit.Context, current *image.Image, mirrors []image.Mirror) {
	before := a.cuts
	a.cuts = map[string]storedCut{}
	for _, mirror := range mirrors {
		stored := before[mirror.Name]
		if value := image.MirroredAccess(current)[cuts.Key(mirror.Name)]; value != stored.value {
			stored.value = value
			stored.cut, _ = cuts.Decode(value) // A failover cannot read it either, and says so.
		}
		a.cuts[mirror.Name] = stored
	}
	hasTopics := func(all map[string]storedCut) (has bool) {
		for _, stored := range all {
			has = has || stored.cut != nil && len(stored.cut.Topics) > 0
		}
		return has
	}
	if before != nil && !hasTopics(before) && !hasTopics(a.cuts) {
		return
	}
	c.Guard(func() {
		a.local.Replicas.Each(func(hosted *partition.Topic) bool {
			topic := current.TopicByID(hosted.ID)
			for _, replica := range hosted.Replicas {
				if replica != nil {
					replica.SetHold(a.holdOf(topic, replica.Partition))
				}
			}
			return true
		})
	})
}

// holdOf returns nil for a partition that is in no cut. topic may be nil.
func (a *Actor) holdOf(topic *image.Topic, index int32) *partition.Hold {
	if topic == nil || !topic.Copy.Follows() && !topic.Copy.InDrill() {
		return nil
	}
	cut := a.cuts[topic.Copy.Mirror].cut
	if cut == nil || cut.Topics[topic.Name].ID != topic.ID.String() {
		return nil
	}
	if p, found := cut.Of(topic.Name, index); found {
		return &partition.Hold{Start: p.Start, Stable: p.Stable()}
	}
	return nil
}
