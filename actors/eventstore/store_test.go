package eventstore

import (
	"context"
	"fmt"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/chronik-go/chronik/chroniktest"
)

func TestOpenRefusesWhatWouldLoseEvents(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		client := b.Client(t)
		for i, c := range []struct{ suffix, config, value, want string }{
			{"", "retention.ms", "60000", "retention.ms is 60000"},
			{"", "retention.bytes", "1000000", "retention.bytes is 1000000"},
			{"", "cleanup.policy", "compact", "cleanup.policy is compact"},
			{"-snapshots", "cleanup.policy", "compact,delete", "-snapshots: cleanup.policy is"},
			{"-index", "cleanup.policy", "compact", "has 1 partitions, and the store needs 2"},
			{"", "retention.ms", "-1", "not written by an event store"},
		} {
			name := fmt.Sprint("t", i)
			_, err := kadm.NewClient(client).CreateTopic(t.Context(), 1, 1, map[string]*string{c.config: &c.value}, name+c.suffix)
			check(t, err)
			check(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: name + c.suffix, Key: []byte("k")}).FirstErr())
			_, err = Open(t.Context(), client, Options{Topic: name, Partitions: 2})
			wantText(t, err, c.want)
		}
		for _, option := range []kgo.Opt{kgo.ConsumeTopics("t0"), kgo.TransactionalID("x"), kgo.ManualFlushing(), kgo.DisableIdempotentWrite()} {
			_, err := Open(t.Context(), b.Client(t, option), Options{})
			wantText(t, err, "pass a client without it")
		}
	})
}

func TestAddedPartitionsMoveNoActor(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		s := open(t, b, Options{Partitions: 2})
		for i := range 10 {
			recoverJournal(s, fmt.Sprint(i)).add("a").snapshot().add("b")
		}
		added, err := kadm.NewClient(b.Client(t)).CreatePartitions(t.Context(), 3, "actor-events", "actor-events-snapshots")
		check(t, err)
		check(t, added.Error())
		s = open(t, b, Options{Partitions: 5})
		for i := range 10 {
			wantHistory(t, s, fmt.Sprint(i), "a", "b")
		}
	})
}

func TestAnOutdatedIncarnationCannotWrite(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		s := open(t, b, Options{})
		for name, other := range map[string]*Store{"same process": s, "other process": open(t, b, Options{})} {
			old := recoverJournal(s, name).add("a")
			recoverJournal(other, name).add("b").snapshot().DeleteEvents(name, 1)
			wantPanic(t, ErrConflict, func() { old.add("fork") })
			wantPanic(t, ErrConflict, func() { old.snapshot() })
			wantHistory(t, open(t, b, Options{}), name, "a", "b")
		}
	})
}

func TestLateCopiesOfRecordsChangeNothing(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		s := open(t, b, Options{Partitions: 1})
		j := recoverJournal(s, "x").add("a", "b").snapshot()
		j.DeleteEvents("x", 1)
		j.DeleteSnapshots("x", 2)
		log := s.partitions[0].events
		records, _, err := log.fetch(0, scanBytes)
		check(t, err)
		j = recoverJournal(s, "x")
		for i := range 4 {
			for _, r := range records {
				_, err := log.append(string(r.Key), r.Value)
				check(t, err)
			}
			wantHistory(t, open(t, b, Options{}), "x", j.add(fmt.Sprint(i)).events...)
		}
	})
}

func liveSnapshots(t *testing.T, s *Store) int {
	records, _, err := s.partitions[0].snapshots.fetch(0, scanBytes)
	check(t, err)
	live := map[string]bool{}
	for _, r := range records {
		if live[string(r.Key)] = true; r.Value == nil {
			delete(live, string(r.Key))
		}
	}
	return len(live)
}

func TestDeletions(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		s, other := open(t, b, Options{Partitions: 1}), open(t, b, Options{})
		old := recoverJournal(s, "x").add("a").snapshot().add("b").snapshot().add("c")
		admin := s.GetState()
		admin.DeleteEvents("x", 1)
		admin.DeleteSnapshots("x", 1)
		old.add("d")
		wantHistory(t, other, "x", "a", "b", "c", "d")
		wantPanic(t, ErrGap, func() { admin.GetEvents("x", 1, 0, func(any) { t.Error("got an event") }) })
		before := liveSnapshots(t, s)
		admin.DeleteSnapshots("x", 2)
		if after := liveSnapshots(t, s); before != 1 || after != 0 {
			t.Errorf("%d snapshots lacked a tombstone before the deletion and %d after it, want 1 and 0", before, after)
		}
		wantHistory(t, other, "x", "a", "b", "c", "d")
		admin.DeleteEvents("x", math.MaxInt)
		recoverJournal(other, "x").add("1", "2", "3", "4")
		wantPanic(t, ErrConflict, func() { old.add("the right index of another history") })
		wantHistory(t, s, "x", "1", "2", "3", "4")
	})
}

func TestFailuresPanicWithTheirCause(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		s := open(t, b, Options{Partitions: 1})
		j := recoverJournal(s, "x").add("a", "b")
		wantPanic(t, ErrGap, func() { j.PersistEvent("x", 3, wrapperspb.String("d")) })
		wantText(t, try(func() { j.add(string(make([]byte, 2<<20))) }), "MESSAGE_TOO_LARGE")

		_, err := s.partitions[0].commit(record{key: "y", kind: kindEvent, previous: none, body: []byte("shop.Gone\x00")})
		check(t, err)
		wantText(t, try(func() { recoverJournal(s, "y") }), `"shop.Gone" is not linked`)

		var offsets kadm.Offsets
		offsets.AddOffset("actor-events", 0, 3, -1)
		_, err = kadm.NewClient(b.Client(t)).DeleteRecords(t.Context(), offsets)
		check(t, err)
		wantPanic(t, ErrGap, func() { recoverJournal(s, "x") })
	})
}

func TestWaitsEndAtTheTimeoutAndAtClose(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		s := open(t, b, Options{Timeout: 3 * time.Second})
		j := recoverJournal(s, "x").add("a")
		b.Kill()
		start := time.Now()
		wantPanic(t, context.DeadlineExceeded, func() { j.add("b") })
		go func() {
			synctest.Wait()
			s.Close()
		}()
		wantPanic(t, ErrClosed, func() { recoverJournal(s, "x") })
		if waited := time.Since(start); waited != 3*time.Second {
			t.Errorf("waited for %v, want one timeout", waited)
		}
	})
}

func TestAFullDiskIsNamedAndWritesResumeAfterIt(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		s := open(t, b, Options{})
		j := recoverJournal(s, "x").add("a")
		b.FillDisk()
		wantPanic(t, kerr.KafkaStorageError, func() { j.add("b") })
		b.FreeDisk()
		wantHistory(t, open(t, b, Options{}), "x", recoverJournal(s, "x").add("c").events...)
	})
}

func TestDeletingLeavesAnOutdatedIncarnationFenced(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		s := open(t, b, Options{Partitions: 1})
		outdated := recoverJournal(s, "a").add("old-1", "old-2")
		s.GetState().DeleteEvents("a", 1)
		recoverJournal(s, "a").add("new-1").snapshot().add("new-2")
		outdated.DeleteSnapshots("a", 0)
		outdated.DeleteEvents("a", 0)
		wantPanic(t, ErrConflict, func() { outdated.snapshot() })
		wantPanic(t, ErrConflict, func() { outdated.add("old-3") })
		wantHistory(t, s, "a", "new-1", "new-2")
	})
}

func TestARecreatedTopicIsNotTakenForAnEmptyOne(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		s := open(t, b, Options{Partitions: 1})
		_, err := kadm.NewClient(b.Client(t)).DeleteTopic(t.Context(), "actor-events")
		check(t, err)
		open(t, b, Options{Partitions: 1})
		_, err = s.partitions[0].events.end()
		wantText(t, err, "the history has a gap: the topic was deleted and created again")
	})
}
