package embedding

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/coordinator/shares/deadletter"
	"github.com/chronik-go/chronik/actors/kit"
)

// workers spawns a member of the share group "mailers" on the topic "jobs". It has dead letters only if the
// options name their topic.
func (p *program) workers(o broker.WorkerOptions, handle func(actor.Context, broker.Job)) *actor.PID {
	o.AllowDropping = true
	return p.workersAsGiven(o, handle)
}

func (p *program) workersAsGiven(o broker.WorkerOptions, handle func(actor.Context, broker.Job)) *actor.PID {
	o.Name, o.Topics = cmp.Or(o.Name, "mailers"), []string{"jobs"}
	o.Worker = cmp.Or(o.Worker, actor.PropsFromFunc(func(c actor.Context) {
		if job, is := c.Message().(broker.Job); is {
			handle(c, job)
		}
	}))
	return p.system.Root.Spawn(broker.Workers(p.kafka, o))
}

// deadLetters collects the records of the topic "dlq.jobs".
func (p *program) deadLetters() *collector {
	var got collector
	p.group(broker.GroupOptions{Name: "audit", Topics: []string{"dlq.jobs"}}, got.handle)
	return &got
}

// jobLog keeps the delivery counts of the finished jobs, by value.
type jobLog struct {
	sync.Mutex
	deliveries map[string][]int
}

func (l *jobLog) done(c actor.Context, job broker.Job) {
	l.Lock()
	defer l.Unlock()
	if l.deliveries == nil {
		l.deliveries = map[string][]int{}
	}
	value := string(job.Record.Value)
	l.deliveries[value] = append(l.deliveries[value], job.Delivery)
	c.Respond(job.Done())
}

func (l *jobLog) count() int {
	l.Lock()
	defer l.Unlock()
	return len(l.deliveries)
}

// expectFirstDeliveries checks that so many jobs finish, each once and at its first delivery.
func (l *jobLog) expectFirstDeliveries(t *testing.T, count int) {
	t.Helper()
	eventually(t, "all jobs are done", func() bool { return l.count() >= count })
	time.Sleep(35 * time.Second) // longer than a lock
	l.Lock()
	defer l.Unlock()
	for value, deliveries := range l.deliveries {
		if !slices.Equal(deliveries, []int{1}) || len(l.deliveries) != count {
			t.Fatalf("job %s of %d was done at the deliveries %v", value, len(l.deliveries), deliveries)
		}
	}
}

func TestOnlyFailingJobsUseUpDeliveries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		programs := startCluster(t, 3)
		programs[0].createTopic("jobs", 6)
		programs[0].sendNumbers("jobs", 0, 600)
		var log jobLog
		var calls atomic.Int64
		options := broker.WorkerOptions{
			Count: 2, MaxDeliveries: 3, DeadLetterTopic: "dlq.jobs", JobTimeout: 2 * time.Second,
			RetryPeriod: 20 * time.Second,
		}
		for _, p := range programs {
			p.workers(options, func(c actor.Context, job broker.Job) {
				switch calls.Add(1); string(job.Record.Value) {
				case "300":
					panic("before Done")
				case "301":
					c.Stop(c.Self())
				case "302":
					c.Respond(job.Retry())
				case "303":
					<-t.Context().Done()
				case "304":
					c.Respond(job.Reject())
					c.Respond(job.Reject()) // must not reject the next job
				case "100", "200", "400":
					log.done(c, job)
					time.Sleep(time.Millisecond) // the next job arrives
					panic("after Done")
				default:
					log.done(c, job)
				}
			})
		}
		log.expectFirstDeliveries(t, 595)
		programs[0].deadLetters().expectNumbers(t, 300, 305)
		if got, want := calls.Load(), int64(595+4*3+1); got != want {
			t.Errorf("the workers got %d jobs, want %d", got, want)
		}
	})
}

func TestPanicInTheMiddlewareOfAWorkerUsesUpDeliveries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1)
		p.sendNumbers("jobs", 0, 1)
		worker := actor.PropsFromFunc(func(actor.Context) {}, actor.WithReceiverMiddleware(
			func(actor.ReceiverFunc) actor.ReceiverFunc {
				return func(_ actor.ReceiverContext, envelope *actor.MessageEnvelope) {
					if _, is := envelope.Message.(broker.Job); is {
						panic("in the middleware")
					}
				}
			}))
		p.workers(broker.WorkerOptions{Worker: worker, DeadLetterTopic: "dlq.jobs", RetryPeriod: -1}, nil)
		p.deadLetters().expectNumbers(t, 0, 1)
	})
}

func TestRunningAndWaitingJobsKeepTheirLocks(t *testing.T) {
	for _, count := range []int{1, 2} {
		synctest.Test(t, func(t *testing.T) {
			p := startCluster(t, 1)[0]
			p.createTopic("jobs", 1)
			p.sendNumbers("jobs", 0, 3000)
			var log jobLog
			p.workers(broker.WorkerOptions{Count: count}, func(c actor.Context, job broker.Job) {
				if job.Record.Offset == 200 {
					if time.Sleep(70 * time.Second); count > 1 && log.count() != 2999 {
						t.Errorf("the other worker has done %d jobs, want all", log.count())
					}
				}
				log.done(c, job)
			})
			log.expectFirstDeliveries(t, 3000)
		})
	}
}

func TestWorkersStopWithoutRedeliveries(t *testing.T) {
	for jobTime, jobs := range map[time.Duration]int{10 * time.Millisecond: 1500, 3 * time.Second: 24} {
		synctest.Test(t, func(t *testing.T) {
			p := startCluster(t, 3)[0]
			p.createTopic("jobs", 3)
			p.sendNumbers("jobs", 0, jobs)
			var log jobLog
			for round := 1; round <= 3; round++ {
				member := p.workers(broker.WorkerOptions{Count: 2}, func(c actor.Context, job broker.Job) {
					time.Sleep(jobTime)
					log.done(c, job)
				})
				eventually(t, "a third is done", func() bool { return log.count() >= jobs*round/3 })
				must(t, ask[broker.Stopped](p, member, broker.Stop{}).Err)
			}
			log.expectFirstDeliveries(t, jobs)
		})
	}
}

func TestSlowJobsKeepTheWorkersOfAllMembersBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		programs := startCluster(t, 3)
		programs[0].createTopic("jobs", 1)
		var running atomic.Int64
		var member *actor.PID
		for _, p := range programs {
			member = p.workers(broker.WorkerOptions{Count: 4}, func(actor.Context, broker.Job) { running.Add(1) })
		}
		time.Sleep(20 * time.Second)
		programs[0].sendNumbers("jobs", 0, 12)
		if time.Sleep(time.Second); running.Load() != 12 {
			t.Errorf("%d jobs run, want 12", running.Load())
		}
		expectError(t, ask[broker.Stopped](programs[2], member, broker.Stop{}).Err, "4 jobs were not finished")
	})
}

func TestWorkersFollowLeadersAndReportLostAcknowledgements(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		programs := startCluster(t, 3)
		programs[0].createTopic("jobs", 6)
		programs[0].sendNumbers("jobs", 0, 900)
		var log jobLog
		for _, p := range programs {
			p.workers(broker.WorkerOptions{Count: 3}, func(c actor.Context, job broker.Job) {
				time.Sleep(200 * time.Millisecond)
				log.done(c, job)
			})
		}
		for i, p := range programs { // One of the nodes is the coordinator.
			eventually(t, "jobs run", func() bool { return log.count() >= 900*i+500 })
			host := p.network.Host(fmt.Sprintf("node-%d", i+1))
			host.Cut()
			eventually(t, "the other nodes have done all jobs", func() bool { return log.count() == 900*(i+1) })
			host.Heal()
			p.sendNumbers("jobs", 900*(i+1), 900*(i+2))
		}
		if !programs[0].log.Has("cannot acknowledge finished jobs") {
			t.Error("the log of the node that was cut off lacks its lost acknowledgements")
		}
	})
}

func TestWorkersSkipAbortedRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1)
		client := p.client(kgo.TransactionalID("writer"), kgo.DefaultProduceTopic("jobs"))
		for n := range 4 {
			must(t, client.BeginTransaction())
			must(t, client.ProduceSync(t.Context(), kgo.StringRecord(fmt.Sprint(n))).FirstErr())
			must(t, client.EndTransaction(t.Context(), n > 0))
		}
		var log jobLog
		p.workers(broker.WorkerOptions{DeadLetterTopic: "dlq.jobs"}, log.done)
		dead := p.deadLetters()
		if log.expectFirstDeliveries(t, 3); len(dead.all()) > 0 {
			t.Error("a transaction marker went to the dead-letter topic")
		}
	})
}

func TestWorkersSayWhyTheyCannotStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1)
		p.createTopic("dlq.closed", 1, "errors.deadletterqueue.group.enable=false")
		p.sendNumbers("jobs", 0, 1)
		for want, options := range map[string]broker.WorkerOptions{
			"must begin with":                {DeadLetterTopic: "failed"},
			"group.enable=true":              {DeadLetterTopic: "dlq.closed"},
			"dead-letter topic dlq.a b":      {DeadLetterTopic: "dlq.a b"},
			"share.delivery.count.limit=100": {MaxDeliveries: 100},
			"RetryPeriod is -1s":             {RetryPeriod: -time.Second},
			"RetryDelay is -1s":              {RetryDelay: -time.Second},
			"is one of Topics":               {DeadLetterTopic: "jobs"},
		} {
			member := p.workers(options, func(actor.Context, broker.Job) { t.Error("got a job") })
			if expectError(t, ask[broker.Ready](p, member, broker.Await{}).Err, want); !p.log.Has(want) {
				t.Errorf("the log lacks %q", want)
			}
		}
		time.Sleep(15 * time.Second)
	})
}

func TestWorkersUseTheConfigsOfAnOperator(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		operator := startCluster(t, 1, broker.WithPrincipal("User:operator"), func(o *broker.Options) {
			o.Config.Access.ACLs, o.Config.Access.SuperUsers = true, "User:operator"
		})[0]
		operator.createTopic("jobs", 1)
		for _, options := range []broker.WorkerOptions{
			{From: broker.Latest, MaxDeliveries: 2, DeadLetterTopic: "dlq.jobs"}, {}, // which changes nothing
		} {
			member := operator.workers(options, nil)
			must(t, ask[broker.Ready](operator, member, broker.Await{}).Err)
			must(t, ask[broker.Stopped](operator, member, broker.Stop{}).Err)
		}
		if !operator.log.Has("keeping a config") {
			t.Error("the log lacks the config that was kept")
		}
		_, err := operator.admin().CreateACLs(t.Context(), kadm.NewACLs().Allow("User:ANONYMOUS").Topics("jobs").
			Groups("mailers").Operations(kadm.OpRead).ResourcePatternType(kadm.ACLPatternLiteral))
		must(t, err)

		p := newProgram(t, operator.network)
		p.kafka = p.system.Root.Spawn(broker.Remote(broker.RemoteOptions{
			Seeds: []string{"node-1:9092"}, Dial: p.network.DialContext,
		}))
		expectError(t, ask[broker.Ready](p, p.workers(broker.WorkerOptions{}, nil), broker.Await{}).Err, "Preconfigured")
		var calls atomic.Int64
		p.workers(broker.WorkerOptions{Preconfigured: true}, func(c actor.Context, job broker.Job) {
			calls.Add(1)
			c.Respond(job.Retry())
		})
		time.Sleep(10 * time.Second)
		operator.sendNumbers("jobs", 0, 1)
		if operator.deadLetters().expectNumbers(t, 0, 1); calls.Load() != 2 {
			t.Errorf("got %d deliveries, want 2", calls.Load())
		}
		if !p.log.Has("any delivery may be the last") {
			t.Error("the log of a member that cannot read the delivery limit lacks the failed deliveries")
		}
	})
}

func rejectJob(c actor.Context, job broker.Job) { c.Respond(job.Reject()) }

func TestDeadLettersKeepLargeRecords(t *testing.T) {
	random := make([]byte, 1<<20-100)
	rand.Read(random)
	for _, limited := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			p := startCluster(t, 1)[0]
			want := [][]byte{random, make([]byte, 500<<10)}
			if p.createTopic("jobs", 1); limited {
				p.createTopic("dlq.jobs", 1, "max.message.bytes=100000")
			}
			for _, value := range want {
				must(t, p.sendAll(broker.Send{Topic: "jobs", Key: []byte("k"), Value: value})[0].Err)
			}
			p.workers(broker.WorkerOptions{DeadLetterTopic: "dlq.jobs"}, rejectJob)
			dead := p.deadLetters()
			if eventually(t, "both are dead letters", func() bool { return len(dead.all()) == 2 }); limited {
				want[0] = nil
			}
			for i, got := range dead.all() {
				if !bytes.Equal(got.Value, want[i]) || want[i] != nil && string(got.Key) != "k" {
					t.Errorf("record %d has key %q and %d bytes, want %d", i, got.Key, len(got.Value), len(want[i]))
				}
			}
			if logged := p.log.Has("goes without content"); logged != limited {
				t.Errorf("dropped content is logged: %v, want %v", logged, limited)
			}
		})
	}
}

func TestDeadLettersAreBoundedAndOutlastTheirWriter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var faults kit.Faults
		var ranges atomic.Int32 // without repetitions
		var seen sync.Map
		p := startCluster(t, 1, broker.WithFaults(&faults), func(o *broker.Options) {
			o.Trace = func(who kit.Address, message any) {
				if m, is := message.(deadletter.Send); is && who.Name() == "letters" {
					if _, repeated := seen.Swap(m.First, nil); !repeated {
						ranges.Add(1)
					}
				}
			}
		})[0]
		p.createTopic("jobs", 1)
		p.sendNumbers("jobs", 0, 200)
		_, err := faults.Add(kit.Fault{Path: "**/group-dlq.jobs-*", Message: "group.Propose", Do: kit.Stall, Times: -1})
		must(t, err)
		p.workers(broker.WorkerOptions{DeadLetterTopic: "dlq.jobs", MaxPrefetch: -1}, rejectJob)
		if time.Sleep(20 * time.Second); ranges.Load() != 32 {
			t.Errorf("a writer that does not respond got %d ranges, want 32", ranges.Load())
		}

		// A writer that fails during a write may repeat it, so the writer fails only once it is idle.
		faults.Clear()
		dead := p.deadLetters()
		dead.expectNumbers(t, 0, 200)
		time.Sleep(time.Second)
		_, err = faults.Add(kit.Fault{Path: "**/letters", Message: "deadletter.Send"})
		must(t, err)
		_, err = p.admin().CreatePartitions(t.Context(), 1, "jobs")
		must(t, err)
		record := &kgo.Record{Topic: "jobs", Partition: 1, Value: []byte("200")}
		must(t, p.client(kgo.RecordPartitioner(kgo.ManualPartitioner())).ProduceSync(t.Context(), record).FirstErr())
		dead.expectNumbers(t, 0, 201)
	})
}
