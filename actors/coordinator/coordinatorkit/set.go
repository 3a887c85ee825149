package coordinatorkit

import (
	"errors"
	"math"
	"strconv"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
)

// reconcileInterval is the interval between periodic leadership checks. Known replicas report changes at
// once; the check finds replicas that have appeared since.
const reconcileInterval = time.Second

// Restarts returns the restart policy of actors that clients wait for. It never gives up.
func Restarts() kit.Restarts {
	return kit.Restarts{
		Limit: kit.NoLimit, Within: time.Minute, Min: 10 * time.Millisecond, Max: 2 * time.Second,
	}
}

// Set holds the coordinators of one topic on this node.
type Set struct {
	Topic    string
	Table    *partition.Table
	Image    func() *image.Image
	Metadata kit.Address
	// Spec returns how to spawn the coordinator of a partition for the given leader epoch.
	Spec func(replica *partition.Replica, index int32, epoch protocol.LeaderEpoch) kit.Spec

	slots  map[int32]*slot
	ticker kit.Timer // sends Look while the topic exists
}

// slot is one partition of the topic with a replica on this node.
type slot struct {
	index        int32
	replica      *partition.Replica
	child        kit.Address // zero: none
	epoch        protocol.LeaderEpoch
	stopping     bool                  // the child was told to stop
	watched      bool                  // the replica reports changes
	seen         *partition.Leadership // the leadership when the watch was set
	restarts     kit.Restarts
	backoffUntil time.Time // end of the backoff after a failure
}

// serves reports whether the slot has a coordinator that takes requests.
func (s *slot) serves() bool { return s != nil && !s.child.IsZero() && !s.stopping }

// Start begins to follow the image and the replicas.
func (s *Set) Start(c *kit.Context) {
	s.slots = map[int32]*slot{}
	c.Follow(s.Metadata, metadata.Subscribe{Who: c.Self()})
}

// Of returns the coordinator of a group id or transactional id. If there is none, the code is
// COORDINATOR_LOAD_IN_PROGRESS when this node is about to respawn it, and NOT_COORDINATOR otherwise.
func (s *Set) Of(c *kit.Context, key string) (kit.Address, protocol.Code) {
	topic := s.Image().Topic(s.Topic)
	if topic == nil {
		return kit.Address{}, protocol.NotCoordinator
	}
	index := PartitionOf(key, int32(len(topic.Partitions)))
	one := s.slots[index]
	if one == nil || one.child.IsZero() {
		one = s.reconcilePartition(c, topic, index)
		s.tick(c, true)
	}
	switch {
	case one.serves():
		return one.child, protocol.None
	case one != nil && one.replica.Leadership().Ready:
		return kit.Address{}, protocol.CoordinatorLoadInProgress
	default:
		return kit.Address{}, protocol.NotCoordinator
	}
}

// All returns the coordinators that take requests.
func (s *Set) All() (all []kit.Address) {
	for _, one := range kit.InOrder(s.slots) {
		if one.serves() {
			all = append(all, one.child)
		}
	}
	return all
}

// errMissing means that this node leads a partition whose coordinator is not running yet.
var errMissing = errors.New("a coordinator is missing")

// List replies with the addresses of all coordinators. It replies with an error if one is missing, because
// the caller could not detect an incomplete list.
func (s *Set) List(c *kit.Context, m List) {
	s.Reconcile(c)
	answer := Listed{Token: m.Token, Coordinators: s.All()}
	for _, one := range s.slots {
		if one.replica.Leadership().Ready && !one.serves() {
			answer = Listed{Token: m.Token, Err: errMissing}
		}
	}
	m.ReplyTo.Tell(answer)
}

// Reconcile spawns and stops coordinators to match the leadership of their partitions.
func (s *Set) Reconcile(c *kit.Context) {
	topic := s.Image().Topic(s.Topic)
	count := 0
	if topic != nil {
		count = len(topic.Partitions)
	}
	for index := range count {
		s.reconcilePartition(c, topic, int32(index))
	}
	for index, one := range kit.InOrder(s.slots) {
		if topic == nil || int(index) >= count || s.Table.LookupID(topic.ID, index) != one.replica {
			s.stop(c, one)
			if one.child.IsZero() {
				delete(s.slots, index)
			}
		}
	}
	s.tick(c, topic != nil || len(s.slots) > 0)
}

// tick starts or stops the regular checks. A new topic is reported by the metadata actor.
func (s *Set) tick(c *kit.Context, want bool) {
	switch {
	case want && s.ticker == nil:
		s.ticker = c.Every(reconcileInterval, Look{})
	case !want && s.ticker != nil:
		s.ticker.Stop()
		s.ticker = nil
	}
}

// reconcilePartition spawns or stops the coordinator of one partition to match its leadership. It returns the
// partition's slot, or nil if this node has no replica.
func (s *Set) reconcilePartition(c *kit.Context, topic *image.Topic, index int32) *slot {
	replica := s.Table.LookupID(topic.ID, index)
	one := s.slots[index]
	if replica == nil {
		return one
	}
	if one == nil {
		one = &slot{index: index, replica: replica, restarts: Restarts()}
		s.slots[index] = one
	}
	if one.replica != replica {
		s.stop(c, one)
		if !one.child.IsZero() {
			return one
		}
		one.replica, one.watched = replica, false
	}
	if !one.watched || replica.Leadership() != one.seen {
		s.watch(c, one)
	}
	s.spawnOrStop(c, one)
	return one
}

// watch asks the replica to wake the manager when its leadership changes. It waits for an offset that the log
// never reaches, so that appends cause no wake-up.
func (s *Set) watch(c *kit.Context, one *slot) {
	one.watched, one.seen = true, one.replica.Leadership()
	one.replica.Await(partition.Wait{
		Offset: math.MaxInt64, ReplyTo: c.Self(), Token: uint64(one.index),
	})
}

// spawnOrStop spawns or stops the coordinator of a slot, as the table in the package comment describes.
func (s *Set) spawnOrStop(c *kit.Context, one *slot) {
	leadership := one.replica.Leadership()
	switch {
	case !one.child.IsZero() && (!leadership.Ready || leadership.Epoch != one.epoch):
		s.stop(c, one)
	case one.child.IsZero() && leadership.Ready && !c.Now().Before(one.backoffUntil):
		one.epoch = leadership.Epoch
		one.child = c.Spawn("coordinator-"+strconv.Itoa(int(one.index)), s.Spec(one.replica, one.index, one.epoch))
	}
}

// stop stops the coordinator of a slot.
func (s *Set) stop(c *kit.Context, one *slot) {
	if !one.child.IsZero() && !one.stopping {
		one.stopping = true
		c.Stop(one.child)
	}
}

// Woken handles a leadership change. It renews the watch before it acts on the leadership, so that only a
// change between these two steps is left to the ticker. A wake-up without a change means that the replica is
// restarting and cannot hold a watch; the ticker renews the watch later.
func (s *Set) Woken(c *kit.Context, m partition.Woken) {
	one := s.slots[int32(m.Token)]
	if one == nil {
		return
	}
	if one.watched = false; one.replica.Leadership() != one.seen {
		s.watch(c, one)
	}
	s.spawnOrStop(c, one)
}

// Terminated frees the slot of a stopped coordinator for its successor.
func (s *Set) Terminated(c *kit.Context, m kit.Terminated) {
	one := s.slotOf(m.Who)
	if one == nil {
		return
	}
	// In an unchanged leader epoch, the coordinator has failed or has stopped itself, and may do so again.
	if now := one.replica.Leadership(); !one.stopping && now.Ready && now.Epoch == one.epoch {
		wait, _ := one.restarts.Failed(c.Now()) // restarts are unlimited, so there is always a backoff
		one.backoffUntil = c.Now().Add(wait)
	}
	one.child, one.stopping = kit.Address{}, false
	if pause := one.backoffUntil.Sub(c.Now()); pause > 0 {
		c.After(pause, Look{})
		return
	}
	s.Reconcile(c)
}

func (s *Set) slotOf(child kit.Address) *slot {
	for _, one := range s.slots {
		if one.child.Equal(child) {
			return one
		}
	}
	return nil
}
