package pages

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/chronik-go/chronik/internal/pemfile"
	"github.com/chronik-go/chronik/tests/harness/load"
	"github.com/chronik-go/chronik/tests/harness/node"
)

const loadPartitions = 6

// application produces to the topic load without a pause, and consumes it in a group.
type application struct {
	*operator
	options []kgo.Opt    // how it reaches the cluster now
	loads   []*load.Load // The last one runs.

	stopConsumer func()
	next         [loadPartitions]atomic.Int64 // the offset that the consumer has to get next
}

func newApplication(o *operator) *application {
	a := &application{operator: o}
	a.connect(kgo.SeedBrokers(o.machines["node-1"].kafka, o.machines["node-2"].kafka, o.machines["node-3"].kafka))
	o.t.Cleanup(func() { a.stopConsumer() })
	return a
}

func (a *application) must(err error) {
	a.t.Helper()
	if err != nil {
		a.t.Fatalf("%v\n%s", err, a.logs())
	}
}

// moveTo starts an instance that logs in to the secured listener, and then stops the anonymous one.
func (a *application) moveTo(passwordFile string) {
	password, err := os.ReadFile(passwordFile)
	roots, poolErr := pemfile.Pool(a.file("cluster/certs/ca.pem"))
	a.must(errors.Join(err, poolErr))
	a.stopConsumer()
	a.connect(kgo.SeedBrokers(a.machines["node-1"].secured, a.machines["node-2"].secured, a.machines["node-3"].secured),
		kgo.DialTLSConfig(&tls.Config{RootCAs: roots}),
		kgo.SASL(scram.Auth{User: "billing", Pass: strings.TrimSpace(string(password))}.AsSha512Mechanism()))
	a.stopProducer(a.loads[0])
}

func (a *application) connect(options ...kgo.Opt) {
	a.options = append(options, kgo.MetadataMinAge(100*time.Millisecond))
	producers, err := load.Start(load.Options{
		Topic: "load", Partitions: loadPartitions, Seeds: []string{"first", "second"}, First: uint32(2 * len(a.loads)),
		Impatient: func(string) []kgo.Opt { return slices.Clone(a.options) }, Rate: 200, Bytes: 200, Tick: 50 * time.Millisecond,
	})
	a.must(err)
	a.t.Cleanup(producers.Close)
	a.loads = append(a.loads, producers)

	consumer, err := kgo.NewClient(append(slices.Clone(a.options), kgo.ConsumerGroup("load"), kgo.ConsumeTopics("load"),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.SessionTimeout(node.Deadline))...)
	a.must(err)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		a.consume(ctx, consumer)
	}()
	a.stopConsumer = sync.OnceFunc(func() {
		cancel()
		<-done
		ctx, cancel := context.WithTimeout(context.Background(), node.Deadline)
		defer cancel()
		if !a.t.Failed() {
			if err := consumer.CommitUncommittedOffsets(ctx); err != nil {
				a.t.Errorf("commit: %v", err)
			}
		}
		consumer.Close()
	})
	a.must(a.awaitProgress())
}

// consume fails the test for a record that is skipped or read twice, and for any error that the client reports.
func (a *application) consume(ctx context.Context, consumer *kgo.Client) {
	for ctx.Err() == nil {
		fetches := consumer.PollFetches(ctx)
		if err := fetches.Err(); err != nil && ctx.Err() == nil {
			a.t.Errorf("the consumer has got %v", err)
		}
		for r := range fetches.RecordsAll() {
			if want := a.next[r.Partition].Swap(r.Offset + 1); r.Offset != want {
				a.t.Errorf("partition %d: the consumer has got offset %d, want %d", r.Partition, r.Offset, want)
			}
		}
	}
}

// awaitProgress waits until each partition has acknowledged a new record, and the consumer has read one of each.
func (a *application) awaitProgress() error {
	producers := a.loads[len(a.loads)-1]
	begun := producers.Now()
	var before [loadPartitions]int64
	for p := range before {
		before[p] = a.next[p].Load()
	}
	return await(func() error {
		for p := range before {
			if a.next[p].Load() == before[p] {
				return fmt.Errorf("the consumer gets nothing from partition %d", p)
			}
		}
		return producers.Served(producers.Partitions(), begun)
	})
}

func (a *application) stopProducer(producers *load.Load) {
	ctx, cancel := context.WithTimeout(a.t.Context(), node.Deadline)
	defer cancel()
	a.must(producers.Stop(ctx))
	producers.Close()
}

// stopAndVerify checks that the log has each acknowledged record once and in order, and that the consumer has
// read exactly those.
func (a *application) stopAndVerify() {
	a.stopProducer(a.loads[1])
	acknowledged := a.loads[0].Acked() + a.loads[1].Acked()
	a.must(await(func() error {
		consumed := 0
		for p := range a.next {
			consumed += int(a.next[p].Load())
		}
		if consumed != acknowledged {
			return fmt.Errorf("the consumer has read %d of %d records", consumed, acknowledged)
		}
		return nil
	}))
	a.stopConsumer()
	ctx, cancel := context.WithTimeout(a.t.Context(), node.Deadline)
	defer cancel()
	a.must(load.Verify(ctx, "", a.loads...))
	a.t.Logf("%d records are acknowledged, stored and consumed", acknowledged)
}

// await repeats a check until it passes, and returns its last error if it never does.
func await(check func() error) error {
	for begun := time.Now(); ; time.Sleep(100 * time.Millisecond) {
		if err := check(); err == nil || time.Since(begun) > node.Deadline {
			return err
		}
	}
}
