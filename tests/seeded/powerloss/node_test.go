package powerloss

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/disks"
	"github.com/chronik-go/chronik/actors/partition/replicamanager"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
)

const (
	nodeID  = 1
	dataDir = "/data"
)

// incarnation is one run of the node, from its start to the power loss.
type incarnation struct {
	*kittest.Seeded
	t        *testing.T
	fs       vfs.FS
	config   *partition.Config
	table    *partition.Table
	current  *metadata.Current
	metadata kit.Address
	storage  storage.Opened
	failures []error
	seed     uint64
	metrics  *prometheus.Registry

	disks      bool // it has allDisks
	shards     *shard.Set
	partitions kit.Address
}

// startIncarnation creates a node on fs. None of its actors has run yet.
func startIncarnation(
	t *testing.T, seed uint64, fs vfs.FS, logConfig partitionlog.Config, disks bool,
) *incarnation {
	l := &incarnation{
		Seeded: kittest.NewSeeded(t, seed), t: t, fs: fs, table: partition.NewTable(), current: metadata.NewCurrent(),
		config: &partition.Config{Log: logConfig, MaxMessageBytes: 1 << 20},
		seed:   seed, metrics: prometheus.NewRegistry(), disks: disks,
	}
	l.System.Spawn("broker", kit.Spec{New: func() kit.Actor { return &root{incarnation: l} }, Log: kittest.NoLog})
	return l
}

// root builds the parts in the order of actors/broker, without a listener.
type root struct{ incarnation *incarnation }

// Receive implements kit.Actor.
func (r *root) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		config := r.incarnation.storageConfig()
		config.Dir, config.Metrics = dataDir, r.incarnation.metrics
		c.Spawn("storage", storage.Spec(config))
	case storage.Opened:
		r.openDisks(c, m)
	case disks.Opened:
		r.build(c, m.Shards)
	case storage.Failed:
		r.incarnation.fail(m.Err)
	case metadata.ImageChanged:
		r.join(m.Image)
	case kit.ChildFailed:
		r.incarnation.fail(asError(m.Reason))
	}
}

func (l *incarnation) storageConfig() storage.Config {
	after, rate := sharedlogtest.Settings(l.seed)
	return storage.Config{
		FS: l.fs, NodeID: nodeID, Log: zerolog.Nop(), Incarnation: l.Random().Uint64, WALFileBytes: 16 << 10,
		CheckpointBytes: 32 << 10, Claims: partition.Claims, SortAfter: after, SortRate: int64(rate),
	}
}

// openDisks opens the further shards. Their number on each disk changes from one start to the next.
func (r *root) openDisks(c *kit.Context, home storage.Opened) {
	l := r.incarnation
	if l.storage = home; !l.disks {
		r.build(c, shard.Single(home.Shard))
		return
	}
	layout, err := shard.NewLayout(home.Dir, allDisks[1:], 1+l.Random().IntN(3)/2)
	if err != nil {
		l.fail(err)
		return
	}
	layout.Inline()
	c.Spawn("disks", disks.Spec(disks.Options{
		Home: home.Shard, Layout: layout, Opened: c.Self(), Log: zerolog.Nop(),
		Storage: func(shard.Site) storage.Config { return l.storageConfig() },
	}))
}

func (r *root) build(c *kit.Context, shards *shard.Set) {
	l := r.incarnation
	opened, handles := l.storage, partitionlog.NewHandleCache(16, 1<<20)
	l.shards = shards
	options := map[*shard.Shard]*partition.Options{}
	for _, s := range slices.Concat(shards.All(), shards.Unopened()) {
		err := s.Failure()
		if err == nil {
			err = vfs.MkdirAllSync(l.fs, s.Topics())
		}
		if err == nil {
			err = partitionlog.RemoveDeleted(l.fs, s.Topics())
		}
		if err != nil {
			l.fail(err)
			return
		}
		options[s] = &partition.Options{
			FS: l.fs, LogDir: s.Topics(), Handles: handles, Raft: c.Self().Child("raft"), Log: zerolog.Nop(),
			Shared: s.Shared, Shard: s,
		}
	}
	raft := c.Spawn("raft", raftactor.HostSpec(raftactor.Config{
		WAL: opened.WAL, Janitor: opened.Janitor, Log: zerolog.Nop()}))
	spec, err := l.metadataSpec(raft)
	if err != nil {
		l.t.Fatal(err)
	}
	l.metadata = c.Spawn("metadata", spec)
	l.partitions = c.Spawn("partitions", replicamanager.Spec(replicamanager.Options{
		NodeID: nodeID, Table: l.table, Metadata: l.metadata, RetentionInterval: time.Minute, Log: zerolog.Nop(),
		ProducerExpiration: func() time.Duration { return math.MaxInt64 }, // the timestamps of the batches are their numbers
		Raft:               raft, Shards: shards, Deleted: func(wal.GroupID) bool { return true },
		Partitions: options,
		Configure:  func(*image.Image, *image.Topic) *partition.Config { return l.config },
	}))
	l.metadata.Tell(metadata.Subscribe{Who: c.Self()})
}

func (l *incarnation) metadataSpec(raft kit.Address) (kit.Spec, error) {
	id, err := image.ParseTopicID(l.storage.Dir.ID())
	if err != nil {
		return kit.Spec{}, err
	}
	var random [32]byte
	for i := range random {
		random[i] = byte(l.Random().Uint32())
	}
	return metadata.Spec(metadata.Options{
		Supported: features.Registered(),
		NodeID:    nodeID, Directory: id, ClusterID: l.storage.Dir.ClusterID(),
		Endpoints: []image.Endpoint{{Listener: "kafka", Host: "localhost", Port: 9092}},
		FS:        l.fs, Dir: l.storage.Dir.Path("metadata"), Raft: raft,
		Identity: l.storage.Dir, Current: l.current, Random: rand.NewChaCha8(random), Log: zerolog.Nop(),
	})
}

// join writes the cluster's id into the data directory, as the broker does.
func (r *root) join(i *image.Image) {
	dir := r.incarnation.storage.Dir
	if id := i.ClusterID(); id != "" && dir.ClusterID() == "" {
		if err := dir.JoinCluster(id); err != nil {
			r.incarnation.fail(err)
		}
	}
}

func (l *incarnation) fail(err error) { l.failures = append(l.failures, err) }

// steps runs up to n turns.
func (l *incarnation) steps(n int) {
	for range n {
		if !l.Step() {
			return
		}
	}
}
