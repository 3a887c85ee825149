package pages_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

// requestTimeout is the deadline against hangs.
const requestTimeout = 2 * time.Minute

// cluster is three nodes with their consoles, in memory and in the virtual time of testing/synctest. Pages leave
// out what does not answer within a second or two, so in real time their content depends on the speed of the machine.
type cluster struct {
	*testcluster.Cluster
	t      *testing.T
	ctx    context.Context // ends when patience has run out
	logins bool
	client *kgo.Client
	admin  *kadm.Client
}

// withoutLogins runs a test with a cluster whose consoles are open to browsers on the machines of its nodes.
func withoutLogins(t *testing.T, test func(*testing.T, *cluster)) {
	synctest.Test(t, func(t *testing.T) { test(t, startCluster(t, false)) })
}

// withLogins runs a test with a cluster where people log in, and may do what ACLs allow. stage.Admin may do
// everything.
func withLogins(t *testing.T, test func(*testing.T, *cluster)) {
	synctest.Test(t, func(t *testing.T) { test(t, startCluster(t, true)) })
}

// withPublicStatus is withLogins without admin.require_login, so every user sees the pages of the cluster.
func withPublicStatus(t *testing.T, test func(*testing.T, *cluster)) {
	synctest.Test(t, func(t *testing.T) {
		test(t, startCluster(t, true, func(o *broker.Options) { o.Config.Admin.RequireLogin = false }))
	})
}

func startCluster(t *testing.T, logins bool, changes ...func(*broker.Options)) *cluster {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), requestTimeout)
	t.Cleanup(cancel)
	t.Cleanup(func() { time.Sleep(time.Second) }) // net/http lingers on a connection with an unread request.
	c := &cluster{t: t, ctx: ctx, logins: logins}
	c.Cluster = testcluster.Start(t, 3, stage.Options{Logins: logins}.Configure, func(n *testcluster.Node) {
		n.Config.Bind.Metrics = consoleAddress(n.Config.NodeID)
		for _, change := range changes {
			change(&n.Options)
		}
	})
	c.client = c.newClient()
	c.admin = kadm.NewClient(c.client)
	return c
}

// consoleAddress returns the address of the HTTP listener of a node in the network in memory.
func consoleAddress(node int32) string { return fmt.Sprint("127.0.0.1:", 10000+node) }

// kill ends a node without an orderly stop, if it runs.
func (c *cluster) kill(node int32) { c.must(c.Nodes[node-1].Kill()) }

func (c *cluster) must(errs ...error) {
	c.t.Helper()
	if err := errors.Join(errs...); err != nil {
		c.t.Fatal(err)
	}
}

// eventually tries again every 50 ms until ok returns true, or ends the test when patience has run out.
func (c *cluster) eventually(what string, ok func() bool) {
	c.t.Helper()
	for !ok() {
		if c.ctx.Err() != nil {
			c.t.Fatalf("not seen in time: %s", what)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// newClient returns a Kafka client that ends with the test; it is that of stage.Admin where people log in.
func (c *cluster) newClient(more ...kgo.Opt) *kgo.Client {
	c.t.Helper()
	return c.Client(c.t, append(stage.Options{Logins: c.logins}.ClientOptions(), more...)...)
}

// browse returns a browser on the machine of a node. It sends a request when all nodes are idle, so each of them
// has heard of the changes before.
func (c *cluster) browse(node int32) *browser {
	b := browse(c.t, "http://"+consoleAddress(node))
	transport := &http.Transport{DialContext: c.Network.Host("127.0.0.1").DialContext}
	c.t.Cleanup(transport.CloseIdleConnections)
	b.Transport = whenIdle{transport}
	return b
}

// whenIdle delays each request by a moment of virtual time, which passes only when all goroutines wait.
type whenIdle struct{ http.RoundTripper }

func (w whenIdle) RoundTrip(request *http.Request) (*http.Response, error) {
	time.Sleep(10 * time.Millisecond)
	return w.RoundTripper.RoundTrip(request)
}

// create makes a topic with a replica on each node.
func (c *cluster) create(topic string, partitions int32) {
	c.t.Helper()
	_, err := c.admin.CreateTopic(c.ctx, partitions, int16(len(c.Nodes)), nil, topic)
	c.must(err)
}

func (c *cluster) produce(records ...*kgo.Record) {
	c.t.Helper()
	// Otherwise the client asks for its producer id once per leader, and all but one of those wait for a
	// sync.Mutex, which keeps virtual time from passing.
	_, _, err := c.client.ProducerID(c.ctx)
	c.must(err)
	c.must(c.client.ProduceSync(c.ctx, records...).FirstErr())
}

// fill makes some of stage.Topics with 500 records each. The topic orders has 1,001, and the last one is hostile.
func (c *cluster) fill(topics ...string) {
	c.t.Helper()
	var records []*kgo.Record
	for _, topic := range topics {
		c.create(topic, stage.Topics[topic])
		count := 500
		if topic == "orders" {
			count = 1000
		}
		for i := range count {
			key, value := fmt.Appendf(nil, "customer-%d", i%97), fmt.Appendf(nil, `{"id": %d, "item": "lamp"}`, i)
			records = append(records, &kgo.Record{Topic: topic, Key: key, Value: value})
		}
	}
	if slices.Contains(topics, "orders") {
		hostile := []byte(stage.Hostile)
		records = append(records, &kgo.Record{
			Topic: "orders", Key: hostile, Value: hostile, Headers: []kgo.RecordHeader{{Key: stage.Hostile, Value: hostile}},
		})
	}
	c.produce(records...)
}

// commit gives a group an offset in all partitions of one of stage.Topics.
func (c *cluster) commit(group, topic string, offset int64) {
	c.t.Helper()
	offsets := kadm.Offsets{}
	for partition := range stage.Topics[topic] {
		offsets.AddOffset(topic, partition, offset, -1)
	}
	c.must(c.admin.CommitAllOffsets(c.ctx, group, offsets))
}

// makeUser gives somebody a password and the right to read a topic.
func (c *cluster) makeUser(name, password, topic string) {
	c.t.Helper()
	answers, err := c.admin.AlterUserSCRAMs(c.ctx, nil, []kadm.UpsertSCRAM{{
		User: name, Mechanism: kadm.ScramSha256, Iterations: 4096, Password: password,
	}})
	c.must(err, answers.Error())
	c.allow(name, kmsg.ACLOperationRead, topic)
}

// allow gives a user a right on a topic.
func (c *cluster) allow(user string, operation kmsg.ACLOperation, topic string) {
	c.t.Helper()
	rule := kadm.NewACLs().Allow("User:" + user).AllowHosts("*").Topics(topic).
		ResourcePatternType(kmsg.ACLResourcePatternTypeLiteral).Operations(operation)
	created, err := c.admin.CreateACLs(c.ctx, rule)
	c.must(err)
	c.must(created[0].Err)
}

// looker logs somebody in at a node who may read one topic and change nothing.
func (c *cluster) looker(node int32, name string) *browser {
	c.t.Helper()
	c.makeUser(name, "only looks", "payments")
	return c.browse(node).as(name, "only looks")
}
