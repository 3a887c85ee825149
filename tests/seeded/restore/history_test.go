package restore

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
)

const (
	stepsPerHistory = 40
	clockLayout     = "15:04:05.000"
	// defaultRetention differs from the default of the cluster that imports.
	defaultRetention = 365 * 24 * time.Hour
)

// There are few names, so that they are used again.
var (
	topicNames = []string{"alpha", "bravo", "charlie", "delta"}
	groupNames = []string{"billing", "search"}
)

// history is the run of one seed.
type history struct {
	ctx      context.Context
	seed     uint64
	random   *rand.Rand
	step     int
	lines    []string
	outcomes map[string]int
	sorter   sharedlogtest.Counts

	backupTopics   string // This is the value of remote.backup_topics.
	lag, grace     time.Duration
	bucket         *bucket
	live           *cluster
	restoredAt     int // The live cluster was restored in this step, or is the first one if that is 0.
	model          model
	lastMillis     int64                   // This is the timestamp of the newest record.
	incarnations   map[kadm.TopicID]*topic // It has the last state of every topic, deleted ones too.
	removableAt    map[kadm.TopicID]int    // This is the last step in which a topic may have lost all segments.
	deletedBelow   map[partitionID]int64   // This is the highest offset of a DeleteRecords in any cluster.
	mostPartitions map[kadm.TopicID]int    // A restore of an older backup may leave a topic with fewer.
	backups        []*snapshot             // These are the backups in the bucket, oldest first.
	seen           map[string]bool         // It has the names of all backups that were ever listed.

	target   *cluster          // Imports go to this cluster, which is nil before the first one.
	imported map[string]*topic // It has the topics as they were at their last import.
}

func newHistory(ctx context.Context, seed uint64) *history {
	h := &history{
		ctx: ctx, seed: seed, random: rand.New(rand.NewPCG(seed, 0)), outcomes: map[string]int{},
		bucket: newBucket(seed), incarnations: map[kadm.TopicID]*topic{}, seen: map[string]bool{},
		removableAt: map[kadm.TopicID]int{}, deletedBelow: map[partitionID]int64{},
		mostPartitions: map[kadm.TopicID]int{},
		model:          model{topics: map[string]*topic{}, acls: map[acl]bool{}},
	}
	usual := config.Default().Remote.BackupTopics
	h.backupTopics = pick(h, usual, usual, usual, usual, "compacted", "compacted", "none")
	h.lag = pick(h, 100*time.Millisecond, 2*time.Second, time.Hour)
	h.grace = pick(h, time.Second, time.Second, time.Hour)
	return h
}

// run plays the history. Each one ends with a backup and a restore.
func (h *history) run() {
	h.logf("backup_topics=%s lag=%s grace=%s", h.backupTopics, h.lag, h.grace)
	if h.seed%3 == 0 {
		h.logf("the bucket is behind an S3 service")
		h.bucket.startService(h.ctx)
	}
	h.startCluster()
	var steps []func()
	for _, one := range []struct {
		weight int
		step   func()
	}{
		{4, h.createTopic}, {2, h.deleteTopic}, {2, h.recreateTopic}, {1, h.addPartition}, {14, h.produce},
		{5, h.transact}, {3, h.compact}, {4, h.deleteRecords}, {4, h.alterConfig}, {4, h.toggleACL},
		{4, h.commitOffset}, {4, h.wait}, {1, h.restart}, {8, h.backup}, {1, h.manyBackups}, {2, h.verify},
		{1, h.removeOrphans}, {2, h.restoreCluster}, {4, h.restoreTopic}, {4, h.importAll},
		{2, h.compactBetweenBackups},
	} {
		steps = append(steps, slices.Repeat([]func(){one.step}, one.weight)...)
	}
	h.do(h.createTopic, h.createTopic, h.backup)
	for range stepsPerHistory {
		h.do(pick(h, steps...))
	}
	h.do(h.backup, h.verify, h.restoreCluster)
}

func (h *history) do(steps ...func()) {
	for _, step := range steps {
		h.step++
		h.live.asked = 1 + h.random.Int32N(int32(len(h.live.Nodes)))
		step()
		time.Sleep(propagation)
		for _, t := range h.model.topics {
			if h.incarnations[t.id] == nil {
				t.firstStep = h.step
			} else {
				t.firstStep = h.incarnations[t.id].firstStep
			}
			t.lastStep, h.incarnations[t.id] = h.step, t
			h.mostPartitions[t.id] = max(h.mostPartitions[t.id], len(t.partitions))
		}
		if h.grace < patience {
			h.noteRemovable()
		}
	}
}

// startCluster starts an empty cluster on the bucket. With every eighth seed most clusters have three nodes.
func (h *history) startCluster() {
	nodes := 1
	if h.seed%8 == 3 && h.chance(75) {
		nodes = 3
		h.count("cluster of three")
	}
	h.logf("start a cluster of %d", nodes)
	h.live = newCluster(h.ctx, nodes, h.bucket.newDisk, h.configure)
	h.live.sorter = &h.sorter
	h.bucket.connect(h.live)
	h.live.start()
}

func (h *history) configure(s *config.Config) {
	s.Storage.WALFileBytes, s.Storage.CheckpointBytes, s.Storage.ReserveBytes = 1<<20, 4<<20, 0
	s.Storage.SortAfter, s.Storage.SortRate = sharedlogtest.Settings(h.seed<<8 | uint64(s.NodeID))
	s.Log.RetentionTime, s.Log.RetentionCheckInterval = defaultRetention, time.Second
	s.Log.CompactionCheckInterval, s.Log.CompactionMemory = time.Second, 1<<20
	s.Remote.URL, s.Remote.BackupTopics = mountPoint, h.backupTopics
	s.Remote.Lag, s.Remote.Grace = h.lag, h.grace
}

// randomFault returns no fault half of the time. Otherwise the bucket is flaky, or a part of it is down.
func (h *history) randomFault() (f fault) {
	switch h.random.IntN(10) {
	case 0, 1:
		f = fault{percent: pick(h, 1, 3, 10)}
	case 2:
		f = fault{percent: 100, after: h.random.IntN(200)}
	case 3:
		f = fault{percent: 100, after: h.random.IntN(10), folder: pick(h, chunkFolder, manifestFolder, "/topics/")}
	case 4:
		f = fault{percent: pick(h, 50, 100), after: h.random.IntN(3), folder: pick(h, "", chunkFolder),
			kind: pick(h, vfs.OpRead, vfs.OpWrite, vfs.OpSyncDir, vfs.OpList, vfs.OpRemove)}
	default:
		return f
	}
	if h.bucket.service != nil && h.chance(75) {
		f.bare = pick(h, http.StatusNotFound, http.StatusBadRequest, http.StatusForbidden, http.StatusOK)
		h.count(fmt.Sprint("bare answer ", f.bare))
	}
	h.logf("  the bucket fails: %+v", f)
	return f
}

// attempt runs a command on a bucket that may fail, and reports whether the command has succeeded.
func (h *history) attempt(name string, run func() error) bool {
	h.bucket.setFault(h.randomFault())
	err := run()
	injected := h.bucket.setFault(fault{})
	switch {
	case err == nil && injected > 0:
		h.count(name + " succeeded despite faults")
	case err == nil:
	case injected == 0:
		failf("%s failed on a healthy bucket: %w", name, err)
	case !isInjected(err):
		failf("%s failed without naming the fault of the bucket: %w", name, err)
	default:
		h.logf("  failed: %v", err)
		h.count(name + " failed by faults")
	}
	return err == nil
}

// repeat runs a command on the healthy bucket, where it has to succeed.
func (h *history) repeat(name string, run func() error) {
	if err := run(); err != nil {
		failf("%s failed on a healthy bucket: %w", name, err)
	}
}

func (h *history) logf(format string, values ...any) {
	line := fmt.Sprintf("%2d %s %s", h.step, time.Now().UTC().Format(clockLayout),
		fmt.Sprintf(format, values...))
	h.lines = append(h.lines, line)
	if *showLogs {
		fmt.Println(line)
	}
}

func (h *history) count(outcome string)    { h.outcomes[outcome]++ }
func (h *history) chance(percent int) bool { return h.random.IntN(100) < percent }

// pick returns one of the choices, or the zero value if there is none.
func pick[T any](h *history, choices ...T) (chosen T) {
	if len(choices) > 0 {
		chosen = choices[h.random.IntN(len(choices))]
	}
	return chosen
}

// pickTopic returns a topic that meets all conditions, or nil.
func (h *history) pickTopic(conditions ...func(*topic) bool) *topic {
	topics := h.model.sorted()
	for _, holds := range conditions {
		topics = slices.DeleteFunc(topics, func(t *topic) bool { return !holds(t) })
	}
	return pick(h, topics...)
}

// freeName returns a name that no topic has, or "".
func (h *history) freeName() string {
	taken := func(name string) bool { return h.model.topics[name] != nil }
	return pick(h, slices.DeleteFunc(slices.Clone(topicNames), taken)...)
}
