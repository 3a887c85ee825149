package embedding

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
)

func (p *program) configureMailers(name, value string) {
	request := kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "mailers",
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: &value}},
	}}}
	_, err := request.RequestWith(p.t.Context(), p.client())
	must(p.t, err)
	time.Sleep(time.Second)
}

func TestDeliveryLimitThatWasSetBoundsTheAttempts(t *testing.T) {
	for name, test := range map[string]struct {
		option, want int
		config       string
		restarts     bool
	}{
		"by the program":   {option: 2, want: 40},
		"to the default":   {option: 5, want: 100},
		"by an operator":   {config: "3", want: 60},
		"across a restart": {option: 2, restarts: true, want: 40},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := startCluster(t, 1)[0]
				p.createTopic("jobs", 1)
				p.sendNumbers("jobs", 0, 20)
				if test.config != "" {
					p.configureMailers("share.delivery.count.limit", test.config)
				}
				var attempts atomic.Int32
				count, options := p.countJobEvents(), broker.WorkerOptions{MaxDeliveries: test.option}
				fail := func(c actor.Context, job broker.Job) {
					attempts.Add(1)
					retryJob(c, job)
				}
				member := p.workers(options, fail)
				if time.Sleep(10 * time.Second); test.restarts {
					must(t, ask[broker.Stopped](p, member, broker.Stop{}).Err)
					member = p.workers(options, fail)
				}
				time.Sleep(90 * time.Second)
				if err := ask[broker.Ready](p, member, broker.Await{}).Err; !errors.Is(err, broker.ErrStalled) {
					t.Errorf("got %v from Await while all jobs fail", err)
				}
				if time.Sleep(5 * time.Minute); int(attempts.Load()) != test.want || count(broker.GivenUp) != 20 {
					t.Errorf("got %d attempts and %d jobs given up, want %d and 20", attempts.Load(), count(broker.GivenUp), test.want)
				}
			})
		})
	}
}

func TestDeferredLastDeliveriesRunAfterASuccess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1)
		p.sendNumbers("jobs", 0, 20)
		var log jobLog
		options, handle := broker.WorkerOptions{MaxDeliveries: 2}, duringOutage(20*time.Second, &log, retryJob)
		member := p.workers(options, handle)
		time.Sleep(10 * time.Second)
		must(t, ask[broker.Stopped](p, member, broker.Stop{}).Err)
		p.workers(options, handle)
		time.Sleep(20 * time.Second)
		p.sendNumbers("jobs", 20, 21)
		if time.Sleep(2 * time.Second); log.count() != 20 {
			t.Errorf("%d of 21 jobs are done, want all but the one that has shown the outage", log.count())
		}
	})
}

func TestALastDeliveryAfterRetryAfterIsNotDeferred(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1)
		p.sendNumbers("jobs", 0, 2)
		var log jobLog
		p.workers(broker.WorkerOptions{MaxDeliveries: 2}, func(c actor.Context, job broker.Job) {
			switch {
			case job.Record.Offset == 0:
				retryJob(c, job)
			case job.Delivery == 1:
				c.Respond(job.RetryAfter(time.Second))
			default:
				log.done(c, job)
			}
		})
		if time.Sleep(10 * time.Second); log.count() != 1 {
			t.Error("the job that has asked for a pause of a second is not done after ten")
		}
	})
}

func TestAwaitFailsInAnOutageWithAnyKindOfPause(t *testing.T) {
	for name, test := range map[string]struct {
		period time.Duration
		handle func(actor.Context, broker.Job)
	}{
		"default":    {0, retryJob},
		"RetryAfter": {0, func(c actor.Context, job broker.Job) { c.Respond(job.RetryAfter(time.Minute)) }},
		"none": {-1, func(c actor.Context, job broker.Job) {
			time.Sleep(time.Second)
			retryJob(c, job)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := startCluster(t, 1)[0]
				p.createTopic("jobs", 1)
				p.sendNumbers("jobs", 0, 200)
				member := p.workers(broker.WorkerOptions{RetryPeriod: test.period}, test.handle)
				time.Sleep(90 * time.Second)
				if err := ask[broker.Ready](p, member, broker.Await{}).Err; !errors.Is(err, broker.ErrStalled) {
					t.Errorf("got %v from Await while all jobs fail", err)
				}
			})
		})
	}
}

func TestAnOutageUsesUpNoDeliveriesOfAnUnknownLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		operator := startCluster(t, 1, broker.WithPrincipal("User:operator"), func(o *broker.Options) {
			o.Config.Access.ACLs, o.Config.Access.SuperUsers = true, "User:operator"
		})[0]
		operator.createTopic("jobs", 1)
		operator.sendNumbers("jobs", 0, 20)
		operator.configureMailers("share.delivery.count.limit", "2")
		operator.configureMailers("share.auto.offset.reset", "earliest")
		_, err := operator.admin().CreateACLs(t.Context(), kadm.NewACLs().Allow("User:ANONYMOUS").Topics("jobs").
			Groups("mailers").Operations(kadm.OpRead).ResourcePatternType(kadm.ACLPatternLiteral))
		must(t, err)

		p := newProgram(t, operator.network)
		p.kafka = p.system.Root.Spawn(broker.Remote(broker.RemoteOptions{
			Seeds: []string{"node-1:9092"}, Dial: p.network.DialContext,
		}))
		var log jobLog
		p.workers(broker.WorkerOptions{Preconfigured: true}, duringOutage(time.Minute, &log, retryJob))
		if time.Sleep(2 * time.Minute); log.count() != 20 {
			t.Errorf("%d of 20 jobs are done after the outage", log.count())
		}
	})
}

// Chronik bounds the number of the records in flight, and not their distance.
func TestPausesThatFillAllLocksYieldOnlyWithADeadLetterTopic(t *testing.T) {
	for name, test := range map[string]struct {
		failEvery   int64
		deadLetters string
		done        int
	}{
		"one failing job":      {600, "", 599},
		"without dead letters": {4, "", 297},
		"with dead letters":    {4, "dlq.jobs", 450},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := startCluster(t, 1)[0]
				p.createTopic("jobs", 1)
				p.sendNumbers("jobs", 0, 600)
				p.configureMailers("share.partition.max.record.locks", "100")
				var log jobLog
				count := p.countJobEvents()
				p.workers(broker.WorkerOptions{DeadLetterTopic: test.deadLetters}, func(c actor.Context, job broker.Job) {
					if job.Record.Offset%test.failEvery == 0 {
						retryJob(c, job)
						return
					}
					log.done(c, job)
				})
				if time.Sleep(30 * time.Second); log.count() != test.done || count(broker.GivenUp) > 0 {
					t.Errorf("%d jobs are done and %d lost, want %d and 0", log.count(), count(broker.GivenUp), test.done)
				}
			})
		})
	}
}
