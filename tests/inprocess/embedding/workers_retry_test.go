package embedding

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/chronik-go/chronik/actors/broker"
)

func retryJob(c actor.Context, job broker.Job) { c.Respond(job.Retry()) }

// countJobEvents returns a function that counts the events of a kind so far.
func (p *program) countJobEvents() func(broker.EventKind) int {
	var mu sync.Mutex
	counts := map[broker.EventKind]int{}
	p.system.EventStream.Subscribe(func(message any) {
		if event, is := message.(broker.MemberEvent); is {
			mu.Lock()
			defer mu.Unlock()
			counts[event.Kind] += event.Count
		}
	})
	return func(kind broker.EventKind) int {
		mu.Lock()
		defer mu.Unlock()
		return counts[kind]
	}
}

// duringOutage returns a handler that calls fail for so long after its first job, and finishes jobs then.
func duringOutage(length time.Duration, log *jobLog, fail func(actor.Context, broker.Job),
) func(actor.Context, broker.Job) {
	end := sync.OnceValue(func() time.Time { return time.Now().Add(length) })
	return func(c actor.Context, job broker.Job) {
		if time.Now().Before(end()) {
			fail(c, job)
			return
		}
		log.done(c, job)
	}
}

func TestWorkersOutlastAnOutage(t *testing.T) {
	const long = 5 * time.Minute
	for name, test := range map[string]struct {
		outage, doneWithin time.Duration
		jobs, members      int
		options            broker.WorkerOptions
		fail               func(actor.Context, broker.Job)
	}{
		"short":                  {2 * time.Second, 10 * time.Second, 1000, 1, broker.WorkerOptions{}, retryJob},
		"beyond the lock limit":  {long, 7 * time.Minute, 2200, 1, broker.WorkerOptions{Count: 4}, retryJob},
		"members join meanwhile": {long, 8 * time.Minute, 100, 3, broker.WorkerOptions{}, retryJob},
		"two deliveries":         {long, 7 * time.Minute, 20, 1, broker.WorkerOptions{MaxDeliveries: 2}, retryJob},
		"panics": {
			long, 12 * time.Minute, 10, 1, broker.WorkerOptions{Count: 4},
			func(actor.Context, broker.Job) { panic("no database") },
		},
		"timeouts": {
			long, 8 * time.Minute, 10, 1, broker.WorkerOptions{Count: 4, JobTimeout: time.Second},
			func(actor.Context, broker.Job) {},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := startCluster(t, 1)[0]
				p.createTopic("jobs", int32(test.members))
				p.sendNumbers("jobs", 0, test.jobs)
				var log jobLog
				count, handle := p.countJobEvents(), duringOutage(test.outage, &log, test.fail)
				deadline := time.Now().Add(test.doneWithin)
				for i := range test.members {
					time.Sleep(time.Duration(i) * 20 * time.Second)
					p.workers(test.options, handle)
				}
				for log.count() < test.jobs && time.Now().Before(deadline) {
					time.Sleep(time.Second)
				}
				if time.Sleep(2 * time.Second); log.count() != test.jobs || count(broker.GivenUp) > 0 {
					t.Errorf("%d of %d jobs are done, and %d given up", log.count(), test.jobs, count(broker.GivenUp))
				}
			})
		})
	}
}

func TestPausedJobsHoldUpNeitherOthersNorAStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1)
		p.sendNumbers("jobs", 0, 100)
		var log jobLog
		count := p.countJobEvents()
		member := p.workers(broker.WorkerOptions{}, func(c actor.Context, job broker.Job) {
			if job.Record.Offset%10 == 3 {
				retryJob(c, job)
				return
			}
			log.done(c, job)
		})
		if time.Sleep(5 * time.Second); log.count() != 90 {
			t.Errorf("%d healthy jobs are done, want 90", log.count())
		}
		time.Sleep(70 * time.Second)
		must(t, ask[broker.Ready](p, member, broker.Await{}).Err)
		status := ask[broker.MemberStatus](p, member, broker.Describe{})
		if !errors.Is(status.Err, broker.ErrStalled) || len(status.Partitions) != 1 {
			t.Fatalf("got %+v, want one stalled partition", status)
		}
		got := status.Partitions[0]
		if got.Committed != 3 || got.End != 100 || got.Lag != 10 || got.Retrying != 10 || got.Attempt != 4 {
			t.Errorf("got %+v, want 10 jobs from offset 3 on that wait after their fourth delivery", got)
		}
		begun := time.Now()
		if must(t, ask[broker.Stopped](p, member, broker.Stop{}).Err); time.Since(begun) > time.Second {
			t.Errorf("the stop took %v", time.Since(begun))
		}
		p.workers(broker.WorkerOptions{}, log.done)
		eventually(t, "another member has done the last deliveries", func() bool { return log.count() == 100 })
		if count(broker.Retried) != 40 || count(broker.GivenUp) != 0 {
			t.Errorf("got %d retries and %d jobs given up, want 40 and 0", count(broker.Retried), count(broker.GivenUp))
		}
	})
}

func TestJobsOutlastARestartDuringAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1)
		p.sendNumbers("jobs", 0, 50)
		var log jobLog
		handle := duringOutage(5*time.Minute, &log, retryJob)
		member := p.workers(broker.WorkerOptions{}, handle)
		time.Sleep(2 * time.Minute)
		if must(t, ask[broker.Stopped](p, member, broker.Stop{}).Err); !p.log.Has("jobs=50", "before_last_attempt=0") {
			t.Error("the log lacks the pauses that the stop has ended")
		}
		p.workers(broker.WorkerOptions{}, handle)
		if time.Sleep(6*time.Minute + 5*time.Second); log.count() != 50 {
			t.Errorf("%d of 50 jobs are done", log.count())
		}
	})
}

func TestPoisonJobGetsItsDeliveriesAndNoMore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1)
		p.sendNumbers("jobs", 0, 1)
		deliveries, count := make(chan int, 100), p.countJobEvents()
		for range 2 {
			p.workers(broker.WorkerOptions{}, func(c actor.Context, job broker.Job) {
				deliveries <- job.Delivery
				retryJob(c, job)
			})
		}
		time.Sleep(6*time.Minute + 10*time.Second)
		var got []int
		for len(deliveries) > 0 {
			got = append(got, <-deliveries)
		}
		if !slices.Equal(got, []int{1, 2, 3, 4, 5}) || count(broker.GivenUp) != 1 {
			t.Errorf("got the deliveries %v, and %d jobs given up", got, count(broker.GivenUp))
		}
	})
}

func TestRetryAfterSetsThePause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1)
		p.sendNumbers("jobs", 0, 1)
		pauses := []time.Duration{100 * time.Second, -time.Second, 2 * time.Second}
		times, count := make(chan time.Time, 5), p.countJobEvents()
		member := p.workers(broker.WorkerOptions{}, func(c actor.Context, job broker.Job) {
			if times <- time.Now(); job.Delivery > len(pauses) {
				c.Respond(job.Done())
				return
			}
			c.Respond(job.RetryAfter(pauses[job.Delivery-1]))
		})
		last := <-times
		for _, want := range pauses {
			next := <-times
			if got := next.Sub(last); got < want || got > max(want, 0)+time.Second {
				t.Errorf("got a pause of %v, want %v", got, want)
			}
			last = next
		}
		time.Sleep(time.Second)
		if must(t, ask[broker.Ready](p, member, broker.Await{}).Err); count(broker.Recovered) != 1 {
			t.Errorf("got %d events of recovery, want 1", count(broker.Recovered))
		}
	})
}

func TestPauseOutlastsALostConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := startCluster(t, 1)[0]
		server.createTopic("jobs", 1)
		server.sendNumbers("jobs", 0, 5)
		p, _ := connectRemote(server, broker.RemoteOptions{})
		var log jobLog
		p.workers(broker.WorkerOptions{MaxDeliveries: 2, RetryPeriod: 2 * time.Minute},
			duringOutage(100*time.Second, &log, retryJob))
		time.Sleep(10 * time.Second)
		server.network.Host("client").Cut()
		time.Sleep(40 * time.Second)
		server.network.Host("client").Heal()
		eventually(t, "all jobs are done", func() bool { return log.count() == 5 })
	})
}

func TestEachJobThatIsGivenUpIsReported(t *testing.T) {
	for topic, kind := range map[string]broker.EventKind{"": broker.GivenUp, "dlq.jobs": broker.DeadLettered} {
		synctest.Test(t, func(t *testing.T) {
			server := startCluster(t, 1)[0]
			server.createTopic("jobs", 1)
			server.sendNumbers("jobs", 0, 4)
			p, _ := connectRemote(server, broker.RemoteOptions{})
			var hanging atomic.Int32
			count := p.countJobEvents()
			member := p.workers(broker.WorkerOptions{
				Count: 4, MaxDeliveries: 2, RetryPeriod: time.Second, JobTimeout: 50 * time.Second, DeadLetterTopic: topic,
			}, func(c actor.Context, job broker.Job) {
				switch offset := job.Record.Offset; {
				case offset == 0:
					rejectJob(c, job)
				case offset == 1:
					panic("always")
				case offset == 2 || job.Delivery == 1:
					retryJob(c, job)
				default:
					hanging.Add(1)
				}
			})
			expect := func(want int, cause string) {
				t.Helper()
				eventually(t, cause, func() bool { return count(kind) >= want })
				logged := slices.ContainsFunc(strings.Split(p.log.String(), "\n"), func(line string) bool {
					return strings.Contains(line, "given up") && strings.Contains(line, cause)
				})
				if count(kind) != want || !logged {
					t.Errorf("%s: got %d events, want %d; logged: %v", cause, count(kind), want, logged)
				}
			}
			expect(3, "rejected")
			expect(3, "has panicked: always")
			expect(3, "asked for a retry")
			expect(4, "JobTimeout")
			if status := ask[broker.MemberStatus](p, member, broker.Describe{}); status.Partitions[0].GivenUp != 4 {
				t.Errorf("got %+v, want 4 jobs given up", status)
			}

			server.sendNumbers("jobs", 4, 5)
			eventually(t, "a last delivery runs", func() bool { return hanging.Load() == 2 })
			server.network.Host("client").Cut()
			expect(5, "the lock was lost")
			server.network.Host("client").Heal()

			server.sendNumbers("jobs", 5, 6)
			eventually(t, "a last delivery runs", func() bool { return hanging.Load() == 3 })
			expectError(t, ask[broker.Stopped](p, member, broker.Stop{}).Err, "not finished")
			expect(6, "the member has stopped")
		})
	}
}
