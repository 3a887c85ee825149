package imports

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/logreader"
	"github.com/chronik-go/chronik/protocol/batch"
)

const month = 30 * 24 * time.Hour

// side is one cluster of a test. Its methods end the test at an error.
type side struct {
	*cluster
	t      *testing.T
	ctx    context.Context
	broker *chroniktest.Broker
}

// move is a source and a new cluster.
type move struct {
	*testing.T
	from, to side
}

func testMove(t *testing.T, test func(m move), changes ...func(*config.Config)) {
	synctest.Test(t, func(t *testing.T) {
		start := func() side {
			b := chroniktest.Start(t, chroniktest.Configure(func(c *config.Config) {
				c.Access.ACLs, c.Access.SuperUsers = true, "User:ANONYMOUS"
				c.Log.RetentionCheckInterval, c.Log.CompactionCheckInterval = time.Second, time.Second
				for _, change := range changes {
					change(c)
				}
			}))
			return side{clusterOf(t, b), t, bounded(t), b}
		}
		test(move{t, start(), start()})
	})
}

// imports runs the command and returns what it prints. It has to fail if and only if failure has texts, all
// of which have to be in its error.
func (m move) imports(c Command, failure ...string) string {
	m.Helper()
	var out strings.Builder
	c.AtOnce, c.Yes, c.Connect = 2, true, m.from.connect
	world := session.World{Context: m.to.ctx, Stdout: &out, Stderr: &out, Connect: m.to.connect}
	err := c.Run(session.New(world, &c.Flags))
	if (err != nil) != (len(failure) > 0) {
		m.Fatalf("got the error %v, want %q\n%s", err, failure, &out)
	}
	m.contains(fmt.Sprint(err), failure...)
	awaitConfigs()
	return out.String()
}

// begin plans an import and holds its topics. A test that does not go on with it has killed the import.
func (m move) begin(c Command) *run {
	m.Helper()
	c.AtOnce = 2
	open := func(s side) *session.Session {
		return session.New(session.World{Context: s.ctx, Connect: s.connect}, &c.Flags)
	}
	r, err := c.begin(open(m.to), open(m.from))
	m.to.must(err)
	m.to.must(r.plan(m.to.ctx))
	m.to.must(r.prepare(m.to.ctx))
	awaitConfigs()
	return r
}

func (m move) contains(text string, wanted ...string) {
	m.Helper()
	for _, want := range wanted {
		if !strings.Contains(text, want) {
			m.Errorf("got %s, want %q in it", text, want)
		}
	}
}

func (m move) equal(got any, want string) {
	m.Helper()
	if fmt.Sprint(got) != want {
		m.Errorf("got %v, want %s", got, want)
	}
}

func (s side) connect(...kgo.Opt) (*kgo.Client, error) { return s.broker.Client(s.t), nil }

func (s side) must(errs ...error) {
	s.t.Helper()
	for _, err := range errs {
		if err != nil {
			s.t.Fatal(err)
		}
	}
}

// changesOf parses "key=value" to set a config, and "key" to delete it.
func changesOf(configs []string) (changes []kadm.AlterConfig) {
	for _, one := range configs {
		if key, value, set := strings.Cut(one, "="); set {
			changes = append(changes, kadm.AlterConfig{Name: key, Value: &value})
		} else {
			changes = append(changes, kadm.AlterConfig{Name: key, Op: kadm.DeleteConfig})
		}
	}
	return changes
}

func (s side) create(topic string, configs ...string) {
	s.t.Helper()
	_, err := s.admin.CreateTopic(s.ctx, 1, 1, nil, topic)
	s.must(err)
	s.set(topic, configs...)
}

func (s side) remove(topic string) {
	s.t.Helper()
	_, err := s.admin.DeleteTopic(s.ctx, topic)
	s.must(err)
	s.leaders = logreader.NewLeaders(s.client)
}

func (s side) set(topic string, configs ...string) {
	s.t.Helper()
	s.must(s.alter(s.ctx, topic, changesOf(configs)))
}

func (s side) setDefaults(configs ...string) {
	s.t.Helper()
	answers, err := s.admin.AlterBrokerConfigs(s.ctx, changesOf(configs))
	s.must(err)
	s.must(answers[0].Err)
}

func (s side) own(topic string) map[string]string {
	return s.configs(s.ctx, []string{topic})[topic].Own
}

// awaitConfigs lets a change of configs reach the replicas, which it does after its response, as in Kafka.
func awaitConfigs() { time.Sleep(time.Microsecond) }

// put writes records of an age to partition 0: "key=value", or "key" for a tombstone.
func (s side) put(topic string, age time.Duration, records ...string) {
	s.t.Helper()
	awaitConfigs()
	client := s.broker.Client(s.t, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	defer client.Close()
	for _, one := range records {
		key, value, set := strings.Cut(one, "=")
		record := &kgo.Record{Topic: topic, Key: []byte(key), Timestamp: time.Now().Add(-age)}
		if set {
			record.Value = []byte(value)
		}
		s.must(client.ProduceSync(s.ctx, record).FirstErr())
	}
}

func (s side) cut(topic string, before int64) {
	s.t.Helper()
	offsets := kadm.Offsets{}
	offsets.AddOffset(topic, 0, before, -1)
	answers, err := s.admin.DeleteRecords(s.ctx, offsets)
	s.must(err, answers.Error())
}

// records returns the records of partition 0 as "offset:key=value".
func (s side) records(topic string) string {
	s.t.Helper()
	logs, err := s.describeTopics(s.ctx, []string{topic})
	s.must(err, logs[topic].check(1))
	var all []string
	has := logs[topic].spans[0]
	for b, err := range s.logReader(s.ctx, topicPartition{topic, 0}, has.start, has.end).All {
		s.must(err)
		s.must(b.Records(func(r batch.Record) bool {
			all = append(all, fmt.Sprintf("%d:%s=%s", r.Offset, r.Key, r.Value))
			return true
		}))
	}
	return strings.Join(all, " ")
}
