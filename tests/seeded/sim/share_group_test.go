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
	shares "github.com/chronik-go/chronik/tests/harness/shares/history"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// shareGroup is a share group (KIP-932) that consumes the other clients' records. Every delivery and
// acknowledgement goes into a per-partition history. At the end all records must be completed.
type shareGroup struct {
	world              *world
	committed          bool            // it gets only what was committed
	places             []history.Place // that it reads: people may take the only copy of others
	workers            []*worker
	partitionHistories []*partitionHistory
	calm               bool // workers accept everything, and stay
	closed             bool // nothing is left to do
}

const (
	crewName = "crew"
	// shareLockDuration is how long a worker has a record, the least that a group can have.
	shareLockDuration = 15 * time.Second
	// crewLimit is so high that no record gets as many attempts: answers that are lost use them up, too.
	crewLimit = 10
)

// partitionHistory is the share group's history on one partition.
type partitionHistory struct {
	shares.History
	place   history.Place
	leaders []opened
	seen    map[int64]bool // the records that somebody has read
}

// opened is a leader that has begun to hand out records.
type opened struct {
	process processID
	epoch   protocol.LeaderEpoch
}

func newShareGroup(w *world) *shareGroup {
	c := &shareGroup{world: w, committed: w.scheduler.chance(0.5), places: w.kept()}
	for i := range 3 {
		name := fmt.Sprintf("%s-%d", crewName, i)
		c.workers = append(c.workers, &worker{
			coordinated: coordinated{caller: caller{world: w, name: name}, key: crewName}, shareGroup: c,
		})
	}
	return c
}

// now is the time in the history.
func (c *shareGroup) now() time.Duration { return c.world.scheduler.now.Sub(epoch) }

// prepare sets what the group is like while nothing is wrong yet: a node that has not heard of it would begin at
// the end of a partition.
func (c *shareGroup) prepare() {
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
		{"share.record.lock.duration.ms", strconv.FormatInt(shareLockDuration.Milliseconds(), 10)},
		{"share.delivery.count.limit", strconv.Itoa(crewLimit)},
	} {
		change := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		change.Name, change.Value = setting[0], &setting[1]
		one.Configs = append(one.Configs, change)
	}
	r.Resources = append(r.Resources, one)
	admin := &caller{world: c.world, name: "foreman"}
	version := uint64(0) // of an image that has it
	var ask func()
	ask = func() {
		admin.request(admin.anyNode(), r, func(body kmsg.Response, err error) {
			if err != nil || body.(*kmsg.IncrementalAlterConfigsResponse).Resources[0].ErrorCode != 0 {
				admin.again(ask)
				return
			}
			version = c.world.image.Version()
		})
	}
	ask()
	known := func() bool {
		for _, n := range c.world.cluster {
			if version == 0 || n.process == nil || n.process.version < version {
				return false
			}
		}
		return true
	}
	if !c.world.await(bootstrapTimeout, known) {
		c.world.violate("the share group cannot be configured")
	}
}

func (c *shareGroup) begin() {
	for _, one := range c.workers {
		one.startIn(5 * time.Second)
	}
}

func (c *shareGroup) finish() { c.calm = true }

// done is true, since what is left is known only when all records are: see check.
func (c *shareGroup) done() bool { return true }

func (c *shareGroup) waits() string { return "the share group has something to do" }

// partitionHistory returns that of a partition.
func (c *shareGroup) partitionHistory(place history.Place) *partitionHistory {
	for _, one := range c.partitionHistories {
		if one.place == place {
			return one
		}
	}
	one := &partitionHistory{place: place, seen: map[int64]bool{}}
	one.Lock, one.Limit = shareLockDuration-time.Millisecond, crewLimit // brokers count whole milliseconds
	c.partitionHistories = append(c.partitionHistories, one)
	return one
}

func recordOf(place history.Place, offset int64) shares.Record {
	return shares.Record{Topic: place.Topic, Partition: place.Partition, Offset: offset}
}

// see notes that there is a record, which somebody has read.
func (c *shareGroup) see(place history.Place, offset int64) {
	if !slices.Contains(c.places, place) {
		return
	}
	b := c.partitionHistory(place)
	if !b.seen[offset] {
		b.seen[offset] = true
		b.Written = append(b.Written, shares.Written{Record: recordOf(place, offset), When: shares.Span{To: c.now()}})
	}
}

// hear detects that a leader has opened a share-partition. All acquired records are released at that moment,
// and later deliveries by an earlier leader do not count.
func (c *shareGroup) hear(l *process, who kit.Address, m group.Proposed) {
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
			b := c.partitionHistory(place)
			if len(b.leaders) > 0 {
				b.Faults = append(b.Faults, shares.Fault{When: shares.Span{From: c.now(), To: c.now()}})
			}
			b.leaders = append(b.leaders, opened{l.name(), read.Epoch})
		}
	}
}

// leads reports whether the given process was the last one to open the share-partition.
func (b *partitionHistory) leads(one processID) bool {
	newest := opened{}
	for _, other := range b.leaders {
		if other.epoch >= newest.epoch {
			newest = other
		}
	}
	return newest.process == one
}

// excuse notes when locks may have ended early: those of one worker, or all if it has no name.
func (c *shareGroup) excuse(worker string, from, to time.Duration) {
	for _, b := range c.partitionHistories {
		b.Faults = append(b.Faults, shares.Fault{Consumer: worker, When: shares.Span{From: from, To: to}})
	}
}

// jump ends all locks: a clock has jumped forward.
func (c *shareGroup) jump(time.Time) { c.excuse("", c.now(), c.now()) }

// left returns how many records are not finished, as far as the workers know.
func (b *partitionHistory) left() int {
	open := map[int64]bool{}
	for _, one := range b.Written {
		open[one.Offset] = true
	}
	for _, one := range b.Deliveries {
		open[one.Offset] = true
	}
	for _, one := range b.Deliveries {
		if one.Count == crewLimit {
			delete(open, one.Offset)
		}
	}
	for _, one := range b.Acknowledgements {
		if one.Outcome != shares.Refused && (one.Type == shares.Accept || one.Type == shares.Reject) {
			delete(open, one.Offset)
		}
	}
	return len(open)
}

// check waits until all that stands in the partitions is finished, and looks for what must not be in the history.
func (c *shareGroup) check(final []history.Seen) {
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
		for _, b := range c.partitionHistories {
			left += b.left()
		}
		if left > 0 {
			w.scheduler.after(time.Second, look)
		}
	}
	look()
	w.await(recoveryTimeout, func() bool { return left == 0 })
	c.closed = true
	if w.broken != nil {
		return
	}
	text, kinds := "", map[shares.Kind]bool{}
	for _, b := range c.partitionHistories {
		w.ledger.counts.shared += len(b.Deliveries)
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
