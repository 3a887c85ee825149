package queues

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/coordinator/shares/queue"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/protocol/job"
)

func (s *scene) logStart() int64 {
	s.t.Helper()
	starts, err := kadm.NewClient(s.client).ListStartOffsets(s.t.Context(), "jobs")
	s.must(err, starts.Error())
	return starts["jobs"][0].Offset
}

func TestRetentionWaitsForUnfinishedJobsAndTheStatusSaysSo(t *testing.T) {
	inScene(t, "", func(s *scene) {
		const problem = "retention waits for unfinished jobs in the queue jobs"
		s.add("first", "second", "third")
		expire := func(want int64) {
			s.t.Helper()
			s.Advance(8 * 24 * time.Hour)
			if time.Sleep(6 * time.Minute); s.logStart() != want {
				s.t.Fatalf("the log starts at %d, want %d", s.logStart(), want)
			}
			s.wantProblem(problem, want < 3)
		}
		expire(0)
		w := s.worker("workers", "a")
		w.gets("first", "second", "third")
		w.ack(kgo.AckAccept, "first", "third")
		expire(1)
		w = s.worker("workers", "b")
		w.gets("second")
		w.ack(kgo.AckAccept, "second")
		expire(3)
	})
}

func TestCompactionKeepsUnfinishedJobs(t *testing.T) {
	inScene(t, "--ordered", func(s *scene) {
		s.run("topic set jobs cleanup.policy=compact max.compaction.lag.ms=1m segment.ms=1m --yes")
		for _, name := range []string{"a-1", "a-2", "a-3"} {
			s.add(name)
			time.Sleep(5 * time.Minute)
		}
		s.Restart()
		s.worker("workers", "w").gets("a-1")
	})
}

func TestTrimmingAQueueDropsItsJobsAndFreesTheirKeys(t *testing.T) {
	inScene(t, "--ordered", func(s *scene) {
		s.add("a-1", "a-2", "a-3")
		s.counts(1, 0, 2, 0)
		s.run("topic trim jobs --before 2 --yes")
		s.counts(1, 0, 0, 0)
		s.worker("workers", "w").gets("a-3")
	})
}

func TestAJobStaysUnfinishedWhileItsDeadLetterCannotBeWritten(t *testing.T) {
	large := make([]byte, 20_000)
	_, _ = rand.NewChaCha8([32]byte{}).Read(large)
	for name, test := range map[string]struct {
		breaks, cause, repairs string
		dead                   int
	}{
		"missing": {"topic delete dlq.jobs --yes", "does not exist", "queue create jobs --group workers", 1},
		"not enabled": {
			"topic set dlq.jobs errors.deadletterqueue.group.enable=false", "it needs errors.deadletterqueue",
			"topic set dlq.jobs errors.deadletterqueue.group.enable=true", 1,
		},
		"too large":     {"topic set dlq.jobs max.message.bytes=5000", "exceeds", "queue create jobs --group workers", 1},
		"far too large": {"topic set dlq.jobs max.message.bytes=1000", "exceeds", "queue create jobs --group workers", 1},
		"unset": {
			"topic delete dlq.jobs --yes", "does not exist", "group config workers --reset errors.deadletterqueue.topic.name", 0,
		},
	} {
		t.Run(name, func(t *testing.T) {
			inScene(t, "--ordered", func(s *scene) {
				first := newJob("a-1", 0)
				first.Headers = []kgo.RecordHeader{{Key: "filler", Value: large}}
				s.produce(first, newJob("a-2", 0))
				s.run(test.breaks)
				w := s.worker("workers", "w")
				w.gets("a-1")
				w.ack(kgo.AckReject, "a-1")
				s.wantProblem(test.cause, true)
				s.Restart()
				s.wantProblem(test.cause, true)
				w = s.worker("workers", "next")
				w.gets()
				s.run(test.repairs)
				w.gets("a-2")
				if s.wantProblem("cannot finish", false); test.dead > 0 {
					s.counts(0, 1, 0, test.dead)
				}
			})
		})
	}
}

func TestADeadLetterHasTheCauseOfItsRejection(t *testing.T) {
	inScene(t, "", func(s *scene) {
		s.add("bad")
		w := s.worker("workers", "w")
		w.gets("bad")
		w.tryAck(kgo.AckReject, "bad", "no such customer")
		letter := s.Client(s.t, kgo.ConsumeTopics("dlq.jobs")).PollFetches(s.t.Context()).Records()[0]
		isCause := func(h kgo.RecordHeader) bool {
			return h.Key == job.LetterMessage && string(h.Value) == "no such customer"
		}
		if !slices.ContainsFunc(letter.Headers, isCause) {
			s.t.Fatalf("got the headers %s", letter.Headers)
		}
	})
}

func TestReplayMovesTheLettersOfItsQueueAndGroupOnly(t *testing.T) {
	inScene(t, "", func(s *scene) {
		s.run("queue create jobs --group audit")
		s.produce(&kgo.Record{Topic: "dlq.jobs", Value: []byte("foreign")})
		s.produce(newJob("bad", time.Second), newJob("worse", time.Second))
		time.Sleep(2 * time.Second)
		w, audit := s.worker("workers", "w"), s.worker("audit", "a")
		w.gets("bad", "worse")
		w.ack(kgo.AckReject, "bad", "worse")
		audit.gets("bad", "worse")
		audit.ack(kgo.AckAccept, "bad", "worse")
		s.counts(0, 0, 0, 3)
		s.refuses("queue replay jobs", "--group must be one of")
		for _, want := range []string{"2 jobs sent back to jobs\n", "0 jobs sent back to jobs\n"} {
			if got := s.run("queue replay jobs --group workers"); got != want {
				s.t.Fatalf("got %q, want %q", got, want)
			}
			s.counts(2, 0, 0, 1)
		}
		w.gets("bad", "worse")
		audit.gets()
	})
}

func TestReplaySendsLargeJobsCompressedAndKeepsWhatItCannotSend(t *testing.T) {
	inScene(t, "", func(s *scene) {
		s.run("group config workers errors.deadletterqueue.copy.record.enable=false") // A queue copies anyway.
		large, dense := newJob("large", 0), newJob("dense", 0)
		large.Key, dense.Key = make([]byte, 3<<20), make([]byte, 500_000)
		_, _ = rand.NewChaCha8([32]byte{}).Read(dense.Key)
		roomy, w := s.Client(s.t, kgo.ProducerBatchMaxBytes(4<<20)), s.worker("workers", "w")
		for _, one := range []*kgo.Record{large, dense, newJob("small", 0)} {
			s.must(roomy.ProduceSync(s.t.Context(), one).FirstErr())
			w.gets(string(one.Value))
			w.ack(kgo.AckReject, string(one.Value))
			time.Sleep(time.Second)
		}
		s.produce(&kgo.Record{Topic: "dlq.jobs", Headers: []kgo.RecordHeader{
			{Key: job.LetterTopic, Value: []byte("jobs")}, {Key: job.LetterGroup, Value: []byte("workers")},
			{Key: job.LetterPartition, Value: []byte("0")},
		}})
		s.run("topic set jobs max.message.bytes=100000")
		for range 2 {
			s.refuses("queue replay jobs", "2 letters in dlq.jobs cannot be replayed")
			s.counts(2, 0, 0, 2)
		}
	})
}

func TestTransactionsBehindAScheduledJobLeaveNoLag(t *testing.T) {
	inScene(t, "", func(s *scene) {
		s.produce(newJob("far", time.Hour))
		producer, w := s.Client(s.t, kgo.TransactionalID("t")), s.worker("workers", "w")
		for range 20 {
			s.must(producer.BeginTransaction(), producer.ProduceSync(s.t.Context(), newJob("job", 0)).FirstErr(),
				producer.EndTransaction(s.t.Context(), kgo.TryCommit))
			w.gets("job")
			w.ack(kgo.AckAccept, "job")
		}
		described, err := kadm.NewClient(s.client).DescribeShareGroupOffsets(s.t.Context(), "workers")
		if s.must(err); described["workers"].Offsets["jobs"][0].Lag != 2 {
			s.t.Fatalf("got %+v, want a lag of the scheduled job and the last marker", described)
		}
	})
}

func TestBacklogsLeaveMemoryForTheirWorkers(t *testing.T) {
	inScene(t, "", func(s *scene) {
		for i := range 7 {
			s.run("queue create jobs --group other" + strconv.Itoa(i))
		}
		for range 10 {
			s.add(strings.Fields(strings.Repeat("job ", 10_000))...)
		}
		time.Sleep(5 * time.Second)
		if got := len(s.worker("workers", "w").fetch(time.Second)); got == 0 {
			s.t.Fatalf("got %d jobs", got)
		}
		var counted int64
		for _, q := range s.shown() {
			if counted += *q.Ready; *q.Ready+*q.Running+*q.Unread != 100_000 {
				s.t.Errorf("got %d ready and %d unread jobs of %s", *q.Ready, *q.Unread, q.Group)
			}
		}
		if counted*queue.JobBytes > 40<<20 {
			s.t.Errorf("the indexes have %d jobs", counted)
		}
	}, chroniktest.Configure(func(c *config.Config) { c.Limits.StateMemory = 48 << 20 }))
}

func TestCreateKeepsProgressAndOmittedFlagsWhenItIsRepeated(t *testing.T) {
	inScene(t, "--ordered --backoff 3s", func(s *scene) {
		if list := s.run("group list"); !strings.Contains(list, "workers  share") {
			s.t.Fatalf("got the groups\n%s", list)
		}
		s.add("done", "open")
		w := s.worker("workers", "w")
		w.gets("done", "open")
		w.ack(kgo.AckAccept, "done")
		s.run("queue create jobs --group workers")
		s.counts(0, 1, 0, 0)
		if got := strings.Fields(s.run("queue show")); strings.Join(got[8:16], " ") != "jobs workers by key 0 1 0 0" {
			s.t.Fatalf("got %q", got)
		}
		if got := s.shown()[0]; !got.Ordered || got.BackoffMillis != 3000 || got.DeadLetters != "dlq.jobs" || *got.OldestSeconds < 2 {
			s.t.Fatalf("got %+v", got)
		}
		s.run("queue create jobs --group workers --no-ordered")
		if s.shown()[0].Ordered {
			s.t.Fatal("the queue is still ordered")
		}
	})
}

func TestMistakesAreRefusedAndChangeNothing(t *testing.T) {
	inScene(t, "", func(s *scene) {
		before := s.run("topic list")
		for line, cause := range map[string]string{
			"queue create a/b --group g":                                  "a/b",
			"queue create mails --group g,h":                              "without a comma",
			"queue create mails --group g --backoff 5":                    "no length of time",
			"queue create mails --group g --dead-letters bin":             "must begin with",
			"queue create jobs --group g --partitions 3":                  "exists with 1 partition",
			"queue create mails --group workers --dead-letters dlq.mails": "for all its queues",
			"queue show dlq.jobs":                                         "there is no queue",
			"queue replay mails":                                          "there is no queue",
		} {
			s.refuses(line, cause)
		}
		if after := s.run("topic list"); after != before {
			s.t.Fatalf("got the topics\n%s\nwant\n%s", after, before)
		}
	})
}

func TestAQueueFromConfigsAloneIsCountedInMetricsBeforeAnyWorker(t *testing.T) {
	inScene(t, "", func(s *scene) {
		s.run("topic create mails queue.groups=senders --partitions 1")
		later := newJob("later", time.Hour)
		later.Topic = "mails"
		s.produce(later, &kgo.Record{Topic: "mails"}, &kgo.Record{Topic: "mails"}, &kgo.Record{Topic: "dlq.jobs"})
		time.Sleep(30 * time.Second)
		page := s.get("/metrics/kafka")
		for _, want := range []string{
			`chronik_queue_jobs{consumergroup="senders",partition="0",state="ready",topic="mails"} 2`,
			`chronik_queue_jobs{consumergroup="senders",partition="0",state="waiting",topic="mails"} 1`,
			`chronik_queue_jobs{consumergroup="workers",partition="0",state="dead",topic="dlq.jobs"} 1`,
			`chronik_queue_oldest_job_seconds{consumergroup="senders",partition="0",topic="mails"} 30`,
		} {
			if !strings.Contains(page, want) {
				s.t.Errorf("the metrics lack %s:\n%s", want, page)
			}
		}
	})
}
