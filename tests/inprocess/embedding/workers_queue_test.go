package embedding

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/broker"
)

func TestDeadLettersAreTheDefaultAndHaveTheCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1)
		p.sendNumbers("jobs", 0, 4)
		errAddress, long := errors.New("no address"), strings.Repeat("ä", 600)
		var wrapped atomic.Int32
		p.system.EventStream.Subscribe(func(message any) {
			if e, is := message.(broker.MemberEvent); is && e.Kind == broker.DeadLettered && errors.Is(e.Err, errAddress) {
				wrapped.Add(1)
			}
		})
		causes := [][]error{{errAddress}, {errors.New("x" + long)}, {nil}, {errAddress, errors.New("no name")}}
		p.workersAsGiven(broker.WorkerOptions{Count: 4}, func(c actor.Context, job broker.Job) {
			c.Respond(job.Reject(causes[job.Record.Offset]...))
		})
		var dead collector
		p.group(broker.GroupOptions{Name: "audit", Topics: []string{"dlq.mailers"}}, dead.handle)
		eventually(t, "all are dead letters", func() bool { return len(dead.all()) == 4 })
		got := map[string]string{}
		for _, record := range dead.all() {
			for _, header := range record.Headers {
				if header.Key == "__dlq.errors.message" {
					got[string(record.Value)] = string(header.Value)
				}
			}
		}
		want := map[string]string{
			"0": "no address", "1": "x" + long[:1022], "2": "Offset rejected by client.", "3": "no address\nno name",
		}
		if fmt.Sprint(got) != fmt.Sprint(want) || wrapped.Load() != 2 {
			t.Errorf("got the messages %q, and %d events with the cause", got, wrapped.Load())
		}
	})
}

func TestWorkersThatWouldDropJobsNeedThePermission(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1)
		p.createTopic("dlq.others", 1, "errors.deadletterqueue.group.enable=false")
		for _, options := range []broker.WorkerOptions{{Name: "others"}, {Preconfigured: true}} {
			member := p.workersAsGiven(options, nil)
			expectError(t, ask[broker.Ready](p, member, broker.Await{}).Err, "AllowDropping")
			p.system.Root.Stop(member)
			options.AllowDropping = true
			must(t, ask[broker.Ready](p, p.workersAsGiven(options, nil), broker.Await{}).Err)
		}
	})
}

func TestTheDefaultKeepsTheDeadLetterTopicOfAGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1)
		for _, topic := range []string{"dlq.jobs", ""} {
			member := p.workersAsGiven(broker.WorkerOptions{DeadLetterTopic: topic}, rejectJob)
			must(t, ask[broker.Ready](p, member, broker.Await{}).Err)
		}
		p.sendNumbers("jobs", 0, 1)
		p.deadLetters().expectNumbers(t, 0, 1)
	})
}

func TestAnOperatorsTopicWithTheDefaultNameGetsNoCopies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1)
		p.createTopic("dlq.mailers", 1, "errors.deadletterqueue.group.enable=true")
		p.configureMailers("errors.deadletterqueue.topic.name", "dlq.mailers")
		p.sendNumbers("jobs", 0, 1)
		p.workersAsGiven(broker.WorkerOptions{}, rejectJob)
		var dead collector
		p.group(broker.GroupOptions{Name: "audit", Topics: []string{"dlq.mailers"}}, dead.handle)
		eventually(t, "there is a dead letter", func() bool { return len(dead.all()) == 1 })
		if value := dead.all()[0].Value; len(value) > 0 {
			t.Errorf("got a copy of the value %q", value)
		}
	})
}

func TestTheDefaultTopicFitsAnyGroupAndKeepsTheJobsOfAQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("jobs", 1, "queue.groups=billing/mail")
		long := strings.Repeat("x", 247)
		for group, topic := range map[string]string{"billing/mail": "dlq.billing-mail", long: "dlq." + long[:245]} {
			for start := range 3 {
				member := p.workersAsGiven(broker.WorkerOptions{Name: group}, nil)
				must(t, ask[broker.Ready](p, member, broker.Await{}).Err)
				must(t, ask[broker.Stopped](p, member, broker.Stop{}).Err)
				described, err := p.admin().DescribeTopicConfigs(t.Context(), topic)
				must(t, errors.Join(err, described[0].Err))
				if isUnlimited := slices.ContainsFunc(described[0].Configs, func(c kadm.Config) bool {
					return c.Key == "retention.ms" && c.MaybeValue() == "-1"
				}); isUnlimited != (group != long) {
					t.Errorf("the retention of %s is unlimited: %v", topic, isUnlimited)
				}
				if start == 1 { // The last start creates it again.
					_, err = p.admin().DeleteTopic(t.Context(), topic)
					must(t, err)
				}
			}
		}
	})
}

func TestAQueueReplacesOnlyTheDefaultPauses(t *testing.T) {
	for name, test := range map[string]struct {
		options     broker.WorkerOptions
		after       time.Duration
		least, most time.Duration
	}{
		"Retry":      {most: 900 * time.Millisecond},
		"RetryAfter": {after: time.Minute, least: time.Minute, most: 62 * time.Second},
		"RetryDelay": {options: broker.WorkerOptions{RetryDelay: 5 * time.Second}, least: 5 * time.Second, most: time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := startCluster(t, 1)[0]
				p.createTopic("jobs", 1, "queue.groups=mailers", "queue.backoff.ms=100", "queue.backoff.max.ms=100")
				p.sendNumbers("jobs", 0, 1)
				times := make(chan time.Time, 3)
				p.workersAsGiven(test.options, func(c actor.Context, job broker.Job) {
					switch times <- time.Now(); {
					case job.Delivery == 3:
						c.Respond(job.Done())
					case test.after > 0:
						c.Respond(job.RetryAfter(test.after))
					default:
						c.Respond(job.Retry())
					}
				})
				for before, i := <-times, 0; i < 2; i++ {
					now := <-times
					if pause := now.Sub(before); pause < max(test.least, 50*time.Millisecond) || pause > test.most {
						t.Errorf("got a pause of %v, want %v to %v", pause, test.least, test.most)
					}
					before = now
				}
			})
		})
	}
}

func TestWorkersDeclareAnOrderedQueue(t *testing.T) {
	for _, exists := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			p := startCluster(t, 1)[0]
			if exists {
				p.createTopic("jobs", 1, "queue.groups=others")
			}
			var mu sync.Mutex
			var done []string
			member := p.workersAsGiven(broker.WorkerOptions{Ordered: true, Count: 4}, func(c actor.Context, job broker.Job) {
				mu.Lock()
				defer mu.Unlock()
				if value := string(job.Record.Value); value == "a1" && job.Delivery < 3 {
					c.Respond(job.Retry())
				} else {
					done = append(done, value)
					c.Respond(job.Done())
				}
			})
			must(t, ask[broker.Ready](p, member, broker.Await{}).Err)
			var records []*kgo.Record
			for _, value := range []string{"c1", "a1", "a2", "b1"} {
				records = append(records, &kgo.Record{Topic: "jobs", Key: []byte(value[:1]), Value: []byte(value)})
			}
			records[0].Headers = []kgo.RecordHeader{
				{Key: "chronik.deliver.at", Value: fmt.Append(nil, time.Now().Add(20*time.Second).UnixMilli())},
			}
			must(t, p.client().ProduceSync(t.Context(), records...).FirstErr())
			eventually(t, "all jobs are done", func() bool {
				mu.Lock()
				defer mu.Unlock()
				return len(done) == 4
			})
			if want := []string{"b1", "a1", "a2", "c1"}; !slices.Equal(done, want) {
				t.Errorf("got %v, want %v", done, want)
			}
			described, err := p.admin().DescribeTopicConfigs(t.Context(), "jobs")
			must(t, err)
			for _, config := range described[0].Configs {
				if config.Key == "queue.groups" && exists && config.MaybeValue() != "others,mailers" {
					t.Errorf("got the groups %s", config.MaybeValue())
				}
			}
		})
	}
}
