package stage

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/alecthomas/kong"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/cmd/commands/groups"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/backoff"
)

// StuckGroups runs the clients of GroupCases.
type StuckGroups struct {
	ctx     context.Context
	cluster *testcluster.Cluster
	tool    *kgo.Client // has the client id of the command line
	work    sync.WaitGroup
}

// groupRun starts the clients of one case.
type groupRun struct {
	*StuckGroups
	name   string
	leader int32 // the node with the only replica of its topic
	admin  *kadm.Client
}

// StartStuckGroups starts GroupCases in a cluster of three with logins. Their clients run until ctx ends.
func StartStuckGroups(ctx context.Context, cluster *testcluster.Cluster) (*StuckGroups, error) {
	s := &StuckGroups{ctx: ctx, cluster: cluster}
	var err error
	if s.tool, err = (groupRun{StuckGroups: s}).client(kgo.ClientID("chronik")); err != nil {
		return nil, err
	}
	admin := kadm.NewClient(s.tool)
	bob := kadm.UpsertSCRAM{User: "bob", Mechanism: kadm.ScramSha256, Iterations: 4096, Password: Password}
	if _, err := admin.AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{bob}); err != nil {
		return nil, err
	}
	for i, c := range GroupCases {
		g := groupRun{s, c.Group, int32(1 + i%2), admin}
		if c.Group == Leaderless {
			g.leader = 3
		}
		if err := g.createTopic(); err != nil {
			return nil, fmt.Errorf("topic %s: %w", c.Group, err)
		}
		if err := c.start(g); err != nil {
			return nil, fmt.Errorf("group %s: %w", c.Group, err)
		}
	}
	return s, nil
}

// Wait returns when all clients have ended.
func (s *StuckGroups) Wait() { s.work.Wait() }

// Group parses and runs chronik-server group with the given arguments. It returns the standard output, or the
// error.
func (s *StuckGroups) Group(arguments ...string) string {
	var program struct {
		Group groups.Command `cmd:""`
	}
	parsed, err := kong.Must(&program).Parse(append([]string{"group"}, arguments...))
	if err != nil {
		return err.Error()
	}
	var out strings.Builder
	world := session.World{
		Context: s.ctx, Stdout: terminal{&out}, Stderr: io.Discard, Environ: []string{"NO_COLOR=1"},
		Connect: func(...kgo.Opt) (*kgo.Client, error) { return s.tool, nil },
	}
	err = session.Run(world, program.Group.Where(), func(s *session.Session) error { return parsed.Run(s) })
	if err != nil {
		return err.Error()
	}
	return out.String()
}

// terminal gets the text for people, which is what the console has to agree with.
type terminal struct{ io.Writer }

// Columns implements show.Terminal.
func (terminal) Columns() int { return 0 }

// createTopic puts the topic on one node, so that many groups have their coordinator elsewhere.
func (g groupRun) createTopic() error {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = []kmsg.CreateTopicsRequestTopic{{
		Topic: g.name, NumPartitions: -1, ReplicationFactor: -1,
		ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{g.leader}}},
	}}
	response, err := request.RequestWith(g.ctx, g.tool)
	if err != nil {
		return err
	}
	if err := kerr.ErrorForCode(response.Topics[0].ErrorCode); err != nil {
		return err
	}
	return g.write(g.tool, 20)
}

func (g groupRun) write(client *kgo.Client, count int) error {
	// A client that asks for its producer id while producing waits for a mutex, which stops virtual time.
	if _, _, err := client.ProducerID(g.ctx); err != nil {
		return err
	}
	records := make([]*kgo.Record, count)
	for i := range records {
		records[i] = &kgo.Record{Topic: g.name, Value: make([]byte, 500)}
		rand.Read(records[i].Value)
	}
	return client.ProduceSync(g.ctx, records...).FirstErr()
}

// feed writes a record each second, unless it is passed an error, which it returns.
func (g groupRun) feed(err error) error {
	if err != nil {
		return err
	}
	return g.repeat(time.Second, func() { _ = g.write(g.tool, 1) }) // Writes may fail, because tests kill nodes.
}

// repeat calls step in the background, with a pause between calls. It returns nil.
func (g groupRun) repeat(pause time.Duration, step func()) error {
	g.work.Go(func() {
		for step(); backoff.Sleep(g.ctx, pause) == nil; {
			step()
		}
	})
	return nil
}

func (g groupRun) commit(offset int64) error {
	var offsets kadm.Offsets
	offsets.AddOffset(g.name, 0, offset, -1)
	return g.admin.CommitAllOffsets(g.ctx, g.name, offsets)
}

// bobLogin is the option that makes a client log in as bob in place of Admin.
type bobLogin struct{ kgo.Opt }

var asBob = bobLogin{kgo.SASL(plain.Auth{User: "bob", Pass: Password}.AsMechanism())}

// connect returns a client that the caller closes.
func (g groupRun) connect(more ...kgo.Opt) (*kgo.Client, error) {
	options := []kgo.Opt{kgo.ClientID(g.name + "-app"), kgo.DisableClientMetrics(), kgo.ProducerLinger(0)}
	if !slices.ContainsFunc(more, func(option kgo.Opt) bool { _, is := option.(bobLogin); return is }) {
		options = append(options, Options{Logins: true}.ClientOptions()...)
	}
	return g.cluster.NewClient(append(options, more...)...)
}

// client returns a client that is closed at the end.
func (g groupRun) client(more ...kgo.Opt) (*kgo.Client, error) {
	client, err := g.connect(more...)
	if err == nil {
		g.work.Go(func() {
			<-g.ctx.Done()
			client.Close()
		})
	}
	return client, err
}

// consume polls with a new client until the end.
func (g groupRun) consume(options []kgo.Opt) error {
	client, err := g.client(options...)
	if err != nil {
		return err
	}
	return g.repeat(200*time.Millisecond, func() {
		ctx, cancel := context.WithTimeout(g.ctx, time.Second) // Only the next poll marks records as consumed.
		defer cancel()
		client.PollFetches(ctx)
	})
}

func (g groupRun) classic(more ...kgo.Opt) []kgo.Opt {
	return append([]kgo.Opt{kgo.ConsumerGroup(g.name), kgo.ConsumeTopics(g.name)}, more...)
}

func (g groupRun) kip848(more ...kgo.Opt) []kgo.Opt {
	return g.classic(append(more, kgo.ServerSideBalancer())...)
}

func (g groupRun) share() []kgo.Opt {
	return []kgo.Opt{kgo.ShareGroup(g.name), kgo.ConsumeTopics(g.name)}
}
