package mirror

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/group"
)

// proposalTimeout is how long a proposal keeps the next one of its partition back.
const proposalTimeout = 5 * time.Second

// driver has the open proposals, at most one for each replica.
type driver struct {
	open  kit.Pending[uint64, *partition.Replica]
	busy  map[*partition.Replica]bool
	token uint64
}

// drive takes each partition that this node leads one step towards the state of its topic. It reports whether
// any has not reached it yet.
func (a *Actor) drive(c *kit.Context, current *image.Image) (unfinished bool) {
	for _, replica := range a.driver.open.Expire(c.Now()) {
		delete(a.driver.busy, replica)
	}
	a.local.Replicas.Each(func(hosted *partition.Topic) bool {
		topic := current.TopicByID(hosted.ID)
		for _, replica := range hosted.Replicas {
			unfinished = topic != nil && replica != nil && a.approach(c, current, topic, replica) || unfinished
		}
		return true
	})
	return unfinished
}

// approach proposes the next step of a partition, and reports whether it needs one.
func (a *Actor) approach(c *kit.Context, current *image.Image, topic *image.Topic, replica *partition.Replica,
) bool {
	state, leadership := replica.CopyState(), replica.Leadership()
	target := topic.Copy
	if target == nil { // The topic is an ordinary one, as of this image.
		if state.Phase == image.Writable {
			return false
		}
		target = &image.Copy{Since: current.Version()}
	}
	assigned, exists := topic.Partition(replica.Partition)
	// The group that a truncation has replaced must stay frozen.
	if !exists || assigned.Group != replica.Group || !leadership.Ready || state.Reached(target) {
		return false
	}
	if a.driver.busy[replica] {
		return true
	}
	if uint64(leadership.Epoch) <= assigned.BaseTerm {
		replica.Core.Tell(group.RaiseTerm{To: assigned.FirstTerm()})
		return true
	}
	known := a.options.Board.Partition(target.Mirror, replica)
	request := partition.ApproachCopy{
		Target: *target, Partition: replica.Partition, BaseTerm: assigned.BaseTerm,
		SourceEnd: known.SourceEnd(), CurrentAt: known.CurrentAt(), Now: c.Now().UnixMilli(),
	}
	a.driver.token++
	a.driver.busy[replica] = true
	a.driver.open.Add(a.driver.token, replica, c.Now().Add(proposalTimeout))
	group.Call(replica.Core, 0, group.Propose{
		Request: request, ReplyTo: c.Self(), Token: a.driver.token, Group: replica.Group,
	})
	return true
}

// onProposed goes on at once after a success. After an error, the next scan does.
func (a *Actor) onProposed(c *kit.Context, m group.Proposed) {
	replica, open := a.driver.open.Take(m.Token)
	if !open {
		return
	}
	delete(a.driver.busy, replica)
	current := a.local.Image()
	if topic := current.TopicByID(replica.TopicID); m.Err == nil && topic != nil {
		if unfinished := a.approach(c, current, topic, replica); !unfinished {
			a.schedule(c, settleTime) // The partition may need a fetcher now.
		}
	}
}
