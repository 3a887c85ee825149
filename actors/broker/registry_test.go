package broker

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/registry"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

func (c *registryCluster) requestAutoCreation() {
	request := kmsg.NewPtrMetadataRequest()
	request.AllowAutoTopicCreation, request.Topics = true, []kmsg.MetadataRequestTopic{{Topic: new(registry.Topic)}}
	c.succeed(request.RequestWith(c.ctx, c.kafka))
}

func TestRegistryCreatesItsTopicWithTheFirstWrite(t *testing.T) {
	testRegistry(t, 3, func(s *config.Config) { s.ReplicationFactor = 1 }, func(c *registryCluster) {
		c.wantSubjects(c.nodes[1], "")
		if c.requestAutoCreation(); c.describeTopic().Err == nil {
			c.Fatal("got the topic before the first write")
		}
		c.register(c.nodes[1], "a", 1)
		if got := c.describeTopic().Partitions; len(got) != 1 || len(got[0].Replicas) != 3 {
			c.Errorf("got %v, want one partition with three replicas", got)
		}
		large := sr.Schema{Schema: `{"type":"record","name":"b","fields":[],"doc":"` + strings.Repeat(`\"`, 500_000) + `"}`}
		c.succeed(c.nodes[2].api.RegisterSchema(c.ctx, "b", large, -1, -1))
		c.setConfigs("max.message.bytes=1000")
		c.restart()
		if _, err := c.nodes[0].api.RegisterSchema(c.ctx, "again", large, -1, -1); err == nil || !strings.Contains(err.Error(), "max.message.bytes") {
			c.Errorf("got %v, want a refusal that names the config", err)
		}
		c.register(c.nodes[0], "c", 3)
		metrics, err := c.nodes[0].get(c.ctx, "/metrics")
		if err != nil || !strings.Contains(string(metrics), "chronik_registry_versions 3") {
			c.Errorf("got %v, and no metric with three versions", err)
		}
	})
}

func TestRegistryThatIsOffLeavesTheTopicAlone(t *testing.T) {
	testRegistry(t, 1, func(s *config.Config) { s.Registry = config.Registry{} }, func(c *registryCluster) {
		c.requestAutoCreation()
		c.produce(kgo.StringRecord("anything"))
		if status := c.nodes[0].status(c.ctx); status.Registry != nil || !status.Healthy() || c.describeTopic().IsInternal {
			c.Errorf("got %+v, want an ordinary topic and no registry", status)
		}
		if tree := fmt.Sprint(c.nodes[0].running.Tree()); strings.Contains(tree, nameRegistry) {
			c.Errorf("got an actor of the registry in %s", tree)
		}
	})
}

func TestRegistryOnADeposedLeaderServesIDsAndNothingStale(t *testing.T) {
	testRegistry(t, 3, nil, func(c *registryCluster) {
		c.register(c.nodes[0], "a", 1)
		leader, other := c.leaderAndOther()
		// The stalled actor of the partition cannot publish that the leadership is lost.
		c.inject(leader, kit.Fault{Path: "broker/partitions/partition-_schemas-0", Do: kit.Stall})
		leader.host.Cut()
		c.register(other, "b", 2)
		if got, err := leader.api.Subjects(c.ctx); err == nil {
			c.Errorf("got the subjects %v without a quorum", got)
		}
		if id, err := c.tryRegister(leader, "c"); err == nil {
			c.Errorf("got the id %d without a quorum", id)
		}
		c.inject(leader, kit.Fault{Path: "broker/registry"})
		for range 3 {
			c.wantSchema(leader, 1, "a")
			time.Sleep(time.Second)
		}
		leader.options.Faults.Clear()
		leader.host.Heal()
		time.Sleep(5 * time.Second)
		c.wantSubjects(leader, "a b")
	})
}

func TestRegistryWaitsForAnImageThatHasTheTopic(t *testing.T) {
	testRegistry(t, 3, nil, func(c *registryCluster) {
		controller := int(c.nodes[0].status(c.ctx).Controller)
		lagging := c.nodes[controller%3]
		c.inject(lagging, kit.Fault{Path: "broker/raft/group-meta/applier", Do: kit.Stall})
		defer lagging.options.Faults.Clear()
		c.register(c.nodes[controller-1], "a", 1)
		if lagging.status(c.ctx).Topics != 0 {
			c.Fatal("the node knows the topic already")
		}
		time.AfterFunc(time.Second, lagging.options.Faults.Clear)
		c.wantSubjects(lagging, "a")
	})
}

func TestRegistryNeedsNeitherAReplicaNorARegistryOnTheLeader(t *testing.T) {
	testRegistry(t, 3, nil, func(c *registryCluster) {
		c.createTopic(1)
		leader, _ := c.leaderAndOther()
		leader.stop()
		leader.options.Config.Registry.Bind = config.Off
		leader.start()
		others := slices.DeleteFunc(slices.Clone(c.nodes), func(n *registryNode) bool { return n == leader })
		c.register(others[0], "a", 1)
		c.wantSchema(others[1], 1, "a")
		c.register(others[1], "b", 2)
		time.Sleep(time.Second)
		leader.stop()
		c.wantSchema(others[0], 2, "b")
	})
}

func TestRegistryGivesContendingNodesDistinctIDsInTurn(t *testing.T) {
	testRegistry(t, 3, nil, func(c *registryCluster) {
		var names sync.Map
		c.each(func(n *registryNode) {
			for i := range 15 {
				name := fmt.Sprintf("n%d_%d", n.options.Config.NodeID, i)
				id, err := c.tryRegister(n, name)
				if other, taken := names.LoadOrStore(id, name); err != nil || taken {
					c.Errorf("%s: got %v and the id %d of %s", name, err, id, other)
				}
			}
		})
		for id, name := range names.Range {
			c.wantSchema(c.nodes[id.(int)%3], id.(int), name.(string))
		}

		// The slow node loses its first attempt to a leader that never stops writing, and wins the second.
		leader, slow := c.leaderAndOther()
		c.inject(slow, kit.Fault{Path: "broker/registry", Message: "registry.Append", Do: kit.Stall, For: 500 * time.Millisecond, Times: -1})
		done := make(chan error, 1)
		go func() { _, err := c.tryRegister(slow, "slow"); done <- err }()
		for i := 0; len(done) == 0; i++ {
			c.succeed(c.tryRegister(leader, fmt.Sprint("fast", i)))
			time.Sleep(100 * time.Millisecond)
		}
		c.must(<-done)
	})
}

// A deletion that ran twice would fail the second time, so its success shows that the node has recognized its batch.
func TestRegistryFindsTheOutcomeOfAnAppendInTheLog(t *testing.T) {
	testRegistry(t, 1, tolerateStalls, func(c *registryCluster) {
		n := c.nodes[0]
		for i, fault := range []kit.Fault{
			{Path: "broker/registrylog", Message: "*.Proposed", Do: kit.Drop},
			{Path: "broker/registrylog", Message: "*.Proposed"},
			{Path: "broker/raft/group-_schemas-0", Message: "group.Propose", Do: kit.Drop},
			{Path: "broker/raft/group-_schemas-0", Message: "group.Propose", Do: kit.Stall, For: 4 * time.Second},
		} {
			name := fmt.Sprint("s", i)
			c.register(n, name, i+1)
			c.inject(n, fault)
			c.succeed(n.api.DeleteSubject(c.ctx, name, sr.SoftDelete))
		}
		c.inject(n, kit.Fault{Path: "broker/raft/group-_schemas-0", Message: "group.Propose", Do: kit.Stall, For: registry.RequestTimeout + time.Second})
		if _, err := c.tryRegister(n, "late"); err == nil || !strings.Contains(err.Error(), registry.ErrOutcomeUnknown.Error()) {
			c.Errorf("got %v, want an unknown outcome", err)
		}
		c.register(n, "next", 6)
		c.register(n, "late", 5)
	})
}

func TestRegistryKeepsItsIDsWhenItsActorRestarts(t *testing.T) {
	testRegistry(t, 1, nil, func(c *registryCluster) {
		n := c.nodes[0]
		for i, point := range []kit.Point{kit.Before, kit.After, kit.Middle, kit.After} {
			name := fmt.Sprint("s", i)
			c.inject(n, kit.Fault{Path: "broker/registry", Message: "registry.Append", Point: point})
			if _, err := c.tryRegister(n, name); err == nil {
				c.Errorf("got no error from an actor that panics %s an append", point)
			}
			time.Sleep(time.Second)
			c.register(n, name, i+1)
		}
	})
}

func TestRegistryReadsCompressedAndTransactionalBatches(t *testing.T) {
	testRegistry(t, 1, nil, func(c *registryCluster) {
		c.createTopic(1)
		n, producer := c.nodes[0], c.connect(kgo.TransactionalID("t"), kgo.ProducerBatchCompression(kgo.GzipCompression()))
		defer producer.Close()
		for i, end := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
			record := registryRecord(fmt.Sprint("s", i), 9-i)
			record.Value = append(record.Value, strings.Repeat(" ", 1000)...)
			c.must(producer.BeginTransaction())
			c.must(producer.ProduceSync(c.ctx, record).FirstErr())
			c.wantSubjects(n, "")
			if _, err := c.tryRegister(n, "early"); err == nil || !strings.Contains(err.Error(), "open transaction") {
				c.Errorf("got %v during a transaction", err)
			}
			c.must(producer.EndTransaction(c.ctx, end))
		}
		c.register(n, "t", 9)
		c.restart()
		c.wantSubjects(n, "s1 t")
	})
}

func TestRegistryNoticesATombstoneThatCompactionHasRemoved(t *testing.T) {
	testRegistry(t, 1, nil, func(c *registryCluster) {
		n := c.nodes[0]
		c.register(n, "a", 1)
		c.register(n, "b", 2)
		c.setConfigs("segment.ms=1000", "delete.retention.ms=1", "min.cleanable.dirty.ratio=0")
		c.inject(n, kit.Fault{Path: "broker/registry", Do: kit.Stall})
		c.produce(&kgo.Record{Key: registryRecord("a", 1).Key})
		for range 5 {
			time.Sleep(3 * time.Second)
			c.produce(registryRecord("c", 3))
		}
		n.options.Faults.Clear()
		consumer := c.connect(kgo.ConsumeTopics(registry.Topic))
		left := consumer.PollFetches(c.ctx).Records()
		consumer.Close()
		if slices.ContainsFunc(left, func(r *kgo.Record) bool { return r.Offset == 0 || r.Value == nil }) {
			c.Fatal("compaction has not removed the subject and its tombstone")
		}
		c.wantSubjects(n, "b c")
		c.register(n, "d", 4)
	})
}

func TestRegistryRefusesWritesUntilItsTopicIsRepaired(t *testing.T) {
	testRegistry(t, 1, nil, func(c *registryCluster) {
		n := c.nodes[0]
		c.register(n, "a", 1)

		c.setConfigs("deletion.protection=false")
		c.setConfigs("cleanup.policy=compact,delete")
		c.wantProblem("cleanup.policy=compact")
		c.register(n, "a", 1) // It is registered already, so nothing is written.
		c.setConfigs("cleanup.policy=compact")
		c.register(n, "b", 2)

		c.produce(kgo.KeyStringRecord("junk", "junk"), &kgo.Record{Key: registryRecord("c", 7).Key, Value: []byte("{")})
		c.wantProblem("unreadable record")
		c.wantSchema(n, 2, "b")
		c.produce(&kgo.Record{Key: []byte("junk")})
		c.wantProblem("unreadable record")
		c.produce(registryRecord("c", 7))
		c.register(n, "d", 8)

		c.setConfigs("cleanup.policy=delete")
		time.Sleep(time.Second)
		c.succeed(c.admin.DeleteRecords(c.ctx, kadm.OffsetsList{{Topic: registry.Topic, At: 1}}.Offsets()))
		c.setConfigs("cleanup.policy=compact")
		c.acceptLoss(c.wantProblem("before offset 1"))
		c.wantSubjects(n, "b c d")
		c.restart()
		c.register(n, "e", 100_009)

		c.succeed(c.admin.CreatePartitions(c.ctx, 1, registry.Topic))
		c.wantProblem("2 partitions")
	})
}

func TestRegistryRemembersThatItsTopicWasDeleted(t *testing.T) {
	testRegistry(t, 1, nil, func(c *registryCluster) {
		for i, name := range []string{"a", "b", "c"} {
			c.register(c.nodes[0], name, 1+i*100_000)
			c.setConfigs("deletion.protection=false")
			c.succeed(c.admin.DeleteTopic(c.ctx, registry.Topic))
			c.wantProblem("was deleted")
			c.restart()
			c.requestAutoCreation()
			c.wantProblem("was deleted")
			c.createTopic(1)
			c.acceptLoss(c.wantProblem("was replaced"))
		}
	})
}

func TestRegistryLeavesAGapAboveImportedIDsThatItHasLost(t *testing.T) {
	testRegistry(t, 1, nil, func(c *registryCluster) {
		c.createTopic(1)
		c.produce(registryRecord("a", 700_000_000))
		c.wantSubjects(c.nodes[0], "a")
		time.Sleep(time.Second)
		c.setConfigs("deletion.protection=false")
		c.succeed(c.admin.DeleteTopic(c.ctx, registry.Topic))
		c.createTopic(1)
		c.acceptLoss(c.wantProblem("was replaced"))
		c.register(c.nodes[0], "b", 700_100_001)
		c.succeed(c.admin.AlterBrokerConfigsState(c.ctx, nil))
		c.restart()
		if id, err := c.nodes[0].api.RegisterSchema(c.ctx, ":.eu:c", emptyAvroRecord("c"), -1, -1); id != 700_100_001 {
			c.Errorf("got the id %d and %v in a new context", id, err)
		}
	})
}

func TestRegistryFinishesAWriteDuringAControlledShutdown(t *testing.T) {
	testRegistry(t, 3, tolerateStalls, func(c *registryCluster) {
		c.register(c.nodes[0], "a", 1)
		leader, other := c.leaderAndOther()
		c.inject(leader, kit.Fault{Path: "broker/registry", Message: "registry.Append", Do: kit.Stall, For: 5 * time.Second})
		time.AfterFunc(time.Second, leader.stop)
		c.register(leader, "b", 2)
		c.wantSubjects(other, "a b")
	})
}

func TestRegistryBoundsItsConnections(t *testing.T) {
	testRegistry(t, 1, func(s *config.Config) { s.Registry.Connections = 2 }, func(c *registryCluster) {
		var silent []net.Conn
		for range 2 {
			conn, err := c.nodes[0].network.DialContext(c.ctx, "tcp", "a:8081")
			c.must(err)
			defer conn.Close()
			c.must(conn.SetDeadline(time.Now().Add(time.Minute)))
			silent = append(silent, conn)
		}
		begun := time.Now()
		c.wantSubjects(c.nodes[0], "")
		for i, want := range []time.Duration{0, 5 * time.Second} { // The first is evicted, and the second times out.
			_, _ = io.ReadAll(silent[i])
			if got := time.Since(begun).Round(time.Second); got != want {
				c.Errorf("connection %d ended after %v, want %v", i, got, want)
			}
		}
	})
}

func TestRegistryRenewsItsCertificate(t *testing.T) {
	testRegistry(t, 1, nil, func(c *registryCluster) {
		n, dir, ca, roots := c.nodes[0], c.TempDir(), authority.New(c.T, "Root"), x509.NewCertPool()
		roots.AppendCertsFromPEM([]byte(ca.PEM()))
		settings := &n.options.Config.Registry.TLS
		settings.Cert, settings.Key = ca.Issue(authority.Wish{Hosts: []string{"a"}}).Write(c.T, dir, "registry")
		c.restart()
		client := &http.Client{Transport: &http.Transport{
			DialContext: n.network.DialContext, DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: roots},
		}}
		for want := 1; want <= 2; want++ {
			response, err := client.Get(n.running.RegistryURL() + "/subjects")
			c.must(err)
			c.must(response.Body.Close())
			if got := response.TLS.PeerCertificates[0].DNSNames; response.StatusCode != http.StatusOK || len(got) != want {
				c.Errorf("got %s with a certificate for %v, want %d names", response.Status, got, want)
			}
			ca.Issue(authority.Wish{Hosts: []string{"a", "renewed"}}).Write(c.T, dir, "registry")
			time.Sleep(11 * time.Second)
		}
	})
}

func TestRegistryOnATakenPortFailsTheStart(t *testing.T) {
	testRegistry(t, 1, nil, func(c *registryCluster) {
		n := c.nodes[0]
		n.stop()
		n.options.Config.Registry.Bind = n.options.Config.Bind.Metrics
		if _, err := Start(c.ctx, n.options); err == nil || !strings.Contains(err.Error(), "schema registry") {
			c.Errorf("got %v, want an error that names the registry", err)
		}
	})
}
