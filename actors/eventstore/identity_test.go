package eventstore

import (
	"bytes"
	"log/slog"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/chronik-go/chronik/chroniktest"
)

func TestWhichNamesAreGenerated(t *testing.T) {
	generated := []string{
		"$1/account", "bank/$a/account", "partition-activator/ann$3", "a/$~+", "activator/Remote$$4",
		"activator/Remote$ann/$5", "mail/group/member/worker-12/actor", "mail/group/member/worker-1/actor/child",
	}
	var registry actor.ProcessRegistryValue
	for bits := range 48 {
		registry.SequenceID = 1<<bits - 1
		generated = append(generated, registry.NextId(), "partition-activator/ann"+registry.NextId())
	}
	for _, name := range generated {
		if checkName(name) == nil {
			t.Errorf("%q is accepted", name)
		}
	}
	for _, name := range []string{
		"account-17", "bank/worker-1/actor", "us$", "a$/b", "$0", "a$b-c", "customer$alexandria", "activator/Remote$ann",
		"billing/group/member/partition-orders-0/child/actor",
	} {
		check(t, checkName(name))
	}
}

func TestAStoredHistoryContinuesUnlessItIsThatOfAGrainOrAWorker(t *testing.T) {
	stored := entry{next: 1, snapshotIndex: none}
	for name, want := range map[string]bool{
		"account$17": true, "$17": true, "$1/account": true,
		"partition-activator/ann$usd": false, "mail/group/member/worker-1/actor": false,
	} {
		if mayContinue(name, stored) != want || mayContinue(name, emptyEntry) {
			t.Errorf("%q: want %v with a stored history, and false without one", name, want)
		}
	}
}

func TestFixedNamesWithADollarPersist(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		var log bytes.Buffer
		s := open(t, b, Options{Partitions: 1, Logger: slog.New(slog.NewTextHandler(&log, nil))})
		strict := open(t, b, Options{StrictNames: true, Logger: slog.New(slog.DiscardHandler)})
		for name, isWord := range map[string]bool{
			"account$17": false, "price$usd": true, "ke$ha": false, "$AAPL": true, "bank$1/account$2": false,
			"activator/Remote$a$1": false,
		} {
			wantPanic(t, ErrGeneratedName, func() { recoverJournal(strict, name) })
			recoverJournal(s, name).add("a").snapshot()
			recoverJournal(s, name).add("b")
			if stored := recoverJournal(strict, name); isWord {
				stored.add("c")
			} else {
				wantPanic(t, ErrGeneratedName, func() { stored.add("c") })
				recoverJournal(s, name).add("c")
			}
			wantHistory(t, s, name, "a", "b", "c")
		}
		if strings.Count(log.String(), "level=") != 1 || !strings.Contains(log.String(), "SpawnPrefix") {
			t.Errorf("got the log %q, want one warning", &log)
		}
	})
}

func TestAGeneratedNameIsRefusedAndItsHistoryStaysReadable(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		var log bytes.Buffer
		s := open(t, b, Options{Logger: slog.New(slog.NewTextHandler(&log, nil))})
		const name = "activator/ann$3"
		wantPanic(t, ErrGeneratedName, func() { recoverJournal(s, name) })
		wantPanic(t, ErrGeneratedName, func() { s.GetState().PersistEvent(name, 0, wrapperspb.String("a")) })
		if text := log.String(); !strings.Contains(text, "level=ERROR") || !strings.Contains(text, "WithID") {
			t.Errorf("the log does not say what to do: %s", text)
		}

		// WithID writes the same records as release 0.3.0 did under this name.
		recoverJournal(s.WithID(name), "$1").add("a").snapshot().add("b")
		log.Reset()
		stored := recoverJournal(s, name)
		if !slices.Equal(stored.events, []string{"a", "b"}) || !strings.Contains(log.String(), "level=WARN") {
			t.Errorf("recovered %q, and logged %q", stored.events, &log)
		}
		wantPanic(t, ErrGeneratedName, func() { stored.add("c") })
		wantPanic(t, ErrGeneratedName, func() { stored.snapshot() })
		recoverJournal(s.WithID(name), "$2").add("c")
		wantHistory(t, s, name, "a", "b", "c")
		wantText(t, try(func() { s.WithID("").GetState() }), "the persistence id is empty")
	})
}

func TestNamesListsWhatIsNotErased(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		s := open(t, b, Options{Partitions: 3})
		for _, id := range []string{"$1", "erased", GrainID("a/b", "c"), GrainID("a", "b/c")} {
			recoverJournal(s.WithID(id), "pid").add("a")
		}
		recoverJournal(s, "only a snapshot").snapshot()
		recoverJournal(s, "only recovered")
		s.WithID("erased").GetState().DeleteEvents("pid", math.MaxInt)
		names, err := open(t, b, Options{}).Names()
		check(t, err)
		if want := []string{"$1", "grain:a%2Fb/c", "grain:a/b/c", "only a snapshot"}; !slices.Equal(names, want) {
			t.Errorf("got %q, want %q", names, want)
		}
		s.Close()
		_, err = s.Names()
		wantText(t, err, ErrClosed.Error())
	})
}
