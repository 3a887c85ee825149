package embedding

import (
	"bytes"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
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

func TestEndOfAnOutageEndsLongPauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1)
		p.sendNumbers("jobs", 0, 50)
		var log jobLog
		var attempts atomic.Int32 // at job 7, whose own outage lasts five minutes
		count, short := p.countJobEvents(), duringOutage(time.Minute, &log, retryJob)
		long := duringOutage(5*time.Minute, &log, retryJob)
		p.workers(broker.WorkerOptions{}, func(c actor.Context, job broker.Job) {
			if string(job.Record.Value) != "7" {
				short(c, job)
				return
			}
			attempts.Add(1)
			long(c, job)
		})
		for round := range 3 {
			time.Sleep(65 * time.Second)
			p.sendNumbers("jobs", 50+round, 51+round)
			if time.Sleep(2 * time.Second); log.count() != 50+round {
				t.Fatalf("%d jobs are done, want %d", log.count(), 50+round)
			}
		}
		time.Sleep(170 * time.Second)
		if log.count() != 53 || attempts.Load() != 6 || count(broker.GivenUp) > 0 {
			t.Errorf("%d of 53 jobs are done and %d given up; job 7 had %d attempts, want 6",
				log.count(), count(broker.GivenUp), attempts.Load())
		}
	})
}

func TestPausesInAGroupWithoutRenewals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1)
		p.sendNumbers("jobs", 0, 1)
		request := kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "mailers",
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
				{Name: "share.renew.acknowledge.enable", Value: new("false")},
			},
		}}}
		_, err := request.RequestWith(t.Context(), p.client())
		must(t, err)
		time.Sleep(time.Second)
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
