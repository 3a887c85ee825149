package sim

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
	shares "github.com/chronik-go/chronik/tests/shares/history"
	"github.com/chronik-go/chronik/tests/txn/history"
)

// crew is a share group. Its workers take records that the other clients write, and everything that they are told
// goes into a history of each partition. In the end all records are done with.
type crew struct {
	world     *world
	committed bool            // it gets only what was committed
	places    []history.Place // that it reads: people may take the only copy of others
	workers   []*worker
	books     []*book
	calm      bool // workers accept everything, and stay
	closed    bool // nothing is left to do
}

const (
	crewName = "crew"
	// crewLock is how long a worker has a record, the least that a group can have.
	crewLock = 15 * time.Second
	// crewLimit is so high that no record gets as many attempts: answers that are lost use them up, too.
	crewLimit = 10
)

// book is what is known of one partition.
type book struct {
	shares.History
	place   history.Place
	leaders []opened
	seen    map[int64]bool // the records that somebody has read
}

// opened is a leader that has begun to hand out records.
type opened struct {
	life  lifeName
	epoch protocol.LeaderEpoch
}

func newCrew(w *world) *crew {
	c := &crew{world: w, committed: w.scheduler.chance(0.5), places: w.kept()}
	for i := range 3 {
		name := fmt.Sprintf("%s-%d", crewName, i)
		c.workers = append(c.workers, &worker{
			coordinated: coordinated{caller: caller{world: w, name: name}, key: crewName}, crew: c,
		})
	}
	return c
}

// now is the time in the history.
func (c *crew) now() time.Duration { return c.world.scheduler.now.Sub(epoch) }

// prepare sets what the group is like while nothing is wrong yet: a node that has not heard of it would begin at
// the end of a partition.
func (c *crew) prepare() {
	isolation := "read_uncommitted"
	if c.committed {
		isolation = "read_committed"
	}
	r := kmsg.NewPtrIncrementalAlterConfigsRequest()
	r.SetVersion(1)
	one := kmsg.NewIncrementalAlterConfigsRequestResource()
	one.ResourceType, one.ResourceName = kmsg.ConfigResourceTypeGroupConfig, crewName
	for _, setting := range [][2]string{
		{"share.auto.offset.reset", "earliest"}, {"share.isolation.level", isolation},
		{"share.record.lock.duration.ms", strconv.FormatInt(crewLock.Milliseconds(), 10)},
		{"share.delivery.count.limit", strconv.Itoa(crewLimit)},
	} {
		change := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		change.Name, change.Value = setting[0], &setting[1]
		one.Configs = append(one.Configs, change)
	}
	r.Resources = append(r.Resources, one)
	asker := &caller{world: c.world, name: "foreman"}
	version := uint64(0) // of an image that has it
	var ask func()
	ask = func() {
		asker.request(asker.anyNode(), r, func(body kmsg.Response, err error) {
			if err != nil || body.(*kmsg.IncrementalAlterConfigsResponse).Resources[0].ErrorCode != 0 {
				asker.again(ask)
				return
			}
			version = c.world.image.Version()
		})
	}
	ask()
	known := func() bool {
		for _, n := range c.world.cluster {
			if version == 0 || n.life == nil || n.life.version < version {
				return false
			}
		}
		return true
	}
	if !c.world.await(formTime, known) {
		c.world.violate("the share group cannot be configured")
	}
}

func (c *crew) begin() {
	for _, one := range c.workers {
		one.startIn(5 * time.Second)
	}
}

func (c *crew) finish() { c.calm = true }

// done is true, since what is left is known only when all records are: see check.
func (c *crew) done() bool { return true }

func (c *crew) waits() string { return "the share group has something to do" }

// book returns that of a partition.
func (c *crew) book(place history.Place) *book {
	for _, one := range c.books {
		if one.place == place {
			return one
		}
	}
	one := &book{place: place, seen: map[int64]bool{}}
	one.Lock, one.Limit = crewLock-time.Millisecond, crewLimit // brokers count whole milliseconds
	c.books = append(c.books, one)
	return one
}

func recordOf(place history.Place, offset int64) shares.Record {
	return shares.Record{Topic: place.Topic, Partition: place.Partition, Offset: offset}
}

// see notes that there is a record, which somebody has read.
func (c *crew) see(place history.Place, offset int64) {
	if !slices.Contains(c.places, place) {
		return
	}
	b := c.book(place)
	if !b.seen[offset] {
		b.seen[offset] = true
		b.Written = append(b.Written, shares.Written{Record: recordOf(place, offset), When: shares.Span{To: c.now()}})
	}
}

// hear looks at what an actor is told, for leaders that begin to hand out records. What workers have in hand is free
// from then on, and whatever an earlier leader goes on to hand out counts for nothing.
func (c *crew) hear(l *life, who kit.Address, m group.Proposed) {
	read, is := m.Result.(partition.SharesRead)
	if !is || read.State == nil {
		return
	}
	name, hands := strings.CutPrefix(who.Name(), "share-"+crewName+"-")
	if name = name[:max(0, strings.LastIndexByte(name, '.'))]; !hands {
		return
	}
	for _, place := range c.places {
		if nameOf(place) == name {
			b := c.book(place)
			if len(b.leaders) > 0 {
				b.Faults = append(b.Faults, shares.Fault{When: shares.Span{From: c.now(), To: c.now()}})
			}
			b.leaders = append(b.leaders, opened{l.name(), read.Epoch})
		}
	}
}

// leads tells whether a life was the last one that began to hand out records.
func (b *book) leads(one lifeName) bool {
	newest := opened{}
	for _, other := range b.leaders {
		if other.epoch >= newest.epoch {
			newest = other
		}
	}
	return newest.life == one
}

// excuse notes when locks may have ended early: those of one worker, or all if it has no name.
func (c *crew) excuse(worker string, from, to time.Duration) {
	for _, b := range c.books {
		b.Faults = append(b.Faults, shares.Fault{Worker: worker, When: shares.Span{From: from, To: to}})
	}
}

// jump ends all locks: a clock has jumped forward.
func (c *crew) jump(time.Time) { c.excuse("", c.now(), c.now()) }

// left returns how many records are not finished, as far as the workers know.
func (b *book) left() int {
	open := map[int64]bool{}
	for _, one := range b.Written {
		open[one.Offset] = true
	}
	for _, one := range b.HandOuts {
		open[one.Offset] = true
	}
	for _, one := range b.HandOuts {
		if one.Count == crewLimit {
			delete(open, one.Offset)
		}
	}
	for _, one := range b.Acknowledgements {
		if one.Outcome != shares.Refused && (one.Verdict == shares.Accept || one.Verdict == shares.Reject) {
			delete(open, one.Offset)
		}
	}
	return len(open)
}

// check waits until all that stands in the partitions is finished, and looks for what must not be in the history.
func (c *crew) check(final []history.Seen) {
	w := c.world
	if w.broken != nil || w.options.logins && w.anyAccount() == nil {
		return // the last user is gone, and nobody can go on with the work
	}
	for _, one := range final {
		c.see(one.Place, one.Offset)
	}
	left := 0
	var look func()
	look = func() {
		left = 0
		for _, b := range c.books {
			left += b.left()
		}
		if left > 0 {
			w.scheduler.after(time.Second, look)
		}
	}
	look()
	w.await(healTime, func() bool { return left == 0 })
	c.closed = true
	if w.broken != nil {
		return
	}
	text, kinds := "", map[shares.Kind]bool{}
	for _, b := range c.books {
		w.ledger.counts.shared += len(b.HandOuts)
		for _, anomaly := range shares.Check(&b.History) {
			if !kinds[anomaly.Kind] { // one of each tells enough
				kinds[anomaly.Kind] = true
				text += "; " + anomaly.String()
			}
		}
	}
	switch {
	case text != "":
		w.violate("the share group goes wrong%s", text)
	case left > 0:
		w.violate("%d records of the share group are not finished", left)
	}
}
