package disks

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/vfs"
)

// badDisk is the disk that fails in these tests.
const badDisk = "/disk2"

const (
	shortRepairAfter = 3 * time.Minute
	apiKey           = "the-key-of-the-nodes-in-these-tests"
)

// faulty is a node whose badDisk is a volume of its own, to which things can happen.
type faulty struct {
	*testcluster.Node
	c          *cluster
	log        *testcluster.Log
	volume     *vfs.Mem
	mountPoint *vfs.Mem // what is at badDisk without the volume
	unmounted  atomic.Bool
	rule       atomic.Pointer[func(vfs.Op) error]
	answers    chan struct{} // ends a hang
	wake       func()
}

// runFaulty is like run, with nodes that have two shards on each disk. The test gets the last one first.
func runFaulty(t *testing.T, nodes int, test func(*testing.T, *cluster, []*faulty)) {
	runFaultyWith(t, nodes, func(*faulty) {}, test)
}

func runFaultyWith(t *testing.T, nodes int, configure func(*faulty), test func(*testing.T, *cluster, []*faulty)) {
	var all []*faulty
	run(t, nodes, func(n *testcluster.Node) {
		f := &faulty{
			Node: n, log: new(testcluster.Log), volume: vfs.NewMem(), mountPoint: vfs.NewMem(),
			answers: make(chan struct{}),
		}
		f.wake, n.Log = sync.OnceFunc(func() { close(f.answers) }), zerolog.New(f.log).Level(zerolog.InfoLevel)
		n.Config.Storage.Shards, n.Config.Reconciler.RepairAfter = 2, shortRepairAfter
		n.Config.Bind.Metrics = fmt.Sprintf("%s:%d", n.Hostname, 9100+n.Config.NodeID)
		n.Config.Admin.APIKey = apiKey
		n.Inject = func(op vfs.Op) error {
			if rule := f.rule.Load(); rule != nil && strings.HasPrefix(op.Name, badDisk) {
				return (*rule)(op)
			}
			return nil
		}
		f.mount()
		configure(f)
		all = slices.Insert(all, 0, f)
	}, func(t *testing.T, c *cluster) {
		for _, f := range all {
			f.c = c
			defer f.wake()
		}
		c.client = c.Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.SeedBrokers(c.Addrs()...),
			kgo.MetadataMinAge(100*time.Millisecond))
		defer all[0].log.PrintIfFailed(t)
		test(t, c, all)
	})
}

// mount takes effect at the next start; unmounted at once.
func (f *faulty) mount() { f.FS = vfs.Mount(f.Disk, badDisk, volumeFS{f.volume, f}) }

// volumeFS resolves names at the mount point while the volume is unmounted. Open files keep working.
type volumeFS struct {
	vfs.FS
	node *faulty
}

func (v volumeFS) now() vfs.FS {
	if v.node.unmounted.Load() {
		return v.node.mountPoint
	}
	return v.FS
}

func (v volumeFS) Open(name string) (vfs.File, error)          { return v.now().Open(name) }
func (v volumeFS) Create(name string) (vfs.File, error)        { return v.now().Create(name) }
func (v volumeFS) OpenReadWrite(name string) (vfs.File, error) { return v.now().OpenReadWrite(name) }
func (v volumeFS) Lock(name string) (vfs.File, error)          { return v.now().Lock(name) }
func (v volumeFS) Stat(name string) (vfs.Info, error)          { return v.now().Stat(name) }
func (v volumeFS) List(dir string) ([]string, error)           { return v.now().List(dir) }
func (v volumeFS) MkdirAll(dir string) error                   { return v.now().MkdirAll(dir) }

// on applies an effect to the operations of some kinds on the disk, or to all.
func (f *faulty) on(effect func() error, kinds ...vfs.OpKind) {
	f.rule.Store(new(func(op vfs.Op) error {
		if len(kinds) == 0 || slices.Contains(kinds, op.Kind) {
			return effect()
		}
		return nil
	}))
}

func (f *faulty) hang() error {
	<-f.answers
	return nil
}

// heal ends all faults, except for changes to the files.
func (f *faulty) heal() {
	f.rule.Store(nil)
	f.unmounted.Store(false)
	f.wake()
}

func (f *faulty) restart() {
	f.c.t.Helper()
	f.c.must(f.Stop())
	f.c.must(f.Start())
}

func (f *faulty) call(method, path string, body any) (code int, response []byte) {
	f.c.t.Helper()
	text, _ := json.Marshal(body)
	request, _ := http.NewRequest(method, "http://"+f.Config.Bind.Metrics+path, bytes.NewReader(text))
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set(admin.APIKeyHeader, apiKey)
	request.Close = true
	answer, err := f.Cluster.HTTPClient().Do(request)
	f.c.must(err)
	defer answer.Body.Close()
	response, err = io.ReadAll(answer.Body)
	f.c.must(err)
	return answer.StatusCode, response
}

func (f *faulty) status() (status admin.Status) {
	f.c.t.Helper()
	_, body := f.call(http.MethodGet, "/admin/status", nil)
	f.c.must(json.Unmarshal(body, &status))
	return status
}

// giveUp returns the message of a refusal, or "".
func (f *faulty) giveUp(force bool) string {
	f.c.t.Helper()
	code, body := f.call(http.MethodPost, "/admin/disks/give-up", admin.GiveUpDisk{Dir: badDisk, Force: force})
	if code == http.StatusOK {
		return ""
	}
	return string(body)
}

// awaitProblem waits until a problem of the cluster has a text, or until there is none if the text is empty.
func (f *faulty) awaitProblem(within time.Duration, text string) {
	f.c.t.Helper()
	f.c.eventually(within, func() string {
		problems := strings.Join(f.status().Problems, "\n")
		if text == "" || !strings.Contains(problems, text) {
			return problems + text
		}
		return ""
	})
}

// eventually fails the test with the last complaint if there still is one after a time.
func (c *cluster) eventually(within time.Duration, complaint func() string) {
	c.t.Helper()
	for until := time.Now().Add(within); ; time.Sleep(max(within/50, 100*time.Millisecond)) {
		if text := complaint(); text == "" {
			return
		} else if time.Now().After(until) {
			c.t.Fatalf("after %v: %s", within, text)
		}
	}
}

// checkServes fails the test unless the node is ready, and has never been called unhealthy.
func (f *faulty) checkServes() {
	f.c.t.Helper()
	f.c.must(f.Failure())
	if code, body := f.call(http.MethodGet, "/readyz", nil); code != http.StatusOK {
		f.c.t.Errorf("the node is not ready: %s", body)
	}
	for _, text := range []string{"node is unhealthy", "actor hangs", "damaged on the disk"} {
		for _, line := range f.log.Lines(text) {
			if !strings.Contains(line, "/disks/storage-") {
				f.c.t.Errorf("got %.600s", line)
			}
		}
	}
	if names, _ := f.mountPoint.List("/"); len(names) > 0 {
		f.c.t.Errorf("the node has written %q to the mount point", names)
	}
}

// onBadDisk returns the partitions of a topic that the node lists for badDisk. Raft groups are numbered in the
// order of their creation, and earlier is the number of partitions before the topic.
func (f *faulty) onBadDisk(topic string, earlier int) (partitions []int32) {
	f.c.t.Helper()
	dir, err := datadir.Open(f.Disk.DurableClone(), f.Config.DataDir, f.Config.NodeID)
	f.c.must(err)
	defer dir.Close()
	list, err := dir.Shards()
	f.c.must(err)
	for p := range f.c.ends[topic] {
		for _, shard := range list {
			if _, has := shard.Replicas[uint64(image.MetadataGroup)+uint64(1+earlier+p)]; has && shard.Disk == badDisk {
				partitions = append(partitions, int32(p))
			}
		}
	}
	return partitions
}

// partitions returns what a node says about a topic.
func (f *faulty) partitions(topic string) []kmsg.MetadataResponseTopicPartition {
	f.c.t.Helper()
	request := kmsg.NewPtrMetadataRequest()
	request.Version, request.Topics = 9, []kmsg.MetadataRequestTopic{{Topic: &topic}}
	response, err := f.Request(request)
	f.c.must(err)
	return response.(*kmsg.MetadataResponse).Topics[0].Partitions
}

// createPinned makes a topic whose partitions all have the same replicas, the preferred leader first.
func (c *cluster) createPinned(topic string, partitions int32, nodes ...int32) {
	c.t.Helper()
	created := kmsg.CreateTopicsRequestTopic{Topic: topic, NumPartitions: -1, ReplicationFactor: -1}
	for p := range partitions {
		created.ReplicaAssignment = append(created.ReplicaAssignment,
			kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: p, Replicas: nodes})
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, created)
	response, err := request.RequestWith(c.ctx, c.client)
	c.must(err)
	if code := response.Topics[0].ErrorCode; code != 0 {
		c.t.Fatalf("create %s: error %d", topic, code)
	}
	c.ends[topic] = make([]int64, partitions)
}

// awaitInSync waits until all replicas of a topic are in the ISR.
func (f *faulty) awaitInSync(within time.Duration, topic string) {
	f.c.t.Helper()
	f.c.eventually(within, func() string {
		for _, p := range f.partitions(topic) {
			if p.Leader < 0 || len(p.ISR) != len(p.Replicas) || len(p.OfflineReplicas) > 0 {
				return fmt.Sprintf("%+v", p)
			}
		}
		return ""
	})
}

// checkReplica moves all leaderships of a pinned topic to the node, and reads from there.
func (f *faulty) checkReplica(topic string) {
	f.c.t.Helper()
	f.c.eventually(15*time.Minute, func() string {
		ctx, cancel := context.WithTimeout(f.c.ctx, 10*time.Second)
		defer cancel()
		_, _ = kadm.NewClient(f.c.client).ElectLeaders(ctx, kadm.ElectPreferredReplica, nil) // The result follows.
		for _, p := range f.partitions(topic) {
			if p.Leader != f.Config.NodeID {
				return fmt.Sprintf("%+v", p)
			}
		}
		return ""
	})
	f.c.checkRecords(topic)
}
