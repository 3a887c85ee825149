//test:race

package eventstore

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/persistence"
	"github.com/twmb/franz-go/pkg/kgo"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/chronik-go/chronik/chroniktest"
)

// withBroker runs a test in virtual time, which also fails it if a goroutine outlives Close.
func withBroker(t *testing.T, test func(*testing.T, *chroniktest.Broker), options ...chroniktest.Option) {
	synctest.Test(t, func(t *testing.T) { test(t, chroniktest.Start(t, options...)) })
}

// open returns a store that shares nothing with the others, like that of another process.
func open(t testing.TB, b *chroniktest.Broker, options Options, clientOptions ...kgo.Opt) *Store {
	t.Helper()
	s, err := Open(t.Context(), b.Client(t, clientOptions...), options)
	check(t, err)
	t.Cleanup(s.Close)
	return s
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// journal calls a provider as the Mixin does. Its state is the list of its events.
type journal struct {
	persistence.ProviderState
	name   string
	events []string
}

func recoverJournal(s persistence.Provider, name string) *journal {
	j := &journal{ProviderState: s.GetState(), name: name}
	j.Restart()
	snapshot, index, ok := j.GetSnapshot(name)
	if ok {
		j.events = strings.Fields(snapshot.(*wrapperspb.StringValue).Value)
	}
	j.GetEvents(name, index, 0, func(e any) { j.events = append(j.events, e.(*wrapperspb.StringValue).Value) })
	return j
}

func (j *journal) add(events ...string) *journal {
	for _, event := range events {
		j.PersistEvent(j.name, len(j.events), wrapperspb.String(event))
		j.events = append(j.events, event)
	}
	return j
}

func (j *journal) snapshot() *journal {
	j.PersistSnapshot(j.name, len(j.events), wrapperspb.String(strings.Join(j.events, " ")))
	return j
}

func wantHistory(t *testing.T, s *Store, name string, want ...string) {
	t.Helper()
	if got := recoverJournal(s, name).events; !slices.Equal(got, want) {
		t.Fatalf("%s recovered %.20q, want %.20q", name, got, want)
	}
}

func try(call func()) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = cause.(error)
		}
	}()
	call()
	return nil
}

func wantPanic(t *testing.T, want error, call func()) {
	t.Helper()
	if err := try(call); !errors.Is(err, want) {
		t.Fatalf("got the panic %v, want %v", err, want)
	}
}

func wantText(t *testing.T, err error, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(err), want) {
		t.Fatalf("got the error %v, want %q in it", err, want)
	}
}

// traffic is a franz-go hook that counts.
type traffic struct{ read, written, batches, records atomic.Int64 }

func (c *traffic) OnBrokerRead(_ kgo.BrokerMetadata, _ int16, bytes int, _, _ time.Duration, _ error) {
	c.read.Add(int64(bytes))
}

func (c *traffic) OnProduceBatchWritten(_ kgo.BrokerMetadata, topic string, _ int32, m kgo.ProduceBatchMetrics) {
	if topic == "actor-events" {
		c.written.Add(int64(m.CompressedBytes))
		c.batches.Add(1)
		c.records.Add(int64(m.NumRecords))
	}
}
