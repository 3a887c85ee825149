package cleaner

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/pace"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

// world is a cleaner with some replicas whose machines the test plays the applier for. All runs inline.
type world struct {
	*testing.T
	fs       *vfs.Mem
	clock    *kittest.Clock
	table    *partition.Table
	cleaner  kit.Address
	shared   *partitionlog.Shared
	scarce   func() bool
	wanted   func() // somebody wants a checkpoint
	pace     atomic.Pointer[Pace]
	backlogs Backlogs
	metrics  *prometheus.Registry
	faults   kit.Faults
	clients  pace.Meter
	failures map[string]error   // by shard
	onStep   func(shard string) // is called whenever a compactor asks its disk for the free space
	open     bool               // logs begin with a transaction that does not end

	eraseAfter          time.Duration
	eraseAfterIsDefault bool
	suspension          image.Suspension
}

const rate = 1 << 20

func newWorld(t *testing.T) *world {
	system, clock := kittest.NewInline(t)
	w := &world{T: t, clock: clock}
	w.start(system)
	return w
}

// start spawns the cleaner. A topic whose name begins with "disk2" is on a second shard.
func (w *world) start(system *kit.System) {
	w.fs, w.table, w.metrics = vfs.NewMem(), partition.NewTable(), prometheus.NewRegistry()
	w.pace.Store(&Pace{Interval: time.Minute, Rate: rate, KeyBytes: 1 << 20})
	w.must(vfs.MkdirAllSync(w.fs, "/data"))
	storage := system.Spawn("storage", kit.Spec{New: func() kit.Actor {
		return kit.Func(func(c *kit.Context) {
			if _, is := c.Message().(janitor.Wanted); is {
				w.wanted()
			}
		})
	}})
	w.cleaner = system.Spawn("cleaner", Spec(Options{
		Table: w.table, Log: zerolog.Nop(), Backlogs: &w.backlogs, Metrics: w.metrics,
		EraseAfter: w.eraseAfter, EraseAfterIsDefault: w.eraseAfterIsDefault,
		Pace:       func() Pace { return *w.pace.Load() },
		Suspension: func() image.Suspension { return w.suspension },
		ShardOf: func(replica *partition.Replica) Shard {
			id := "disk1"
			if strings.HasPrefix(replica.Topic, "disk2") {
				id = "disk2"
			}
			return Shard{ID: id, Janitor: storage, Clients: &w.clients, Failure: func() error { return w.failures[id] }, Scarce: func() bool {
				if w.onStep != nil {
					w.onStep(id)
				}
				return w.scarce != nil && w.scarce()
			}}
		},
	}))
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// host makes a replica of a topic of its own and fills its log with updates of ten keys: the share of closed
// segments that was never looked at is everything.
func (w *world) host(name string, id byte, compact bool, updates int) *partition.Replica {
	w.Helper()
	replica, machine := w.fill(name, id, compact, updates)
	w.checkpoint(machine)
	return replica
}

func (w *world) checkpoint(machine *partition.Machine) {
	w.Helper()
	flush, err := machine.Capture()
	w.must(err)
	state, err := flush()
	w.must(err)
	machine.Checkpointed(state)
}

// fill is host without a checkpoint.
func (w *world) fill(name string, id byte, compact bool, updates int) (*partition.Replica, *partition.Machine) {
	w.Helper()
	config := &partition.Config{Compact: compact, Log: partitionlog.Config{
		SegmentBytes: 32 << 10, RetentionBytes: -1, RetentionMs: -1, Compact: compact, MinCleanableRatio: 0.5,
	}}
	replica := partition.NewReplica(name, [16]byte{15: id}, 0, 7, config)
	replica.Dir = "/data/" + replica.Name()
	machine, err := partition.OpenMachine(replica, &partition.Options{FS: w.fs, LogDir: "/data", Shared: w.shared}, nil, false)
	w.must(err)
	w.update(machine, 0, updates)
	w.table.Put(&partition.Topic{Name: name, ID: replica.TopicID, Replicas: []*partition.Replica{replica}})
	return replica, machine
}

// update appends the updates with the numbers from first to end.
func (w *world) update(machine *partition.Machine, first, end int) {
	w.Helper()
	for i := first; i < end; i++ {
		options := batch.Options{BaseOffset: protocol.Offset(i), LeaderEpoch: 1}
		if w.open && i == 0 {
			options.Producer, options.Transactional = &batch.Producer{ID: 7}, true
		}
		b := batch.Build(options,
			batch.Record{Timestamp: 1, Key: fmt.Append(nil, i%10), Value: make([]byte, 1000)})
		_, err := machine.Apply([]applier.Entry{{Term: 1, Index: uint64(i + 1), Data: b}})
		w.must(err)
	}
}

func (w *world) metric(name string) int64 {
	families, err := w.metrics.Gather()
	w.must(err)
	for _, family := range families {
		if m := family.GetMetric()[0]; family.GetName() == name {
			return int64(m.GetCounter().GetValue() + m.GetGauge().GetValue())
		}
	}
	w.Fatalf("there is no metric %s", name)
	return 0
}

// TestLogsAreCompactedOneAfterTheOther compacts what asks for it, and nothing else, at the rate that is set.
func TestLogsAreCompactedOneAfterTheOther(t *testing.T) {
	w := newWorld(t)
	one, two := w.host("one", 1, true, 1000), w.host("two", 2, true, 1000)
	other := w.host("other", 3, false, 1000)
	size := one.View().Size()
	w.cleaner.Tell(Look{})
	took := time.Duration(0)
	for one.View().Size() > size/10 || two.View().Size() > size/10 {
		w.clock.Advance(100 * time.Millisecond)
		if took += 100 * time.Millisecond; took > time.Minute {
			t.Fatal("it goes on and on")
		}
	}
	// Each log is read once, and a part of it twice. No pause precedes the end of the last step.
	moved := w.metric("chronik_compaction_bytes_total")
	if least := time.Duration(moved-2*stepBytes) * time.Second / rate; took < least || moved < 2*size {
		t.Errorf("got done in %v, want at least %v at that rate", took, least)
	}
	if other.View().Size() != size {
		t.Error("a log was compacted that should not be")
	}
}

// TestACheckpointIsAskedForWhereOnlyThatIsMissing: a quiet node would make none for a quarter of an hour.
func TestACheckpointIsAskedForWhereOnlyThatIsMissing(t *testing.T) {
	w := newWorld(t)
	replica, machine := w.fill("quiet", 1, true, 1000)
	size, asked := replica.View().Size(), 0
	w.wanted = func() {
		asked++
		w.checkpoint(machine)
	}
	w.clock.Advance(time.Minute)
	for range 50 {
		w.clock.Advance(100 * time.Millisecond)
	}
	if got := replica.View().Size(); asked != 1 || got > size/10 {
		t.Errorf("asked %d times, and got %d bytes of %d five seconds later; want a tenth after once", asked, got, size)
	}
}

// TestARestingLogFollowsItsTopic compacts a log that nobody writes to any more once its topic wants that.
func TestARestingLogFollowsItsTopic(t *testing.T) {
	w := newWorld(t)
	skipUntil := w.host("resting", 1, false, 1000)
	size, config := skipUntil.View().Size(), *skipUntil.Config()
	config.Compact, config.Log.Compact = true, true
	skipUntil.Reconfigure(&config)
	w.cleaner.Tell(Look{})
	for range 100 {
		w.clock.Advance(100 * time.Millisecond)
	}
	if got := skipUntil.View().Size(); got > size/10 {
		t.Errorf("got %d bytes of %d, want a tenth at most", got, size)
	}
}

func TestASuspensionStopsCompactionExceptInInternalTopics(t *testing.T) {
	w := newWorld(t)
	orders, offsets := w.host("orders", 1, true, 1000), w.host("__consumer_offsets", 2, true, 1000)
	size := orders.View().Size()
	for _, isSuspended := range []bool{true, false} {
		w.suspension.Retention = isSuspended
		w.cleaner.Tell(Look{})
		for range 100 {
			w.clock.Advance(100 * time.Millisecond)
		}
		if got := orders.View().Size(); (got == size) != isSuspended || offsets.View().Size() == size {
			t.Errorf("suspended: %t: got %d and %d bytes of %d", isSuspended, got, offsets.View().Size(), size)
		}
	}
}

// TestADamagedLogIsLeftAlone goes on with the others and comes back to it later.
func TestADamagedLogIsLeftAlone(t *testing.T) {
	w := newWorld(t)
	bad := w.host("bad", 1, true, 1000)
	w.must(w.fs.FlipBit("/data/bad-0/00000000000000000000.log", 20, 3))
	w.cleaner.Tell(Look{})
	for range 100 {
		w.clock.Advance(100 * time.Millisecond)
	}
	good := w.host("good", 2, true, 1000)
	size := good.View().Size()
	w.clock.Advance(time.Minute)
	for range 100 {
		w.clock.Advance(100 * time.Millisecond)
	}
	if bad.View().Size() != size || good.View().Size() == size {
		t.Errorf("got %d and %d bytes of %d", bad.View().Size(), good.View().Size(), size)
	}
}

func TestARepairedLogIsCompactedAtTheNextLook(t *testing.T) {
	w := newWorld(t)
	w.shared = partitionlog.NewShared(sharedlog.New(w.fs, "/wal", nil))
	replica := w.host("bad", 1, true, 1000)
	size, name := replica.View().Size(), replica.Dir+"/00000000000000000000.log"
	w.must(w.fs.FlipBit(name, 100, 3))
	w.cleaner.Tell(Look{})
	w.clock.Advance(10 * time.Second)
	w.must(w.fs.FlipBit(name, 100, 3))
	repair, err := w.shared.BeginRepair(w.shared.Damage()[0])
	w.must(err)
	defer repair.Close()
	w.must(repair.Take(repair.ReadOwn(1 << 20)))
	_, err = repair.Write()
	w.must(err)
	if w.clock.Advance(2 * time.Minute); replica.View().Size() == size {
		t.Error("the log is still left alone")
	}
}

// TestAnOpenTransactionHoldsUpItsOwnLogOnly, though that log looks as if it had the most to gain.
func TestAnOpenTransactionHoldsUpItsOwnLogOnly(t *testing.T) {
	w := newWorld(t)
	w.open = true
	stuck := w.host("a", 1, true, 1000)
	w.host("z", 2, true, 1000) // whatever the order in which they are looked at
	w.open = false
	other := w.host("other", 3, true, 1000)
	before, size := stuck.View().Size(), other.View().Size()
	w.cleaner.Tell(Look{})
	w.clock.Advance(10 * time.Second)
	if stuck.View().Size() != before || other.View().Size() == size {
		t.Errorf("got %d bytes of %d in a log with an open transaction, and %d of %d in another",
			stuck.View().Size(), before, other.View().Size(), size)
	}
}

// TestACompactionLeavesSpaceOnTheDisk gives one up that has begun to write, and comes back to it later.
func TestACompactionLeavesSpaceOnTheDisk(t *testing.T) {
	w := newWorld(t)
	replica := w.host("large", 1, true, 1000)
	size, begun := replica.View().Size(), false
	writes := func() bool {
		names, err := w.fs.List(replica.Dir)
		w.must(err)
		return slices.ContainsFunc(names, func(name string) bool { return strings.HasSuffix(name, ".cleaned") })
	}
	w.scarce = func() bool {
		begun = begun || writes()
		return begun
	}
	w.cleaner.Tell(Look{})
	w.clock.Advance(10 * time.Second)
	if !begun || writes() || replica.View().Size() != size {
		t.Errorf("got %d bytes of %d, begun %v, want the log as it was", replica.View().Size(), size, begun)
	}
	w.scarce = nil
	w.clock.Advance(retryAfter + 2*time.Minute)
	if replica.View().Size() == size {
		t.Error("it is not compacted when there is space")
	}
}

// TestADeletedLogDoesNoHarm deletes a log in the middle of its compaction.
func TestADeletedLogDoesNoHarm(t *testing.T) {
	w := newWorld(t)
	gone := w.host("gone", 1, true, 1000)
	w.cleaner.Tell(Look{})
	w.clock.Advance(300 * time.Millisecond)
	w.must(gone.Log().Delete())
	w.table.Drop(w.table.Topic("gone"))
	next := w.host("next", 2, true, 1000)
	size := next.View().Size()
	w.clock.Advance(time.Minute)
	for range 100 {
		w.clock.Advance(100 * time.Millisecond)
	}
	if next.View().Size() == size {
		t.Error("the cleaner does not go on")
	}
	if _, err := w.fs.Stat("/data/gone-0"); !vfs.IsNotExist(err) {
		t.Errorf("got %v, want a directory that is gone", err)
	}
}

func TestOnlyADeadlineThatIsSetOverridesADirtyRatioOf1(t *testing.T) {
	for _, test := range []struct {
		ratio               float64
		isDefault, compacts bool
	}{{0.5, true, true}, {0.9, true, true}, {1, true, false}, {1, false, true}} {
		system, clock := kittest.NewInline(t)
		w := &world{T: t, clock: clock, eraseAfter: 10 * time.Minute, eraseAfterIsDefault: test.isDefault}
		w.start(system)
		replica, machine := w.fill("idle", 1, true, 20) // All records are in the active segment.
		w.wanted = func() { w.checkpoint(machine) }
		config := *replica.Config()
		config.Log.MinCleanableRatio = test.ratio
		replica.Reconfigure(&config)
		size := replica.View().Size()
		if clock.Advance(time.Hour); (replica.View().Size() < size) != test.compacts {
			t.Errorf("%+v: %d of %d bytes are left", test, replica.View().Size(), size)
		}
	}
}
