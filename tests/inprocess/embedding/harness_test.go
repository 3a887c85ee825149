//test:race

package embedding

import (
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/vfs"
)

// program is one process of an application, with its node or its remote cluster.
type program struct {
	t       *testing.T
	system  *actor.ActorSystem
	kafka   *actor.PID
	network *memnet.Network
	log     *testcluster.Log
}

// newProgram returns a program whose field kafka the caller sets.
func newProgram(t *testing.T, network *memnet.Network) *program {
	p := &program{t: t, network: network, log: new(testcluster.Log)}
	p.system = actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.NewTextHandler(p.log, &slog.HandlerOptions{Level: slog.LevelWarn}))
	}))
	t.Cleanup(func() {
		p.system.Root.Stop(p.kafka)
		time.Sleep(20 * time.Second) // synctest fails the test if a goroutine is left after this
		if log := p.log.String(); t.Failed() {
			t.Log(log[:min(len(log), 6000)])
		}
	})
	return p
}

func nodeSettings(id, nodes int) config.Config {
	c := testcluster.Settings(int32(id), nodes)
	c.Groups.OffsetsPartitions, c.Transactions.StatePartitions = 3, 3
	return c
}

// startCluster returns one program for each node, when all nodes are ready.
func startCluster(t *testing.T, nodes int, options ...broker.Option) (programs []*program) {
	network := memnet.New()
	for id := 1; id <= nodes; id++ {
		programs = append(programs, spawnNode(t, network, id, nodes, vfs.NewMem(), options...))
	}
	for _, p := range programs {
		must(t, ask[broker.Ready](p, p.kafka, broker.Await{}).Err)
	}
	return programs
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func ask[R any](p *program, to *actor.PID, message any) R {
	p.t.Helper()
	reply, err := p.system.Root.RequestFuture(to, message, 10*time.Minute).Result()
	must(p.t, err)
	return reply.(R)
}

// eventually waits for a condition, for at most five virtual minutes.
func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(5 * time.Minute); !holds(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting until %s", what)
		}
	}
}

func (p *program) client(options ...kgo.Opt) *kgo.Client {
	client, err := broker.Client(p.system, p.kafka, options...)
	must(p.t, err)
	p.t.Cleanup(client.Close)
	return client
}

func (p *program) admin() *kadm.Client { return kadm.NewClient(p.client()) }

// createTopic takes configs as NAME=VALUE.
func (p *program) createTopic(name string, partitions int32, configs ...string) {
	settings := map[string]*string{}
	for _, one := range configs {
		key, value, _ := strings.Cut(one, "=")
		settings[key] = &value
	}
	_, err := p.admin().CreateTopic(p.t.Context(), partitions, -1, settings, name)
	must(p.t, err)
}

// sendAll sends records without waiting in between, and returns their replies.
func (p *program) sendAll(records ...broker.Send) (replies []broker.Sent) {
	var futures []*actor.Future
	for _, record := range records {
		futures = append(futures, p.system.Root.RequestFuture(p.kafka, record, 10*time.Minute))
	}
	for _, future := range futures {
		reply, err := future.Result()
		must(p.t, err)
		replies = append(replies, reply.(broker.Sent))
	}
	return replies
}

// sendNumbers writes the numbers from from up to to as values, with 50 different keys.
func (p *program) sendNumbers(topic string, from, to int) {
	p.t.Helper()
	var records []broker.Send
	for n := from; n < to; n++ {
		records = append(records, broker.Send{Topic: topic, Key: fmt.Append(nil, n%50), Value: fmt.Append(nil, n)})
	}
	for _, sent := range p.sendAll(records...) {
		must(p.t, sent.Err)
	}
}

// group spawns a member whose children call handle for each batch.
func (p *program) group(o broker.GroupOptions, handle func(actor.Context, broker.Batch)) *actor.PID {
	o.Child = func(broker.Partition) *actor.Props {
		return actor.PropsFromFunc(func(c actor.Context) {
			if batch, is := c.Message().(broker.Batch); is {
				handle(c, batch)
			}
		})
	}
	return p.system.Root.Spawn(broker.Group(p.kafka, o))
}

// collector keeps the records that children have finished.
type collector struct {
	sync.Mutex
	records []broker.Record
}

func (l *collector) handle(c actor.Context, batch broker.Batch) {
	l.Lock()
	defer l.Unlock()
	l.records = append(l.records, batch.Records...)
	c.Respond(batch.Done())
}

func (l *collector) all() []broker.Record {
	l.Lock()
	defer l.Unlock()
	return l.records
}

// expectNumbers checks that the numbers from from up to to arrive once each, and in order for each key.
func (l *collector) expectNumbers(t *testing.T, from, to int) {
	t.Helper()
	eventually(t, "all records have arrived", func() bool { return len(l.all()) >= to-from })
	time.Sleep(time.Second)
	last := map[string]int{}
	for _, record := range l.all() {
		n, _ := strconv.Atoi(string(record.Value))
		if before, seen := last[string(record.Key)]; n < from || n >= to || seen && n <= before {
			t.Fatalf("key %s has %d after %d, want ascending numbers from %d up to %d", record.Key, n, before, from, to)
		}
		last[string(record.Key)] = n
	}
}
