package broker

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/registry"
)

// registryCluster is a cluster in virtual time with the schema registry on. Its methods end the test at an error.
type registryCluster struct {
	*testing.T
	ctx   context.Context
	nodes []*registryNode
	kafka *kgo.Client
	admin *kadm.Client
}

type registryNode struct {
	node
	options Options
	host    *memnet.Host
	api     *sr.Client
	fired   sync.Map // the ids of the faults that have fired
}

// testRegistry runs a test on a new cluster. change may be nil.
func testRegistry(t *testing.T, size int, change func(*config.Config), test func(*registryCluster)) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*patience)
		defer cancel()
		c, network := &registryCluster{T: t, ctx: ctx}, memnet.New()
		web := &http.Client{Transport: &http.Transport{DialContext: network.DialContext, DisableKeepAlives: true}}
		for i, peer := range portlessPeers[:size] {
			host := peer.Raft[:1]
			n := &registryNode{node: node{t: t, network: network}, host: network.Host(host)}
			n.options = optionsFor(memoryDisk(), network, host)
			n.options.Network, n.options.Faults = n.host, &kit.Faults{OnStruck: func(s kit.Struck) { n.fired.Store(s.Fault, true) }}
			s := &n.options.Config
			s.NodeID, s.Bind.Metrics, s.Registry.Bind = int32(i+1), host+":80", config.On
			s.Transactions.StatePartitions, s.Log.CompactionCheckInterval = 1, time.Second
			for _, other := range portlessPeers[:size] {
				if other.Kafka = other.Raft[:1] + ":9092"; size > 1 {
					s.Peers = append(s.Peers, other)
				}
			}
			if change != nil {
				change(s)
			}
			var err error
			n.api, err = sr.NewClient(sr.URLs("http://"+host+":8081"), sr.HTTPClient(web))
			c.must(err)
			c.nodes = append(c.nodes, n)
		}
		defer time.Sleep(time.Minute) // gRPC closes connections on timers.
		c.each((*registryNode).start)
		defer c.each((*registryNode).stop)
		c.kafka = c.connect()
		defer c.kafka.Close()
		c.admin = kadm.NewClient(c.kafka)
		test(c)
	})
}

func (c *registryCluster) connect(options ...kgo.Opt) *kgo.Client {
	return c.nodes[0].newClient(append(options, kgo.MetadataMinAge(10*time.Millisecond), kgo.DefaultProduceTopic(registry.Topic))...)
}

func (n *registryNode) start() {
	var err error
	if n.running, err = Start(bounded(n.t), n.options); err != nil {
		n.t.Error(err)
	}
}

func (c *registryCluster) each(f func(*registryNode)) {
	var all sync.WaitGroup
	for _, n := range c.nodes {
		all.Go(func() { f(n) })
	}
	all.Wait()
}

func (c *registryCluster) restart() {
	c.each((*registryNode).stop)
	c.each((*registryNode).start)
}

func (c *registryCluster) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c *registryCluster) succeed(_ any, err error) {
	c.Helper()
	c.must(err)
}

func emptyAvroRecord(name string) sr.Schema {
	return sr.Schema{Schema: `{"type":"record","name":"` + name + `","fields":[]}`}
}

// registryRecord returns the record with which another registry would store the first version of a subject.
func registryRecord(name string, id int) *kgo.Record {
	return kgo.KeyStringRecord(fmt.Sprintf(`{"keytype":"SCHEMA","subject":%q,"version":1,"magic":1}`, name),
		fmt.Sprintf(`{"subject":%q,"version":1,"id":%d,"schema":%q,"deleted":false}`, name, id, emptyAvroRecord(name).Schema))
}

func (c *registryCluster) tryRegister(n *registryNode, name string) (int, error) {
	return n.api.RegisterSchema(c.ctx, name, emptyAvroRecord(name), -1, -1)
}

func (c *registryCluster) register(n *registryNode, name string, wantID int) {
	c.Helper()
	if id, err := c.tryRegister(n, name); err != nil || id != wantID {
		c.Fatalf("register %s: got the id %d and %v, want the id %d", name, id, err, wantID)
	}
}

func (c *registryCluster) wantSubjects(n *registryNode, want string) {
	c.Helper()
	if got, err := n.api.Subjects(c.ctx); err != nil || strings.Join(got, " ") != want {
		c.Fatalf("node %d: got the subjects %v and %v, want %s", n.options.Config.NodeID, got, err, want)
	}
}

func (c *registryCluster) wantSchema(n *registryNode, id int, name string) {
	c.Helper()
	if got, err := n.api.SchemaByID(c.ctx, id); err != nil || !strings.Contains(got.Schema, `"`+name+`"`) {
		c.Fatalf("id %d: got %s and %v, want the schema %s", id, got.Schema, err, name)
	}
}

// wantProblem checks that the first node refuses a write and reports the same reason in its status.
func (c *registryCluster) wantProblem(want string) string {
	c.Helper()
	if id, err := c.tryRegister(c.nodes[0], "refused"); err == nil || !strings.Contains(err.Error(), want) {
		c.Fatalf("got the id %d and %v, want a refusal with %q", id, err, want)
	}
	status := c.nodes[0].status(c.ctx)
	if status.Registry.Ready || len(status.Problems) != 1 || !strings.Contains(status.Problems[0], want) {
		c.Fatalf("got %+v and the problems %q, want %q", status.Registry, status.Problems, want)
	}
	return status.Problems[0]
}

// acceptLoss sets the topic config with which a problem ends.
func (c *registryCluster) acceptLoss(problem string) {
	c.setConfigs(problem[strings.LastIndex(problem, " ")+1:])
}

func (c *registryCluster) setConfigs(configs ...string) {
	c.Helper()
	for _, one := range configs {
		name, value, _ := strings.Cut(one, "=")
		altered, err := c.admin.AlterTopicConfigs(c.ctx, []kadm.AlterConfig{{Name: name, Value: &value}}, registry.Topic)
		c.must(err)
		c.must(altered[0].Err)
	}
}

func (c *registryCluster) createTopic(replicas int16) {
	c.Helper()
	c.succeed(c.admin.CreateTopic(c.ctx, 1, replicas, map[string]*string{"cleanup.policy": new("compact"), "deletion.protection": new("false")}, registry.Topic))
}

func (c *registryCluster) describeTopic() kadm.TopicDetail {
	c.Helper()
	time.Sleep(100 * time.Millisecond) // The client caches metadata.
	topics, err := c.admin.ListTopics(c.ctx, registry.Topic)
	c.must(err)
	return topics[registry.Topic]
}

// leaderAndOther returns the leader of the topic and another node.
func (c *registryCluster) leaderAndOther() (leader, other *registryNode) {
	id := int(c.describeTopic().Partitions[0].Leader)
	return c.nodes[id-1], c.nodes[id%len(c.nodes)]
}

// liftGuard lets clients write to the topic, as another registry or an operator would.
func (c *registryCluster) liftGuard() {
	c.Helper()
	c.setConfigs("deletion.protection=false")
}

func (c *registryCluster) produce(records ...*kgo.Record) {
	c.Helper()
	if c.describeTopic().Err == nil {
		c.liftGuard()
	}
	c.must(c.kafka.ProduceSync(c.ctx, records...).FirstErr())
}

func (c *registryCluster) inject(n *registryNode, fault kit.Fault) {
	c.Helper()
	id, err := n.options.Faults.Add(fault)
	c.must(err)
	c.Cleanup(func() {
		if _, fired := n.fired.Load(id); !fired {
			c.Errorf("the fault %+v has not fired", fault)
		}
	})
}

// tolerateStalls is for tests in which a stall stands for a delay, and not for a hang.
func tolerateStalls(s *config.Config) { s.Limits.HangTime = time.Hour }
