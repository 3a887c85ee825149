package tiered

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

var seedCount = flag.Uint64("seeds", 1, "how often the power is cut at each step")

const (
	mountPoint = "/bucket"
	// A segment of the simulated node has three records.
	smallSegment, smallRecord = 4 << 10, 1200
	written, deletedBefore    = 11, 7
	// So many records are sorted before the upload: all of the first segment, and a part of the second.
	sorted    = 5
	sortAfter = time.Second
)

// The power fails at the first operation that changes the node's disk or the bucket's, then in a new run at the
// second one, and so on until a run gets through. The seed decides what becomes of all that was not synced. The
// order of operations is that of the scheduler, so a run is repeated only roughly.
func TestPowerLossAtEachStep(t *testing.T) {
	t.Parallel()
	first := seed(t)
	for seed := first; seed < first+*seedCount; seed++ {
		steps := map[string]int{}
		for cut, through := 0, false; !through && !t.Failed(); cut++ {
			t.Run(fmt.Sprintf("seed %d cut %d", seed, cut), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					at := losePower(t, rand.New(rand.NewPCG(seed, uint64(cut))), cut, "")
					through = at.Kind == ""
					steps[kindOf(at)]++
				})
			})
		}
		t.Logf("seed %d: %v", seed, steps)
		// The count may miss a rare step, because the order varies. So each of these steps is also cut by name.
		for i, step := range []string{
			"bucket write", "bucket rename", "bucket remove", "topics remove", "wal sync", "wal remove",
			"topics sort",
		} {
			t.Run(fmt.Sprintf("seed %d %s", seed, step), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					if at := losePower(t, rand.New(rand.NewPCG(seed, uint64(i))), math.MaxInt, step); kindOf(at) != step {
						t.Errorf("the power never failed at: %s", step)
					}
				})
			})
		}
	}
}

func kindOf(op vfs.Op) string {
	folder, _, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(op.Name, "/data"), "/"), "/")
	if folder == "topics" && op.Kind == vfs.OpWrite && strings.HasSuffix(op.Name, ".log") {
		return "topics sort"
	}
	return folder + " " + string(op.Kind)
}

// story is a topic whose records are sorted in part, uploaded, removed locally, and then deleted in part. It
// outlives the node.
type story struct {
	disk, volume *vfs.Mem // of the node and of the bucket
	onBucket     func()   // if set, it is called before each operation on the bucket
	acked        []int64
	deleting     bool // DeleteRecords was sent
	deleted      bool // and acknowledged
}

// losePower tells the story with a cut, and after it a second one at random. It returns where the first one was.
// That comes after cut changes, or at the first change whose kindOf is step.
func losePower(t *testing.T, random *rand.Rand, cut int, step string) (at vfs.Op) {
	s := &story{disk: vfs.NewMem(), volume: vfs.NewMem()}
	must(t, vfs.MkdirAllSync(s.disk, mountPoint))
	for incarnation, left := range []int{cut, random.IntN(60), math.MaxInt} {
		m := s.boot(t)
		if incarnation == 0 {
			must(t, topics.Create(m.ctx, m.client, orders, 1, map[string]string{"internal.segment.bytes": fmt.Sprint(smallSegment)}))
			must(t, s.write(m, sorted))
			m.failAt(step)
		} else {
			must(t, s.check(m))
		}
		m.failAfter(left)
		err := s.tell(m)
		if err == nil {
			err = s.check(m)
		}
		failed := m.end()
		if failed.Kind == "" {
			must(t, err)
			return at
		}
		if t.Logf("the power fails at %s %s", failed.Kind, failed.Name); incarnation == 0 {
			at = failed
		}
		s.disk, s.volume = s.disk.CrashClone(random), s.volume.CrashClone(random)
	}
	panic("BUG: the last incarnation has lost its power")
}

// write has so many more records acknowledged.
func (s *story) write(m *machine, count int) error {
	for range count {
		record := &kgo.Record{Topic: orders, Value: numbered(len(s.acked), smallRecord)}
		done := make(chan error, 1) // ProduceSync would wait beyond its context for what is under way
		m.client.Produce(m.ctx, record, func(_ *kgo.Record, err error) { done <- err })
		select {
		case err := <-done:
			if err != nil {
				return err
			}
		case <-m.ctx.Done():
			return m.ctx.Err()
		}
		s.acked = append(s.acked, record.Offset)
	}
	return nil
}

// tell goes through all steps, also those that an earlier incarnation has done.
func (s *story) tell(m *machine) error {
	if err := sharedlogtest.Seal(m.ctx, m.node.Running()); err != nil {
		return err
	}
	lab.Pass(m.ctx, 5*sortAfter)
	if err := s.write(m, max(0, written-len(s.acked))); err != nil {
		return err
	}
	for _, pair := range [][2]string{{"remote.storage.enable", "true"}, {"local.retention.bytes", "1"}} {
		if err := topics.Configure(m.ctx, m.client, orders, pair[0], pair[1]); err != nil {
			return err
		}
	}
	if err := m.until(func() error { return m.atLeast(earliestLocal, written-2) }); err != nil {
		return err
	}
	if err := m.until(func() error { return errors.Join(m.checkpoint(), s.oldFilesGone()) }); err != nil {
		return err
	}
	if err := errors.Join(s.write(m, 1), s.check(m)); err != nil {
		return err
	}
	s.deleting = true
	if _, err := topics.DeleteRecords(m.ctx, m.client, orders, 0, deletedBefore); err != nil {
		return err
	}
	s.deleted = true
	b, err := bucket.Open(bucket.Options{URL: "/", FS: s.volume})
	if err != nil {
		return err
	}
	return m.until(func() error {
		objects, err := objectsOf(m.ctx, b, orders)
		return errors.Join(err, tidy(objects, deletedBefore))
	})
}

func (s *story) oldFilesGone() error {
	names, err := s.disk.List("/data/topics/" + orders + "-0")
	for _, name := range names {
		if name < fmt.Sprintf("%020d", written-2) && strings.HasSuffix(name, ".log") {
			return fmt.Errorf("%s is still on the disk", name)
		}
	}
	return err
}

// check reads all that was acknowledged and not deleted.
func (s *story) check(m *machine) error {
	starts, err := topics.Offsets(m.ctx, m.client, orders, 1, topics.Earliest)
	if err != nil {
		return err
	}
	if start := starts[0]; !(start == 0 && !s.deleted || start == deletedBefore && s.deleting) {
		return fmt.Errorf("the log begins at %d; records were to be deleted: %t, and were: %t", start, s.deleting, s.deleted)
	}
	reader := m.connect(kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{orders: {0: kgo.NewOffset().At(starts[0])}}))
	defer reader.Close()
	return readNumbered(m.ctx, reader, s.acked, starts[0])
}

// machine is a node in this process, from its start to the loss of its power.
type machine struct {
	t      *testing.T
	ctx    context.Context // ends with the power
	cancel context.CancelFunc
	node   *testcluster.Node
	client *kgo.Client

	mu     sync.Mutex
	left   int    // changes until the power fails
	failed vfs.Op // at which it did
	step   string // the kindOf a change at which it fails earlier
}

func (s *story) boot(t *testing.T) *machine {
	m := &machine{t: t, left: math.MaxInt}
	m.ctx, m.cancel = context.WithTimeout(t.Context(), 10*time.Minute)
	volume := vfs.NewFaulty(s.volume, func(vfs.Op) error {
		if s.onBucket != nil {
			s.onBucket()
		}
		return nil
	})
	m.node = testcluster.Start(t, 1, func(n *testcluster.Node) {
		n.FS, n.Inject = vfs.Mount(s.disk, mountPoint, volume), m.inject
		c := &n.Config
		c.DataDir, c.Storage.SortAfter = "/data", sortAfter
		c.Storage.WALFileBytes, c.Storage.CheckpointBytes = 1<<20, 1<<20
		c.Remote.URL, c.Remote.Grace, c.Remote.BackupInterval = mountPoint, grace, config.Unlimited
	}).Nodes[0]
	m.client = m.connect(kgo.ProducerBatchCompression(kgo.NoCompression()))
	t.Cleanup(func() { m.end() })
	return m
}

func (m *machine) connect(options ...kgo.Opt) *kgo.Client {
	options = append(options, kgo.WithContext(m.ctx), kgo.ProducerLinger(0), kgo.DisableClientMetrics())
	return m.node.Cluster.Client(m.t, options...)
}

func (m *machine) failAfter(changes int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.left = changes
}

func (m *machine) failAt(step string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.step = step
}

var errPowerCut = errors.New("power cut")

// inject does not count reads: a cut before a read is one before the next change.
func (m *machine) inject(op vfs.Op) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.left < 0 {
		return errPowerCut
	}
	switch op.Kind {
	case vfs.OpRead, vfs.OpOpen, vfs.OpList, vfs.OpStat, vfs.OpFree, vfs.OpWriteBack:
		return nil
	}
	if kindOf(op) == m.step {
		m.left = 0
	}
	if m.left--; m.left >= 0 {
		return nil
	}
	m.failed = op
	m.cancel()
	return errPowerCut
}

// end cuts the power if it is still there, and returns the operation at which it had failed by itself, if any.
func (m *machine) end() vfs.Op {
	m.failAfter(-1)
	m.cancel()
	m.client.Close()
	must(m.t, m.node.Kill())
	synctest.Wait()
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.failed
}

// until asks every half of a second of the virtual time.
func (m *machine) until(ask func() error) error {
	for {
		if err := ask(); err == nil || m.ctx.Err() != nil {
			return err
		}
		lab.Pass(m.ctx, 500*time.Millisecond)
	}
}

// checkpoint has one made, with which files go. By itself a node this idle would wait a quarter of an hour.
func (m *machine) checkpoint() error {
	running := m.node.Running()
	_, err := kit.Ask[janitor.CheckpointsMade](m.ctx, running.System(), running.Broker().Child("storage"),
		func(replyTo kit.Address) any { return janitor.CheckpointNow{ReplyTo: replyTo} })
	return err
}

func (m *machine) atLeast(kind, least int64) error {
	offsets, err := topics.Offsets(m.ctx, m.client, orders, 1, kind)
	if err == nil && offsets[0] < least {
		err = fmt.Errorf("offset %d is %d, not %d or more", kind, offsets[0], least)
	}
	return err
}
