package metadata

import (
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/discovery"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/storage/wal"
)

// NoController is what Controller returns while the leader of the metadata log is unknown.
const NoController int32 = -1

// Current holds the newest image of this node. Any goroutine may read it. It outlives the actor and the
// machine, so that readers have an image while those are rebuilt.
type Current struct {
	// Addresses has the addresses of nodes that the image may not know yet.
	Addresses discovery.AddressCache

	image      atomic.Pointer[image.Image]
	planner    atomic.Pointer[controller.Planner]
	controller atomic.Int32
	caughtUp   atomic.Bool   // the image had everything that was committed before this process began
	firstNew   atomic.Uint64 // the next Raft group at that time
	offline    atomic.Bool   // the parent was last told that the replica is offline
	waits      atomic.Pointer[string]
	voters     atomic.Pointer[[]uint64] // voters of the metadata log; nil on a node without peers
	deleted    sync.Map                 // topic and group ids deleted while the image caught up
}

// NewCurrent returns a holder of the empty image.
func NewCurrent() *Current {
	c := &Current{}
	c.image.Store(image.New())
	c.controller.Store(NoController)
	return c
}

// Image returns the newest image. Its version never decreases.
func (c *Current) Image() *image.Image { return c.image.Load() }

// Check returns the error with which the controller would refuse a request, if it has this node's image. It
// returns nil while the image may be far behind.
func (c *Current) Check(request any) error {
	planner := c.planner.Load()
	if planner == nil || !c.CaughtUp() {
		return nil
	}
	_, err := planner.Plan(c.Image(), request)
	return err
}

// Deleted reports whether the metadata log deleted a topic while this node was catching up after its
// start. Any other topic that is missing in the image may just be unknown to this node.
func (c *Current) Deleted(id image.TopicID) bool {
	_, deleted := c.deleted.Load(id)
	return deleted
}

// DeletedGroup is Deleted for the Raft group of a partition.
func (c *Current) DeletedGroup(id wal.GroupID) bool {
	_, deleted := c.deleted.Load(id)
	return deleted
}

func (c *Current) addDeleted(topic *image.Topic) {
	c.deleted.Store(topic.ID, nil)
	for _, p := range topic.Partitions {
		c.deleted.Store(p.Group, nil)
		for _, former := range p.Former {
			c.deleted.Store(former, nil)
		}
	}
}

// noteDeleted records the topics that were deleted between two images, while the node is catching up.
func (c *Current) noteDeleted(before, next *image.Image, events []image.Event) {
	if c.caughtUp.Load() {
		return
	}
	for _, event := range events {
		if e, is := event.(image.TopicDeleted); is {
			c.addDeleted(e.Topic)
		}
	}
	if events != nil {
		return
	}
	for topic := range before.Topics() { // an image from a snapshot does not show the changes in between
		if next.TopicByID(topic.ID) == nil {
			c.addDeleted(topic)
		}
	}
}

// Controller returns the broker that leads the metadata log, or NoController.
func (c *Current) Controller() int32 { return c.controller.Load() }

// CaughtUp reports whether the image has everything that was committed before this process began.
func (c *Current) CaughtUp() bool { return c.caughtUp.Load() }

// IsNewGroup reports whether a Raft group was created after this process began, so that no earlier process
// can have stored anything of it.
func IsNewGroup(c *Current, id wal.GroupID) bool {
	return c.CaughtUp() && uint64(id) >= c.firstNew.Load()
}

// MayHaveGoneBack reports whether the metadata has continued after a loss (see SkipEntry), until an operator
// has acknowledged the reports. It may then lack moves and new groups that have taken place.
func MayHaveGoneBack(i *image.Image) bool {
	if i.NextProducerID() < SkippedProducerIDs {
		return false
	}
	losses, _ := image.Losses(i)
	return len(losses) > 0
}

func (c *Current) noteCaughtUp() {
	c.firstNew.CompareAndSwap(0, uint64(c.Image().NextGroup()))
	c.caughtUp.Store(true)
}

// WaitReason returns a text for operators that says which nodes this node waits for before it can serve,
// and what to do about it. It is empty if the node is not waiting.
func (c *Current) WaitReason() string {
	if waits := c.waits.Load(); waits != nil {
		return *waits
	}
	return ""
}

// publish stores an image unless it is older than the one there: a machine that was rebuilt from a
// checkpoint goes through images that have been published before.
func (c *Current) publish(next *image.Image) {
	for {
		old := c.image.Load()
		if old.Version() >= next.Version() || c.image.CompareAndSwap(old, next) {
			return
		}
	}
}
