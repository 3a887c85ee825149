package integrity

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
)

// These are the topics of the workload.
const (
	plain         = "plain" // Its active segment is partly sorted.
	large         = "large" // Its active segment is large enough to have index files.
	compacted     = "compacted"
	transactional = "transactional"
	idempotent    = "idempotent"
	tiered        = "tiered"
	unsorted      = "unsorted" // All of its batches are in the WAL.
)

// producers is more than a checkpoint holds itself, so that the partition has a producer snapshot.
const producers = 260

// fixture is what the workload leaves when the power fails at its end. Node 1 is the preferred leader.
type fixture struct {
	once   sync.Once
	disks  []*vfs.Mem
	bucket *vfs.Mem
	model  model
	end    time.Time
}

// layout describes the nodes of a cluster.
type layout struct {
	size    int
	sharded bool // Each has two disks with two shards.
}

var single, three = layout{size: 1}, layout{size: 3}

var fixtures = map[layout]*fixture{single: {}, three: {}, {1, true}: {}, {3, true}: {}}

// onFixture runs a test in virtual time, with stopped nodes on clones of a fixture's disks.
func onFixture(t *testing.T, size int, test func(*cluster)) { onLayout(t, layout{size: size}, test) }

func onLayout(t *testing.T, l layout, test func(*cluster)) {
	f := fixtures[l]
	f.once.Do(func() { inVirtualTime(t, func(t *testing.T) { f.build(newCluster(t, l)) }) })
	if f.model == nil {
		t.Fatal("the workload has failed")
	}
	inVirtualTime(t, func(t *testing.T) {
		time.Sleep(time.Until(f.end))
		c := newCluster(t, l)
		c.bucket = f.bucket.DurableClone()
		for i, n := range c.nodes {
			n.disk.Mem = f.disks[i].DurableClone()
		}
		for topic, batches := range f.model {
			c.model[topic] = slices.Clone(batches)
		}
		test(c)
	})
}

func (f *fixture) build(c *cluster) {
	c.random = rand.New(rand.NewPCG(*seed, 0)) // Any test may be the first.
	for _, n := range c.nodes {
		n.Config.Storage.SortAfter = time.Second
		n.Config.Log.RetentionCheckInterval, n.Config.Log.CompactionCheckInterval = time.Second, time.Second
	}
	c.start(c.nodes...)
	c.writeSorted()
	c.prefer(c.nodes[0])
	c.stop(c.nodes...)
	for _, n := range c.nodes {
		n.Config.Storage.SortAfter = time.Hour
	}
	c.start(c.nodes...)
	c.elect(c.nodes[0])
	for file := range 7 {
		if file == 4 {
			time.Sleep(3 * time.Second) // The first files get a summary file, and the others are too few for one.
		}
		c.write(unsorted, 8, 6<<10)
		c.write(unsorted, 1, 90<<10) // A file with less than an eighth of live batches is sorted at once.
		c.writeRecent(groups[1])
		c.seal()
	}
	time.Sleep(3 * time.Second) // The kept files get their indexes.
	c.writeRecent(groups[2])
	c.kill(c.nodes...)
	for _, n := range c.nodes {
		f.disks = append(f.disks, n.disk.DurableClone())
	}
	f.bucket, f.model, f.end = c.bucket, c.model, time.Now().Add(time.Second)
}

// writeSorted creates the topics, and waits until their first batches are sorted, compacted and uploaded.
func (c *cluster) writeSorted() {
	const smallSegments = "internal.segment.bytes=10000"
	replicas := c.replicas(c.nodes[0])
	c.createInternalTopics()
	c.create(plain, replicas, "internal.segment.bytes=32000")
	c.create(compacted, replicas, smallSegments, "cleanup.policy=compact", "min.cleanable.dirty.ratio=0.0")
	c.create(transactional, replicas, smallSegments)
	c.create(tiered, replicas, smallSegments, "remote.storage.enable=true", "local.retention.bytes=10000")
	for _, topic := range []string{large, idempotent, unsorted} {
		c.create(topic, replicas)
	}
	c.write(plain, 70, 1000)
	c.write(large, 70, 4000)
	c.write(tiered, 32, 1000)
	c.update(50)
	for i := range 20 {
		c.transact(i%2 == 0)
	}
	for id := range int64(producers) {
		options := batch.Options{Producer: &batch.Producer{ID: 100 + id}}
		c.writeBatch(idempotent, batch.Build(options, c.newRecord("", 8)))
	}
	for offset := range int64(groupOffset) {
		c.commit(groups[0], offset+1)
	}
	c.createShareState()
	c.must(c.nodes[0].call(http.MethodPost, "/admin/backup", "{}", new(any))) // A healthy cluster has one.
	for range 3 {
		c.seal()
		time.Sleep(10 * time.Second)
	}
}

// update writes to the compacted topic. Every other key is never written again.
func (c *cluster) update(batches int) {
	for i := range batches {
		key := "updated"
		if i%2 == 0 {
			key = fmt.Sprint("key-", c.model.end(compacted))
		}
		c.writeBatch(compacted, batch.Build(batch.Options{}, c.newRecord(key, 400)))
	}
}

// writeRecent puts batches of several topics into the newest WAL file.
func (c *cluster) writeRecent(group string) {
	c.write(plain, 2, 1000)
	c.commit(group, groupOffset)
	c.update(2)
	c.write(unsorted, 3, 3000)
}

// resume starts the nodes of a fixture, and writes to their new WAL files. The victims scrub often. They
// serve everything once, which fills their caches and would let them trust what they have verified.
func (c *cluster) resume(victims ...*node) {
	c.t.Helper()
	c.scrubOften(victims...)
	c.start(c.nodes...)
	c.elect(c.nodes[0])
	c.writeRecent(groups[3])
	for _, n := range victims {
		c.await("records are unreadable before any damage", func() error {
			_, err := c.read(n, c.model.topics()...)
			return err
		})
	}
	synctest.Wait()
}

// scrubOften takes effect at the next start of the nodes.
func (c *cluster) scrubOften(nodes ...*node) {
	for _, n := range nodes {
		n.Config.Storage.ScrubInterval = scrubInterval
	}
}
