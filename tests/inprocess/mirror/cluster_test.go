package mirror

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/alecthomas/kong"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/cmd/commands/mirrors"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

const (
	adminKey = "key of the test"
	// patience bounds each wait, in virtual time.
	patience = time.Minute
)

// world is the network of all clusters of a test.
type world struct {
	t       *testing.T
	ctx     context.Context
	network *memnet.Network
}

func run(t *testing.T, test func(*world)) {
	t.Parallel()
	runAlone(t, test)
}

func runAlone(t *testing.T, test func(*world)) {
	chroniktest.InVirtualTime(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		test(&world{t, ctx, memnet.New()})
	})
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// eventually repeats a check until it finds nothing wrong.
func (w *world) eventually(check func() error) {
	w.t.Helper()
	for began := time.Now(); ; time.Sleep(250 * time.Millisecond) {
		if err := check(); err == nil || time.Since(began) > patience {
			w.must(err)
			return
		}
	}
}

// same returns an error unless a value prints as want.
func same(got any, want string) error {
	if text := fmt.Sprint(got); text != want {
		return fmt.Errorf("got %s, want %s", text, want)
	}
	return nil
}

// mentions returns an error unless a value prints with all parts.
func mentions(got any, parts ...string) error {
	for _, part := range parts {
		if text := fmt.Sprint(got); !strings.Contains(text, part) {
			return fmt.Errorf("got %q, want it to mention %q", text, part)
		}
	}
	return nil
}

// cluster has the hosts NAME-1 and so on.
type cluster struct {
	*world
	*testcluster.Cluster
	login    []kgo.Opt
	producer *kgo.Client
	admin    *kadm.Client
	sent     *bytes.Buffer // If it is set, it gets the requests to the admin API.
}

func (w *world) start(name string, size int, configure ...func(*testcluster.Node)) *cluster {
	c := &cluster{world: w, Cluster: &testcluster.Cluster{Network: w.network}}
	for id := range int32(size) {
		n := c.Add(testcluster.Settings(id+1, size))
		n.Hostname = fmt.Sprint(name, "-", id+1)
		n.Network = n.Host()
		s := &n.Config
		s.Bind.Kafka, s.Bind.Metrics, s.Admin.APIKey = n.Hostname+":9092", n.Hostname+":10000", adminKey
		s.Groups.OffsetsPartitions, s.Transactions.StatePartitions, s.Groups.InitialRebalanceDelay = 1, 1, 0
		for i := range s.Peers {
			host := fmt.Sprint(name, "-", i+1)
			s.Peers[i], s.Bind.Raft = config.Peer{ID: int32(i + 1), Kafka: host + ":9092", Raft: host + ":5001"}, n.Hostname+":5001"
		}
		for _, change := range configure {
			change(n)
		}
	}
	w.t.Cleanup(func() {
		w.must(testcluster.Each(c.Nodes, (*testcluster.Node).Kill))
		c.Log.PrintIfFailed(w.t)
	})
	w.must(c.Start())
	c.connect()
	return c
}

func (c *cluster) connect(login ...kgo.Opt) {
	c.login = login
	c.producer = c.client()
	c.admin = kadm.NewClient(c.producer)
}

func (c *cluster) client(options ...kgo.Opt) *kgo.Client {
	return c.Client(c.t, slices.Concat([]kgo.Opt{
		kgo.SeedBrokers(c.Addrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.AlwaysRetryEOF(),
		kgo.MetadataMinAge(100 * time.Millisecond), kgo.FetchMaxWait(time.Second),
	}, c.login, options)...)
}

func (c *cluster) seeds() string { return strings.Join(c.Addrs(), ",") }

// node returns a client of the HTTP listener of whichever node runs.
func (c *cluster) node() *nodeapi.Client {
	client := nodeapi.At("http://127.0.0.1", adminKey, nil)
	client.DialEachRequest(func(ctx context.Context, network, _ string) (net.Conn, error) {
		at := slices.IndexFunc(c.Nodes, func(n *testcluster.Node) bool { return n.Running() != nil })
		conn, err := c.Dial(ctx, network, c.Nodes[max(at, 0)].Config.Bind.Metrics)
		if err == nil && c.sent != nil {
			conn = recordingConn{conn, c.sent}
		}
		return conn, err
	})
	return client
}

type recordingConn struct {
	net.Conn
	sent *bytes.Buffer
}

func (r recordingConn) Write(data []byte) (int, error) {
	r.sent.Write(data)
	return r.Conn.Write(data)
}

// tryWithin runs the command mirror with the words of a line, and returns all that it has printed.
func (c *cluster) tryWithin(ctx context.Context, line string) (string, error) {
	var command mirrors.Command
	parsed, err := kong.Must(&command).Parse(strings.Fields(line))
	if err != nil {
		return "", err
	}
	var output bytes.Buffer
	err = session.Run(session.World{
		Context: ctx, Stdin: strings.NewReader(""), Stdout: &output, Stderr: &output,
		Connect: func(more ...kgo.Opt) (*kgo.Client, error) { // The timeout is that of a real session.
			return c.client(append([]kgo.Opt{kgo.RecordDeliveryTimeout(30 * time.Second)}, more...)...), nil
		},
		Ask: func() (*nodeapi.Client, error) { return c.node(), nil },
	}, &command.Flags, func(s *session.Session) error { return parsed.Run(s) })
	return output.String(), err
}

func (c *cluster) try(line string) (string, error) { return c.tryWithin(c.ctx, line) }

func (c *cluster) mirror(line string) string {
	c.t.Helper()
	output, err := c.try(line)
	if err != nil {
		c.t.Fatalf("mirror %s: %v\n%s", line, err, output)
	}
	return output
}

// refuses runs a command that must fail with a reason.
func (c *cluster) refuses(line string, reason ...string) {
	c.t.Helper()
	output, err := c.try(line)
	if err == nil {
		c.t.Fatalf("mirror %s has succeeded:\n%s", line, output)
	}
	c.must(mentions(output+err.Error(), reason...))
}

// follow adds the mirror m, and waits until it is current.
func (c *cluster) follow(source *cluster, flags ...string) {
	c.t.Helper()
	c.mirror("add m --yes --from " + source.seeds() + " " + strings.Join(flags, " "))
	c.mirror("status m --wait 1m")
}

// status returns that of the only mirror.
func (c *cluster) status() (mirror api.Mirror) {
	c.t.Helper()
	c.eventually(func() error {
		status, err := c.node().Mirrors(c.ctx, "")
		if err == nil {
			mirror = status.Mirrors[0]
		}
		return err
	})
	return mirror
}

// expectProblem waits until mirror status fails with a text.
func (c *cluster) expectProblem(parts ...string) {
	c.t.Helper()
	c.eventually(func() error {
		output, err := c.try("status")
		return mentions(fmt.Sprint(output, err), append(parts, "Problem: ", "mirror m has")...)
	})
}

// expectReport waits until cluster status has a text.
func (c *cluster) expectReport(parts ...string) {
	c.t.Helper()
	c.eventually(func() error {
		status, err := c.node().Status(c.ctx)
		if err != nil {
			return err
		}
		return mentions(status.Problems, parts...)
	})
}

// create makes a topic. Each config is "key=value".
func (c *cluster) create(topic string, partitions int32, configs ...string) {
	c.t.Helper()
	values := map[string]*string{}
	for _, config := range configs {
		key, value, _ := strings.Cut(config, "=")
		values[key] = &value
	}
	_, err := c.admin.CreateTopic(c.ctx, partitions, -1, values, topic)
	c.must(err)
}

func (c *cluster) config(topic, key string) string {
	described, _ := c.admin.DescribeTopicConfigs(c.ctx, topic) // The caller misses the value.
	for _, resource := range described {
		for _, config := range resource.Configs {
			if config.Key == key {
				return config.MaybeValue()
			}
		}
	}
	return ""
}

// send writes each value to partition 0 in a batch of its own. "KEY=VALUE" has a key, and "KEY=" is a tombstone.
func (w *world) send(client *kgo.Client, topic string, values ...string) error {
	time.Sleep(time.Microsecond) // A change of the metadata reaches the replicas after its response.
	ctx, cancel := context.WithTimeout(w.ctx, patience)
	defer cancel()
	for _, value := range values {
		record := kgo.StringRecord(value)
		if key, rest, keyed := strings.Cut(value, "="); keyed {
			if record.Key = []byte(key); rest == "" {
				record.Value = nil
			}
		}
		record.Topic = topic
		if err := client.ProduceSync(ctx, record).FirstErr(); err != nil {
			return err
		}
	}
	return nil
}

func (c *cluster) write(topic string, values ...string) {
	c.t.Helper()
	client := c.client()
	defer client.Close()
	c.must(c.send(client, topic, values...))
}

// begin opens a transaction with records in partition 0.
func (c *cluster) begin(id, topic string, values ...string) *kgo.Client {
	c.t.Helper()
	client := c.client(kgo.TransactionalID(id), kgo.TransactionTimeout(10*time.Minute))
	c.must(client.BeginTransaction())
	c.must(c.send(client, topic, values...))
	return client
}

// poll returns the records that a consumer gets until none has come for two seconds.
func (w *world) poll(consumer *kgo.Client) (records []*kgo.Record) {
	for {
		ctx, cancel := context.WithTimeout(w.ctx, 2*time.Second)
		records = append(records, consumer.PollFetches(ctx).Records()...)
		quiet := ctx.Err() != nil
		if cancel(); quiet {
			return records
		}
	}
}

// listed returns records as "OFFSET:VALUE ...".
func listed(records []*kgo.Record) string {
	var all []string
	for _, record := range records {
		all = append(all, fmt.Sprintf("%d:%s", record.Offset, record.Value))
	}
	return strings.Join(all, " ")
}

func (c *cluster) committed(topic string) []*kgo.Record {
	consumer := c.client(kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer consumer.Close()
	return c.poll(consumer)
}

// expect waits until the committed records of a topic are listed as want.
func (c *cluster) expect(topic, want string) {
	c.t.Helper()
	c.eventually(func() error { return same(listed(c.committed(topic)), want) })
}

func (c *cluster) trim(topic string, offset int64) {
	c.t.Helper()
	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, offset, -1)
	deleted, err := c.admin.DeleteRecords(c.ctx, offsets)
	c.must(err)
	c.must(deleted.Error())
}

func (c *cluster) delete(topic string) {
	c.t.Helper()
	c.must(topics.Delete(c.ctx, c.producer, topic))
}

func (c *cluster) commit(group, topic string, offset int64) {
	c.t.Helper()
	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, offset, -1)
	c.must(c.admin.CommitAllOffsets(c.ctx, group, offsets))
}

// offsetOf returns the offset of a group in partition 0 as "OFFSET@EPOCH", or "none".
func (c *cluster) offsetOf(group, topic string) string {
	offsets, _ := c.admin.FetchOffsets(c.ctx, group) // The caller misses the offset.
	if found, ok := offsets.Lookup(topic, 0); ok {
		return fmt.Sprint(found.At, "@", found.LeaderEpoch)
	}
	return "none"
}

func (c *cluster) expectOffset(group, topic, want string) {
	c.t.Helper()
	c.eventually(func() error { return same(c.offsetOf(group, topic), want) })
}

func (c *cluster) kill() { c.must(testcluster.Each(c.Nodes, (*testcluster.Node).Kill)) }

func (c *cluster) restart() {
	c.t.Helper()
	c.kill()
	c.must(c.Start())
}

// cutFrom separates two clusters. Clients still reach both.
func (c *cluster) cutFrom(other *cluster) (heal func()) {
	var heals []func()
	for _, here := range c.Nodes {
		for _, there := range other.Nodes {
			heals = append(heals, here.Host().CutLink(there.Host()))
		}
	}
	return func() {
		for _, heal := range heals {
			heal()
		}
	}
}

func (c *cluster) tryCreate(topic string) error {
	_, err := c.admin.CreateTopic(c.ctx, 1, -1, nil, topic)
	return err
}

// offered returns the words after "mirror" of the command with a flag that the refusal of a line offers.
func (c *cluster) offered(line, flag string) string {
	c.t.Helper()
	_, err := c.try(line)
	for _, rest := range strings.Split(fmt.Sprint(err), api.CommandStart)[1:] {
		if command, _, _ := strings.Cut(rest, "`"); strings.Contains(command, flag) {
			return command
		}
	}
	c.t.Fatalf("mirror %s: got %v, want a refusal that offers %s", line, err, flag)
	return ""
}
