package embedding

import (
	"bytes"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/chroniktest"
)

func TestOlderMemberKeepsTheJobsOfOneThatStopsDuringAnOutage(t *testing.T) {
	for name, test := range map[string]struct {
		partitions int32
		age        time.Duration // of the records
	}{
		"new records in a shared partition":  {1, 0},
		"old records in separate partitions": {2, time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := startCluster(t, 1)[0]
				p.createTopic("jobs", test.partitions)
				var log jobLog
				count, handle := p.countJobEvents(), duringOutage(5*time.Minute, &log, retryJob)
				options := broker.WorkerOptions{MaxDeliveries: 2}
				p.workers(options, handle)
				member := p.workers(options, handle)
				time.Sleep(6 * time.Minute)
				records := keyed("jobs", 40)
				for i := range records {
					records[i].Timestamp = time.Now().Add(-test.age)
				}
				p.sendAll(records...)
				time.Sleep(time.Minute)
				if must(t, ask[broker.Stopped](p, member, broker.Stop{}).Err); !p.log.Has("before_last_attempt") {
					t.Fatal("the member that has stopped had no job")
				}
				if time.Sleep(6*time.Minute + 20*time.Second); log.count() != 40 || count(broker.GivenUp) > 0 {
					t.Errorf("%d of 40 jobs are done, and %d given up", log.count(), count(broker.GivenUp))
				}
			})
		})
	}
}

func TestJobsOutlastLostLocksDuringAnOutage(t *testing.T) {
	for name, test := range map[string]struct{ stops, crashes int }{
		"three restarts of the pool":  {stops: 3},
		"two crashes of the listener": {crashes: 2},
	} {
		t.Run(name, func(t *testing.T) {
			chroniktest.InVirtualTime(t, func(t *testing.T) {
				b := chroniktest.Start(t, chroniktest.Topics(1, "jobs"))
				var sent, done chroniktest.Ledger
				end := time.Now().Add(4 * time.Minute)
				worker := actor.PropsFromFunc(func(c actor.Context) {
					switch job, is := c.Message().(broker.Job); {
					case !is:
					case time.Now().Before(end):
						c.Respond(job.Retry())
					default:
						done.Add(job.Record.Key, job.Record.Value)
						c.Respond(job.Done())
					}
				})
				options := broker.WorkerOptions{Name: "mailers", Topics: []string{"jobs"}, Count: 4, Worker: worker}
				b.Go("mailer", func(p *chroniktest.Process) error {
					kafka, root := p.Spawn(p.Kafka()), p.System().Root
					member := p.Spawn(broker.Workers(kafka, options))
					for n := range 100 {
						value := fmt.Append(nil, n)
						root.Send(kafka, broker.Send{Topic: "jobs", Value: value})
						sent.Add(nil, value)
						time.Sleep(200 * time.Millisecond)
					}
					for range test.stops {
						time.Sleep(time.Minute)
						if err := root.RequestFuture(member, broker.Stop{}, time.Minute).Wait(); err != nil {
							return err
						}
						member = p.Spawn(broker.Workers(kafka, options))
					}
					return nil
				})
				for range test.crashes {
					time.Sleep(70 * time.Second)
					b.Crash(chroniktest.Listener(1)).AwaitRestart()
				}
				if time.Sleep(time.Until(end) + 35*time.Second); len(done.Entries()) != 100 {
					t.Errorf("%d of 100 jobs are done after the longest pause", len(done.Entries()))
				}
				b.AssertNoneLost(&sent, &done)
			})
		})
	}
}

func TestFewJobsOutlastARestartBeforeTheirLastDelivery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1)
		p.sendNumbers("jobs", 0, 3)
		var log jobLog
		handle := duringOutage(5*time.Minute, &log, retryJob)
		member := p.workers(broker.WorkerOptions{}, handle)
		time.Sleep(2 * time.Minute)
		must(t, ask[broker.Stopped](p, member, broker.Stop{}).Err)
		p.workers(broker.WorkerOptions{}, handle)
		if time.Sleep(3*time.Minute + 35*time.Second); log.count() != 3 {
			t.Errorf("%d of 3 jobs are done", log.count())
		}
	})
}

func TestTopicOfPoisonJobsIsGivenUpAfterTheRetryPeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1)
		count := p.countJobEvents()
		for range 2 {
			p.workers(broker.WorkerOptions{RetryPeriod: time.Minute, MaxPrefetch: -1}, func(c actor.Context, job broker.Job) {
				time.Sleep(10 * time.Millisecond)
				retryJob(c, job)
			})
		}
		time.Sleep(10 * time.Second)
		p.sendNumbers("jobs", 0, 60)
		if time.Sleep(58 * time.Second); count(broker.GivenUp) != 0 {
			t.Errorf("%d jobs are given up before the end of the period", count(broker.GivenUp))
		}
		if time.Sleep(15 * time.Second); count(broker.GivenUp) != 60 {
			t.Errorf("%d of 60 jobs are given up", count(broker.GivenUp))
		}
	})
}

func TestRunOfPoisonJobsAmongHealthyOnesIsNoOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1)
		p.sendNumbers("jobs", 0, 40)
		var mu sync.Mutex
		var deliveries [30][]int
		count := p.countJobEvents()
		p.workers(broker.WorkerOptions{RetryPeriod: time.Minute}, func(c actor.Context, job broker.Job) {
			mu.Lock()
			defer mu.Unlock()
			if offset := job.Record.Offset; offset < 30 {
				deliveries[offset] = append(deliveries[offset], job.Delivery)
				retryJob(c, job)
				return
			}
			c.Respond(job.Done())
		})
		if time.Sleep(70 * time.Second); count(broker.GivenUp) != 30 {
			t.Errorf("%d of 30 jobs are given up", count(broker.GivenUp))
		}
		mu.Lock()
		defer mu.Unlock()
		for offset, got := range deliveries {
			if !slices.Equal(got, []int{1, 2, 3, 4, 5}) {
				t.Fatalf("offset %d had the deliveries %v", offset, got)
			}
		}
	})
}

func TestStopDoesNotWaitForRepeatedJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1)
		p.sendNumbers("jobs", 0, 200)
		begun := time.Now()
		member := p.workers(broker.WorkerOptions{}, func(c actor.Context, job broker.Job) {
			if time.Since(begun) > 10*time.Second {
				time.Sleep(time.Second)
			}
			retryJob(c, job)
		})
		time.Sleep(30 * time.Second)
		must(t, ask[broker.Stopped](p, member, broker.Stop{}).Err)
	})
}

func TestJobTimeoutExcludesTheStartOfAWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1)
		p.sendNumbers("jobs", 0, 1)
		var log jobLog
		p.workers(broker.WorkerOptions{JobTimeout: 10 * time.Second, Worker: actor.PropsFromFunc(func(c actor.Context) {
			switch message := c.Message().(type) {
			case *actor.Started:
				time.Sleep(8 * time.Second)
			case broker.Job:
				time.Sleep(8 * time.Second)
				log.done(c, message)
			}
		})}, nil)
		log.expectFirstDeliveries(t, 1)
	})
}

func TestPausesInAGroupWithoutRenewals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1)
		p.sendNumbers("jobs", 0, 1)
		p.configureMailers("share.renew.acknowledge.enable", "false")
		times, count := make(chan time.Time, 10), p.countJobEvents()
		p.workers(broker.WorkerOptions{}, func(c actor.Context, job broker.Job) {
			if times <- time.Now(); job.Delivery < 5 {
				retryJob(c, job)
				return
			}
			time.Sleep(20 * time.Second) // beyond the time for a renewal
			c.Respond(job.Done())
		})
		last, pauses := <-times, []int{}
		for range 4 {
			next := <-times
			pauses, last = append(pauses, int(next.Sub(last).Round(time.Second).Seconds())), next
		}
		time.Sleep(time.Minute)
		if fmt.Sprint(pauses) != "[1 6 25 25]" || count(broker.GivenUp) > 0 || p.log.Has("cannot renew") {
			t.Errorf("got pauses of %v s and %d jobs given up, and the log:\n%s", pauses, count(broker.GivenUp), p.log)
		}
	})
}

func TestJobsOfADamagedBatchAreRetriedAndReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := startCluster(t, 1)[0]
		server.createTopic("jobs", 1)
		send := func(value string) { must(t, server.sendAll(broker.Send{Topic: "jobs", Value: []byte(value)})[0].Err) }
		send("before")
		send("fragile 1")
		send("after")
		var damages atomic.Bool
		damages.Store(true)
		p := connectEditing(server, func(data []byte) {
			if at := bytes.Index(data, []byte("fragile")); at >= 0 && damages.Load() {
				data[at]++
			}
		})
		var log jobLog
		count := p.countJobEvents()
		p.workers(broker.WorkerOptions{Count: 4, MaxDeliveries: 3, RetryPeriod: 30 * time.Second}, log.done)
		expect := func(after time.Duration, done, failed, givenUp int) {
			t.Helper()
			time.Sleep(after)
			if log.count() != done || count(broker.RequestFailed) != failed || count(broker.GivenUp) != givenUp {
				t.Fatalf("got %d jobs done, %d failures and %d given up, want %d, %d and %d",
					log.count(), count(broker.RequestFailed), count(broker.GivenUp), done, failed, givenUp)
			}
		}
		expect(5*time.Second, 2, 1, 0)
		expect(30*time.Second, 2, 3, 1)
		send("fragile 2")
		expect(5*time.Second, 2, 4, 1)
		damages.Store(false)
		expect(10*time.Second, 3, 4, 1)
	})
}

func TestLargeJobsBeyondTheMemoryLimitUseTheirDeliveries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1)
		for n := range 24 {
			must(t, p.sendAll(broker.Send{Topic: "jobs", Key: make([]byte, 1_000_000), Value: fmt.Append(nil, n)})[0].Err)
		}
		var log jobLog
		p.workers(broker.WorkerOptions{}, duringOutage(5*time.Second, &log, retryJob))
		eventually(t, "all jobs are done", func() bool { return log.count() == 24 })
		log.Lock()
		defer log.Unlock()
		repeated := 0
		for _, deliveries := range log.deliveries {
			if deliveries[0] == 1 {
				repeated++
			}
		}
		if repeated != 17 {
			t.Errorf("%d jobs were done at their first delivery, want the 17 that fill 16 MiB", repeated)
		}
	})
}
