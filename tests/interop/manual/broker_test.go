package manual

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/node"
)

var server string

func TestMain(m *testing.M) { os.Exit(node.Main(&server, m.Run)) }

// broker is the node that the pages call localhost:9092, with a shell whose commands use it.
type broker struct {
	*shell
	options node.Options
	process *node.Process
}

// startBroker starts a node with the default settings but for the given variables.
func startBroker(t *testing.T, address string, env ...string) *broker {
	t.Helper()
	b := &broker{shell: newShell(t), options: node.Options{
		Binary: server, Data: t.TempDir(), Address: address, HTTP: freeAddress(t), Env: env,
	}}
	b.env = append(b.env, "CHRONIK_SERVER="+address)
	t.Cleanup(func() {
		if b.process != nil {
			b.process.Kill()
			if t.Failed() {
				t.Logf("the node's log:\n%s", tail(b.process.Log()))
			}
		}
	})
	b.launch()
	return b
}

func (b *broker) launch() {
	b.t.Helper()
	var err error
	if b.process, err = node.Start(b.context(), b.options); err != nil {
		b.t.Fatal(err)
	}
}

// recipe reads a section with the address of this node, and with further pairs of old and new text.
func (b *broker) recipe(page, heading string, pairs ...string) recipe {
	b.t.Helper()
	pairs = append(pairs, "localhost:9092", b.options.Address)
	return readRecipe(b.t, page, heading, strings.NewReplacer(pairs...))
}

func (b *broker) context() context.Context {
	ctx, cancel := context.WithTimeout(b.t.Context(), deadline)
	b.t.Cleanup(cancel)
	return ctx
}

func (b *broker) client(options ...kgo.Opt) *kgo.Client {
	b.t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(b.options.Address),
		kgo.MetadataMinAge(100*time.Millisecond), kgo.RequestTimeoutOverhead(node.Deadline))...)
	if err != nil {
		b.t.Fatal(err)
	}
	b.t.Cleanup(client.Close)
	return client
}

// hasOpenTransaction reports whether the last stable offset of a partition is below its high watermark.
func (b *broker) hasOpenTransaction(admin *kadm.Client, topic string) (open bool) {
	// In this order, a transaction that ends between the requests does not count.
	ends, err := admin.ListEndOffsets(b.context(), topic)
	if err != nil || ends.Error() != nil {
		return false
	}
	stable, err := admin.ListCommittedOffsets(b.context(), topic)
	if err != nil || stable.Error() != nil {
		return false
	}
	stable.Each(func(partition kadm.ListedOffset) {
		end, _ := ends.Lookup(topic, partition.Partition)
		open = open || partition.Offset < end.Offset
	})
	return open
}

// reader counts the values that a read_committed consumer gets from a topic.
type reader struct {
	*broker
	consumer *kgo.Client
	counts   map[string]int
}

func (b *broker) newReader(topic string) *reader {
	consumer := b.client(kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	return &reader{broker: b, consumer: consumer, counts: map[string]int{}}
}

// awaitValues reads until each of the values has come.
func (r *reader) awaitValues(values []string) {
	r.t.Helper()
	r.await("committed records", func() bool {
		ctx, cancel := context.WithTimeout(r.t.Context(), 100*time.Millisecond)
		defer cancel()
		fetches := r.consumer.PollFetches(ctx)
		fetches.EachError(func(_ string, _ int32, err error) {
			if ctx.Err() == nil {
				r.t.Logf("the consumer reports: %v", err)
			}
		})
		fetches.EachRecord(func(record *kgo.Record) { r.counts[string(record.Value)]++ })
		for len(values) > 0 && r.counts[values[0]] > 0 {
			values = values[1:]
		}
		return len(values) == 0
	})
}

// expectExactlyOnce checks that the reader has got each of the values once, and nothing else.
func (r *reader) expectExactlyOnce(values []string) {
	r.t.Helper()
	for _, value := range values {
		if r.counts[value] != 1 {
			r.t.Fatalf("got %s %d times, want once", value, r.counts[value])
		}
	}
	if len(r.counts) != len(values) {
		r.t.Fatalf("got %d different records, want %d", len(r.counts), len(values))
	}
	r.t.Logf("each of %d records was read once", len(values))
}
