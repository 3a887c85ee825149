package restore

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/vfs"
)

const segmentFolder = "/topics/"

// site is one of the successive clusters of a bank. The context of its cluster ends when it is lost.
type site struct {
	*cluster
	bank       *bank
	number     int
	cancel     context.CancelFunc
	registries []*sr.Client // There is one for each node.

	bucketDelay atomic.Int64 // Some operations on the bucket take so many nanoseconds.
	uploadOps   atomic.Int64 // If it is positive, the site is lost at that operation on a tiered segment.
	settledAt   atomic.Int64 // Until this time, in Unix nanoseconds, an outage may make a backup fail.
	backingUp   atomic.Bool
	dying       sync.Once

	backups []savedBackup // These are the commands that have succeeded. The mutex of the ledger guards them.
	leftOut []*entry      // The restore of this site has left these tiered records in the bucket.
}

// beginsWithThree reports whether the first cluster of a seed has three nodes, and half of its later ones.
func beginsWithThree(seed uint64) bool { return seed%5 == 3 }

// startSite starts an empty cluster on the bucket. It calls prepare before any node runs.
func (b *bank) startSite(prepare ...func(*site)) *site {
	s, nodes := &site{bank: b, number: 1}, 1
	if beginsWithThree(b.seed) && (b.site == nil || chance(b.random, 50)) {
		nodes = 3
	}
	if b.site != nil {
		s.number += b.site.number
	}
	lag := choose(b.random, 100*time.Millisecond, 100*time.Millisecond, time.Second, time.Hour)
	interval := choose(b.random, config.Unlimited, config.Unlimited, config.Unlimited, 3*time.Second)
	b.logf("start cluster %d: nodes=%d lag=%s backup_interval=%s", s.number, nodes, lag, interval)
	b.count(map[int]string{1: "cluster of one", 3: "cluster of three"}[nodes])
	var ctx context.Context
	ctx, s.cancel = context.WithCancel(b.ctx)
	disk := func() vfs.FS { return vfs.Mount(vfs.NewMem(), mountPoint, vfs.NewFaulty(b.bucket, s.onBucket)) }
	s.cluster = newCluster(ctx, nodes, disk, func(c *config.Config) {
		c.Storage.WALFileBytes, c.Storage.CheckpointBytes, c.Storage.ReserveBytes = 1<<20, 4<<20, 0
		c.Groups.OffsetsPartitions, c.Transactions.StatePartitions = 2, 3
		c.Log.RetentionTime, c.Log.RetentionCheckInterval = defaultRetention, time.Second
		c.Log.CompactionCheckInterval, c.Log.CompactionMemory = 500*time.Millisecond, 1<<20
		c.Remote.URL, c.Remote.BackupInterval = mountPoint, interval
		c.Remote.Lag, c.Remote.Grace = lag, time.Second
		c.Registry.Bind, c.Topics.AutoCreate = fmt.Sprintf("node-%d:8081", c.NodeID), false
	})
	for _, change := range prepare {
		change(s)
	}
	for _, n := range s.Nodes {
		s.addLatency(n)
		registry, err := sr.NewClient(sr.URLs("http://"+n.Config.Registry.Bind), sr.HTTPClient(s.HTTPClient()))
		must(err)
		s.registries = append(s.registries, registry)
	}
	b.locked(func() { b.site = s })
	must(s.Start())
	s.client = newBankClient(s.dial, rawVersions(false))
	s.admin = kadm.NewClient(s.client)
	return s
}

func (s *site) dial(ctx context.Context, network, address string) (net.Conn, error) {
	s.bank.awaitOutage(ctx)
	return s.Dial(ctx, network, s.resolve(address))
}

// addLatency gives a node a speed of its own. Without it, all parts of a commit and all parts of a backup would
// happen in one instant.
func (s *site) addLatency(n *testcluster.Node) {
	random := s.bank.random
	n.Network = testcluster.WithLatency(n.Host(), between(random, 100*time.Microsecond, 3*time.Millisecond))
	slowestSync := between(random, time.Millisecond, 15*time.Millisecond)
	n.Inject = func(op vfs.Op) error {
		if testcluster.IsWALSync(op) {
			time.Sleep(rand.N(slowestSync))
		}
		return nil
	}
}

// timeToCut is about how long a backup takes to reach its cut.
func (s *site) timeToCut() time.Duration {
	if len(s.Nodes) == 1 {
		return 10 * time.Millisecond
	}
	return 80 * time.Millisecond
}

func (s *site) onBucket(op vfs.Op) error {
	if op.Kind == vfs.OpCreate || op.Kind == vfs.OpList {
		sleep(s.ctx, time.Duration(s.bucketDelay.Load()))
	}
	writes := op.Kind == vfs.OpCreate || op.Kind == vfs.OpWrite || op.Kind == vfs.OpRename
	if writes && strings.Contains(op.Name, segmentFolder) && s.uploadOps.Add(-1) == 0 {
		s.die("died during an upload")
	}
	if s.ctx.Err() != nil {
		return errInjected
	}
	return nil
}

func (s *site) createTopics() {
	s.bank.layout = map[string]int32{}
	for _, name := range []string{accountsTopic, journalTopic, archiveTopic} {
		must(s.createTopic(name, 2))
	}
	for _, name := range []string{ordersTopic, checkedTopic, settledTopic, copiesTopic} {
		must(s.createTopic(name, 1))
	}
}

func (s *site) createTopic(name string, partitions int32) error {
	configs := map[string]*string{}
	switch {
	case name == accountsTopic:
		configs = map[string]*string{
			cleanupPolicy: new("compact"), "segment.ms": new("200"), "min.cleanable.dirty.ratio": new("0.0"),
		}
		if !s.bank.mirrored { // A copy must not be behind for longer than this.
			configs["delete.retention.ms"] = new("100")
		}
	case s.bank.tiered[name]:
		configs = map[string]*string{
			remoteStorage: new("true"), "segment.ms": new("1000"), "local.retention.ms": new("2000"),
		}
	}
	s.bank.logf("create %s: tiered=%t", name, s.bank.tiered[name])
	if _, err := s.admin.CreateTopic(s.ctx, partitions, -1, configs, name); err != nil {
		return err
	}
	s.bank.locked(func() { s.bank.layout[name] = partitions })
	return nil
}

// live takes backups and disturbs the cluster, and destroys it at some moment after the first backup.
func (s *site) live() {
	b, saved := s.bank, make(chan struct{})
	backups := b.spawn(func(random *rand.Rand) { s.takeBackups(random, sync.OnceFunc(func() { close(saved) })) })
	disturbances := b.spawn(func(random *rand.Rand) {
		s.disturb(random, s.slowBucket, s.slowBucket, s.slowBucket, s.addPartition, s.addPartition, s.addTopic)
	})
	select {
	case <-saved:
	case <-s.ctx.Done():
	}
	if chance(b.random, 50) {
		b.hurry() // Tiered storage gets records that the backup lacks.
	}
	sleep(s.ctx, between(b.random, 0, 2*time.Second))
	switch b.random.IntN(3) {
	case 0:
		s.uploadOps.Store(1 + b.random.Int64N(20))
		sleep(s.ctx, time.Second)
	case 1:
		for !s.backingUp.Load() && sleep(s.ctx, 20*time.Millisecond) {
		}
		sleep(s.ctx, between(b.random, 0, 100*time.Millisecond))
	}
	s.die("died at another moment")
	<-backups
	<-disturbances
	must(b.ctx.Err())
	s.destroy()
}

// die takes the clients and the bucket away from the cluster in one instant.
func (s *site) die(outcome string) {
	s.dying.Do(func() {
		b := s.bank
		if b.count(outcome); s.backingUp.Load() {
			b.count("died during a backup")
		}
		b.logf("cluster %d has %s", s.number, outcome)
		b.locked(func() { b.opened = make(chan struct{}) })
		s.cancel()
	})
}

// destroy kills the nodes. It does nothing for a nil site.
func (s *site) destroy() {
	if s == nil {
		return
	}
	if s.cancel(); s.client != nil {
		s.client.Close()
		s.client = nil
	}
	var failures error
	for _, n := range s.Nodes {
		failures = errors.Join(failures, n.Failure())
	}
	must(failures, testcluster.Each(s.Nodes, (*testcluster.Node).Kill))
}
