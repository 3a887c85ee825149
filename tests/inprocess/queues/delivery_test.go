package queues

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/protocol/job"
)

func within(t *testing.T, what string, got, least, most time.Duration) {
	t.Helper()
	if got < least || got > most {
		t.Fatalf("%s took %v, want %v to %v", what, got, least, most)
	}
}

func TestAReleasedJobWaitsLongerEachTimeWhileOthersGoOn(t *testing.T) {
	inScene(t, "--backoff 2s", func(s *scene) {
		s.run("topic set jobs queue.backoff.max.ms=9s")
		s.add("failing")
		w := s.worker("workers", "a")
		w.gets("failing")
		for _, wait := range []time.Duration{2 * time.Second, 4 * time.Second, 8 * time.Second, 9 * time.Second} {
			released := time.Now()
			w.ack(kgo.AckRelease, "failing")
			s.add("other")
			w.gets("other")
			w.ack(kgo.AckAccept, "other")
			w.gets("failing")
			within(s.t, "the backoff", time.Since(released), wait, min(wait*5/4, 9*time.Second)+20*time.Millisecond)
		}
		w.ack(kgo.AckRelease, "failing")
		s.counts(0, 0, 0, 1)
	})
}

func TestAnExpiredJobWaitsTooAndItsWorkerCannotFinishIt(t *testing.T) {
	inScene(t, "--backoff 20s", func(s *scene) {
		s.add("slow")
		w, began := s.worker("workers", "a"), time.Now()
		w.gets("slow")
		time.Sleep(31 * time.Second)
		if code := w.tryAck(kgo.AckAccept, "slow", ""); code != kerr.InvalidRecordState.Code {
			s.t.Fatalf("a late acknowledgement got the code %d", code)
		}
		s.counts(0, 0, 1, 0)
		w.gets("slow")
		within(s.t, "lock and backoff", time.Since(began), 50*time.Second, 56*time.Second)
	})
}

func TestScheduledJobsComeOnTimeAndTakeNoLocks(t *testing.T) {
	inScene(t, "", func(s *scene) {
		var far []*kgo.Record
		for range 5000 {
			far = append(far, newJob("far", time.Hour))
		}
		s.produce(far...)
		inMillis, began := newJob("millis", time.Hour), time.Now()
		inMillis.Headers[0].Value = strconv.AppendInt(nil, began.Add(20*time.Second).UnixMilli(), 10)
		s.produce(inMillis, newJob("soon", 10*time.Second), newJob("past", -time.Hour), newJob("plain", 0))
		s.counts(2, 0, 5002, 0)
		w := s.worker("workers", "a")
		w.gets("past", "plain")
		w.ack(kgo.AckAccept, "past", "plain")
		for i, name := range []string{"soon", "millis"} {
			w.gets(name)
			due := time.Duration(i+1) * 10 * time.Second
			within(s.t, name, time.Since(began), due-time.Millisecond, due+5*time.Millisecond)
		}
	})
}

func TestJobsThatWereStagedFromOneBatchAllArrive(t *testing.T) {
	inScene(t, "", func(s *scene) {
		const afterIdleCheck = 66 * time.Second // The batch is then no longer in memory.
		s.produce(newJob("a", afterIdleCheck), newJob("far", time.Hour), newJob("b", afterIdleCheck))
		s.worker("workers", "w").gets("a", "b")
	})
}

func TestAJobThatAClientTakesForAGapComesAgain(t *testing.T) {
	inScene(t, "", func(s *scene) {
		s.add("missed")
		w := s.worker("workers", "w")
		w.gets("missed")
		w.ack(0, "missed")
		w.gets("missed")
	})
}

func TestBadDueTimesAreRefusedByQueuesOnly(t *testing.T) {
	inScene(t, "", func(s *scene) {
		now := time.Now()
		for _, value := range []string{
			"", "tomorrow", "30000", "2030-01-31", "2030-01-31T09:00:00", strconv.FormatInt(now.Unix()+60, 10),
			strconv.FormatInt(now.UnixMicro(), 10), now.Add(8 * 24 * time.Hour).Format(time.RFC3339),
		} {
			headers := []kgo.RecordHeader{{Key: job.DeliverAt, Value: []byte(value)}}
			err := s.client.ProduceSync(s.t.Context(), &kgo.Record{Topic: "jobs", Headers: headers}).FirstErr()
			if !errors.Is(err, kerr.InvalidRecord) {
				s.t.Errorf("%q: got %v, want INVALID_RECORD", value, err)
			}
			s.produce(&kgo.Record{Topic: "plain", Headers: headers})
		}
		astray := &kgo.Record{Topic: "jobs", Headers: []kgo.RecordHeader{{Key: job.DeliverTo, Value: []byte("nobody")}}}
		if err := s.client.ProduceSync(s.t.Context(), astray).FirstErr(); !errors.Is(err, kerr.InvalidRecord) {
			s.t.Errorf("a job for no group: got %v, want INVALID_RECORD", err)
		}
		s.counts(0, 0, 0, 0)
	})
}

func TestOneJobOfAKeyRunsAtATimeInTheOrderOfDueAndAppendTimes(t *testing.T) {
	inScene(t, "--ordered", func(s *scene) {
		s.produce(newJob("a-late", 10*time.Second))
		s.add("a-1", "a-2", "b-1", "free", "free2")
		time.Sleep(11 * time.Second)
		s.add("a-3")
		w := s.worker("workers", "w")
		w.gets("a-1", "b-1", "free", "free2")
		w.ack(kgo.AckAccept, "b-1", "free", "free2")
		s.counts(0, 1, 3, 0)
		w.ack(kgo.AckRelease, "a-1")
		w.gets("a-1")
		w.ack(kgo.AckAccept, "a-1")
		w.gets("a-2")
		w.gets()
		w.ack(kgo.AckReject, "a-2")
		w.gets("a-late")
		w.ack(kgo.AckAccept, "a-late")
		w.gets("a-3")
	})
}

func TestANewLeaderFindsTheSameOrderSchedulesAndBackoffs(t *testing.T) {
	inScene(t, "--ordered --backoff 40s", func(s *scene) {
		began := time.Now()
		s.produce(newJob("a-due", 5*time.Second), newJob("c-far", 2*time.Minute))
		s.add("a-1", "b-1", "b-2", "done")
		w := s.worker("workers", "w")
		w.gets("a-1", "b-1", "done")
		w.ack(kgo.AckAccept, "done")
		w.ack(kgo.AckRelease, "b-1")
		time.Sleep(6 * time.Second)
		s.PowerOff()
		s.Restart()
		s.counts(1, 0, 4, 0)
		w = s.worker("workers", "next")
		for _, one := range []struct {
			name  string
			least time.Duration
		}{{"a-1", 0}, {"a-due", 0}, {"b-1", 40 * time.Second}, {"b-2", 0}, {"c-far", 2 * time.Minute}} {
			w.gets(one.name)
			within(s.t, one.name, time.Since(began), one.least, 3*time.Minute)
			w.ack(kgo.AckAccept, one.name)
		}
		s.counts(0, 0, 0, 0)
	}, chroniktest.Nodes(3))
}

func TestALongBacklogOfOneKeyHoldsUpNoOther(t *testing.T) {
	inScene(t, "--ordered", func(s *scene) {
		s.add("hot-first")
		for range 15 {
			s.add(strings.Fields(strings.Repeat("hot-x ", 10_000))...)
		}
		s.add("cold-1")
		w := s.worker("workers", "w")
		w.gets("hot-first")
		w.gets("cold-1")
		s.counts(0, 2, 150_000, 0)
	})
}

func TestAResponseHasOnlyTheBytesOfItsJobs(t *testing.T) {
	inScene(t, "--ordered", func(s *scene) {
		var names []string
		for i := range 900 {
			names = append(names, fmt.Sprintf("%d-%0200d", i/300, i))
		}
		s.add(names...)
		w := s.worker("workers", "w")
		for i := range 3 {
			heads := []string{names[i], names[300+i], names[600+i]}
			if w.gets(heads...); w.bytes > 2*3*len(names[0]) {
				s.t.Fatalf("got %d bytes for three jobs of %d", w.bytes, len(names[0]))
			}
			w.ack(kgo.AckAccept, heads...)
		}
	})
}

func TestWorkersShareTheReadyJobsWhateverTheyAskFor(t *testing.T) {
	inScene(t, "", func(s *scene) {
		var workers []*worker
		for i := range 10 {
			workers = append(workers, s.worker("workers", strconv.Itoa(i)))
			workers[i].gets()
		}
		s.add(strings.Fields(strings.Repeat("job ", 100))...)
		for i, w := range workers {
			if got := len(w.fetch(time.Second)); got == 0 || got > 10 {
				s.t.Fatalf("worker %d got %d of 100 jobs", i, got)
			}
		}
	})
}

func TestOnlyAFastWorkerGetsLargerResponses(t *testing.T) {
	inScene(t, "", func(s *scene) {
		s.add(strings.Fields(strings.Repeat("job ", 3000))...)
		for pause, want := range map[time.Duration]int{5 * time.Second: 8, time.Second: 64} {
			w, got := s.worker("workers", pause.String()), 0
			for range 5 {
				time.Sleep(pause)
				got = len(w.fetch(time.Second))
			}
			if got != want {
				s.t.Errorf("a worker that takes %v for a response gets %d jobs, want %d", pause, got, want)
			}
		}
	})
}

func TestTheLastDeliveryOfAJobComesAlone(t *testing.T) {
	inScene(t, "--backoff 0s", func(s *scene) {
		s.add("poison", "innocent")
		w := s.worker("workers", "w")
		for range 4 {
			w.gets("poison", "innocent")
			w.ack(kgo.AckRelease, "poison", "innocent")
		}
		w.gets("poison")
		w.gets("innocent")
	})
}

func TestJobsOfOpenAndAbortedTransactionsAreNotDelivered(t *testing.T) {
	inScene(t, "", func(s *scene) {
		producer, w := s.Client(s.t, kgo.TransactionalID("t")), s.worker("workers", "w")
		for _, commit := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
			s.must(producer.BeginTransaction(), producer.ProduceSync(s.t.Context(), newJob(fmt.Sprint(commit), 0)).FirstErr())
			w.gets()
			s.must(producer.EndTransaction(s.t.Context(), commit))
		}
		w.gets("true")
		w.ack(kgo.AckAccept, "true")
		s.counts(0, 0, 0, 0)
	})
}

func TestAGroupThatTheQueueDoesNotNameKeepsKafkasBehaviour(t *testing.T) {
	inScene(t, "--ordered", func(s *scene) {
		s.run("queue create jobs --group audit")
		s.run("topic set jobs queue.groups=workers --yes")
		s.run("group config audit share.auto.offset.reset=earliest")
		s.produce(newJob("a-1", time.Hour), newJob("a-2", 0), newJob("a-3", 0))
		time.Sleep(2 * time.Minute)
		s.worker("audit", "w").gets("a-1", "a-2", "a-3")
	})
}
