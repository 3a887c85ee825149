package embedding

import (
	"errors"
	"maps"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/broker"
)

// groupEvents keeps the events of the members of a program.
type groupEvents struct {
	sync.Mutex
	events []broker.MemberEvent
}

func (p *program) groupEvents() *groupEvents {
	l := new(groupEvents)
	p.system.EventStream.Subscribe(func(message any) {
		if event, is := message.(broker.MemberEvent); is {
			l.Lock()
			defer l.Unlock()
			l.events = append(l.events, event)
		}
	})
	return l
}

func (l *groupEvents) of(kind broker.EventKind) []broker.MemberEvent {
	l.Lock()
	defer l.Unlock()
	return slices.DeleteFunc(slices.Clone(l.events), func(e broker.MemberEvent) bool { return e.Kind != kind })
}

// startOrders returns a program with a topic of one partition, whose values are their offsets.
func startOrders(t *testing.T, records int) (*program, *groupEvents) {
	p := startCluster(t, 1)[0]
	p.createTopic("orders", 1)
	p.sendNumbers("orders", 0, records)
	return p, p.groupEvents()
}

func hasOffset(batch broker.Batch, offset int64) bool {
	return slices.ContainsFunc(batch.Records, func(r broker.Record) bool { return r.Offset == offset })
}

// expectStall returns the status of the only partition of a member that is stalled.
func expectStall(p *program, group *actor.PID, cause string) broker.PartitionStatus {
	p.t.Helper()
	err := ask[broker.Ready](p, group, broker.Await{}).Err
	status := ask[broker.MemberStatus](p, group, broker.Describe{})
	if !errors.Is(err, broker.ErrStalled) || !errors.Is(status.Err, broker.ErrStalled) || len(status.Partitions) != 1 {
		p.t.Fatalf("got the error %v and the status %+v, want one stalled partition", err, status)
	}
	expectError(p.t, err, cause)
	expectError(p.t, status.Partitions[0].Err, cause)
	return status.Partitions[0]
}

func expectCaughtUp(p *program, group *actor.PID) {
	p.t.Helper()
	eventually(p.t, "the member has caught up", func() bool {
		status := ask[broker.MemberStatus](p, group, broker.Describe{})
		return status.Err == nil && len(status.Partitions) > 0 &&
			!slices.ContainsFunc(status.Partitions, func(s broker.PartitionStatus) bool {
				return s.Lag != 0 || s.Err != nil || s.Attempt != 0 || !s.Since.IsZero()
			})
	})
	must(p.t, ask[broker.Ready](p, group, broker.Await{}).Err)
}

func TestUnansweredBatchIsReportedWithItsLag(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, events := startOrders(t, 10)
		resume, began := make(chan struct{}), time.Now()
		group := p.group(billing, func(c actor.Context, batch broker.Batch) {
			<-resume
			c.Respond(batch.Done())
		})
		time.Sleep(30 * time.Second)
		must(t, ask[broker.Ready](p, group, broker.Await{}).Err)
		for range 30 { // more than is prefetched
			must(t, p.sendAll(broker.Send{Topic: "orders", Value: make([]byte, 100_000)})[0].Err)
		}
		time.Sleep(40 * time.Second)
		status := ask[broker.MemberStatus](p, group, broker.Describe{})
		if expectError(t, status.Err, "no response"); !errors.Is(status.Err, broker.ErrStalled) {
			t.Fatalf("got %+v, want a stall", status)
		}
		s := status.Partitions[0]
		if s.Committed != 0 || s.End != 40 || s.Lag != 40 || s.Attempt != 1 || s.Since.Sub(began).Abs() > 5*time.Second {
			t.Errorf("got %+v, want a lag of 40 since %v", s, began)
		}
		if got := events.of(broker.Unanswered); len(got) != 1 || got[0].Group != "billing" || got[0].Partition != s.Partition {
			t.Errorf("got the events %+v, want one", got)
		}
		close(resume)
		expectCaughtUp(p, group)
		if time.Sleep(time.Second); len(events.of(broker.Recovered)) != 1 {
			t.Error("the recovery was not reported once")
		}
	})
}

func TestAwaitFailsOnlyWhenABatchIsOverdue(t *testing.T) {
	for name, test := range map[string]struct {
		handover, limit time.Duration
		crashes         int
	}{
		"by default":           {0, 10 * time.Minute, 0},
		"after two crashes":    {0, 10 * time.Minute, 2},
		"with HandoverTimeout": {12 * time.Minute, 12 * time.Minute, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p, _ := startOrders(t, 10)
				options := billing
				options.HandoverTimeout = test.handover
				group := p.group(options, func(_ actor.Context, batch broker.Batch) {
					if batch.Attempt <= test.crashes {
						panic("not yet")
					}
				})
				for range test.limit / (20 * time.Second) {
					must(t, ask[broker.Ready](p, group, broker.Await{}).Err)
					time.Sleep(20 * time.Second)
				}
				time.Sleep(20 * time.Second)
				expectStall(p, group, "no response")
			})
		})
	}
}

func TestPoisonRecordIsIsolatedAndNotSkipped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, events := startOrders(t, 1000)
		var got collector
		var fixed atomic.Bool
		var repeats atomic.Int64
		group := p.group(billing, func(c actor.Context, batch broker.Batch) {
			if hasOffset(batch, 500) && !fixed.Load() {
				repeats.Add(500 - batch.Records[0].Offset)
				panic("cannot parse")
			}
			got.handle(c, batch)
		})
		time.Sleep(30 * time.Second)
		must(t, ask[broker.Ready](p, group, broker.Await{}).Err)
		time.Sleep(time.Minute)
		s, crashes := expectStall(p, group, "cannot parse"), events.of(broker.Crashed)
		if last := crashes[len(crashes)-1]; s.Committed != 500 || s.Lag != 500 || s.Attempt != len(crashes)+1 ||
			last.Offset != 500 || last.Attempt != len(crashes) || committedByBilling(p) != 500 || repeats.Load() > 1200 {
			t.Errorf("got %+v and %+v after %d crashes and %d repeated records", s, last, len(crashes), repeats.Load())
		}
		fixed.Store(true)
		got.expectNumbers(t, 0, 1000)
		expectCaughtUp(p, group)
	})
}

func TestBatchTimeoutReplacesAChildThatBlocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, events := startOrders(t, 10)
		var got collector
		resume, options := make(chan struct{}), billing
		options.BatchTimeout = 3 * time.Second
		group := p.group(options, func(c actor.Context, batch broker.Batch) {
			if batch.Records[0].Offset == 0 && batch.Attempt < 3 {
				<-resume
				c.Respond(batch.Done()) // is too late to count
				return
			}
			got.handle(c, batch)
		})
		got.expectNumbers(t, 0, 10)
		close(resume)
		expectCaughtUp(p, group)
		if got := events.of(broker.TimedOut); len(got) != 2 || got[1].Attempt != 2 {
			t.Errorf("got the events %+v, want two", got)
		}
		must(t, ask[broker.Stopped](p, group, broker.Stop{}).Err)
	})
}

// inBothModes runs a test with a dead-letter topic, without and with ExactlyOnce.
func inBothModes(t *testing.T, test func(*testing.T, broker.GroupOptions)) {
	for name, exactlyOnce := range map[string]bool{"at least once": false, "exactly once": true} {
		options := billing
		options.ExactlyOnce, options.DeadLetterTopic = exactlyOnce, "dlq.orders"
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { test(t, options) }) })
	}
}

func TestDeadLetterTopicGetsExactlyThePoisonRecord(t *testing.T) {
	inBothModes(t, func(t *testing.T, options broker.GroupOptions) {
		p, events := startOrders(t, 77)
		must(t, p.sendAll(broker.Send{Topic: "orders", Key: []byte("k"), Value: []byte("poison"), Headers: []broker.Header{
			{Key: "trace", Value: []byte("7")}, {Key: "__dlq.errors.offset", Value: []byte("old")},
		}})[0].Err)
		p.sendNumbers("orders", 77, 200)
		var got collector
		options.MaxAttempts = 2
		group := p.group(options, func(c actor.Context, batch broker.Batch) {
			if hasOffset(batch, 77) {
				panic("cannot parse")
			}
			got.handle(c, batch)
		})
		got.expectNumbers(t, 0, 200)
		expectCaughtUp(p, group)
		letters, reported := p.readTopic("dlq.orders"), events.of(broker.DeadLettered)
		if len(letters) != 1 || len(reported) != 1 || reported[0].Offset != 77 {
			t.Fatalf("got %d dead letters and the events %+v, want one each", len(letters), reported)
		}
		headers := map[string]string{}
		for _, h := range letters[0].Headers {
			headers[h.Key] += string(h.Value)
		}
		want := map[string]string{
			"trace": "7", "__dlq.errors.topic": "orders", "__dlq.errors.partition": "0", "__dlq.errors.offset": "77",
			"__dlq.errors.group": "billing", "__dlq.errors.message": "the child has panicked: cannot parse",
			"__dlq.errors.delivery.count": strconv.Itoa(len(events.of(broker.Crashed))),
		}
		if string(letters[0].Key) != "k" || string(letters[0].Value) != "poison" || !maps.Equal(headers, want) {
			t.Errorf("got the dead letter %q with %v, want %v", letters[0].Value, headers, want)
		}
		if n := ask[broker.MemberStatus](p, group, broker.Describe{}).Partitions[0].GivenUp; n != 1 {
			t.Errorf("the status has %d records that were given up", n)
		}
	})
}

func TestDeadLetterTopicThatRefusesTheRecordStallsThePartition(t *testing.T) {
	inBothModes(t, func(t *testing.T, options broker.GroupOptions) {
		p, _ := startOrders(t, 20)
		p.createTopic("dlq.orders", 1, "max.message.bytes=100")
		group := p.group(options, func(c actor.Context, batch broker.Batch) {
			if hasOffset(batch, 9) {
				c.Respond(batch.Reject(9, errors.New("no such customer")))
				return
			}
			c.Respond(batch.Done())
		})
		time.Sleep(90 * time.Second)
		if s := expectStall(p, group, "dead-letter topic dlq.orders"); s.Committed != 9 || committedByBilling(p) != 9 {
			t.Errorf("got %+v, want the offset 9", s)
		}
		_, err := p.admin().AlterTopicConfigs(t.Context(),
			[]kadm.AlterConfig{{Name: "max.message.bytes", Value: new("10000")}}, "dlq.orders")
		must(t, err)
		expectCaughtUp(p, group)
		if letters := p.readTopic("dlq.orders"); len(letters) != 1 || string(letters[0].Value) != "9" {
			t.Errorf("got the dead letters %v, want the record 9", letters)
		}
	})
}

func TestDefaultAttemptsOutlastAnOutageOfFiveMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, events := startOrders(t, 101)
		var got collector
		back, options := time.Now().Add(5*time.Minute+10*time.Second), billing
		options.DeadLetterTopic = "dlq.orders"
		group := p.group(options, func(c actor.Context, batch broker.Batch) {
			if time.Now().Before(back) || hasOffset(batch, 100) {
				c.Respond(batch.Retry())
				return
			}
			got.handle(c, batch)
		})
		time.Sleep(10 * time.Minute)
		got.expectNumbers(t, 0, 100)
		expectCaughtUp(p, group)
		if given := events.of(broker.DeadLettered); len(given) != 1 || given[0].Offset != 100 {
			t.Errorf("gave up %+v, want only the poison record", given)
		}
	})
}

func TestChildThatCannotStartGivesUpNoRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, events := startOrders(t, 1)
		options := billing
		options.DeadLetterTopic, options.MaxAttempts = "dlq.orders", 1
		options.Child = func(broker.Partition) *actor.Props {
			return actor.PropsFromFunc(func(c actor.Context) {
				if _, is := c.Message().(*actor.Started); is {
					time.Sleep(time.Second)
					panic("no database")
				}
			})
		}
		group := p.system.Root.Spawn(broker.Group(p.kafka, options))
		time.Sleep(90 * time.Second)
		if s := expectStall(p, group, "no database"); s.Lag != 1 || len(events.of(broker.DeadLettered)) > 0 {
			t.Errorf("got %+v, want the record to wait", s)
		}
	})
}

func TestSingleCrashWithoutRecordsDoesNotStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, events := startOrders(t, 0)
		var crashed atomic.Bool
		options := billing
		options.Child = func(broker.Partition) *actor.Props {
			return actor.PropsFromFunc(func(actor.Context) {
				if !crashed.Swap(true) {
					panic("once")
				}
			})
		}
		group := p.system.Root.Spawn(broker.Group(p.kafka, options))
		for range 20 {
			time.Sleep(5 * time.Second)
			must(t, ask[broker.Ready](p, group, broker.Await{}).Err)
		}
		if len(events.of(broker.Crashed)) != 1 || len(events.of(broker.Recovered)) != 1 {
			t.Errorf("got the events %+v, want a crash and a recovery", events.events)
		}
	})
}

func TestPartsOfABatchAreCommittedWithTheirOutput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, events := startOrders(t, 51)
		p.createTopic("invoices", 1, "max.message.bytes=1000")
		options := billing
		options.ExactlyOnce, options.DeadLetterTopic, options.MaxAttempts = true, "dlq.orders", 2
		group := p.group(options, func(c actor.Context, batch broker.Batch) {
			first, part := batch.Records[0].Offset, batch
			part.Records = batch.Records[:min(len(batch.Records), 7)]
			output := forward(part, "invoices").Output
			if hasOffset(part, 50) {
				output[len(output)-1].Value = make([]byte, 2000)
			}
			if first == 14 && batch.Attempt == 1 {
				c.Respond(batch.DoneBefore(first))
				return
			}
			c.Respond(batch.DoneBefore(first+7, output...))
		})
		var got collector
		p.group(broker.GroupOptions{Name: "mail", Topics: []string{"invoices"}}, got.handle)
		got.expectNumbers(t, 0, 50)
		expectCaughtUp(p, group)
		if time.Sleep(time.Second); len(events.of(broker.Retried)) != 1 || len(events.of(broker.DeadLettered)) != 1 {
			t.Errorf("got the events %+v, want one retry, and one record given up for its output", events.events)
		}
	})
}

func TestRecordsThatTheChildHasReorderedAreFetchedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, _ := startOrders(t, 100)
		var got collector
		var reordered atomic.Bool
		p.group(billing, func(c actor.Context, batch broker.Batch) {
			if !reordered.Swap(true) {
				slices.Reverse(batch.Records)
				c.Respond(batch.Retry())
				return
			}
			got.handle(c, batch)
		})
		got.expectNumbers(t, 0, 100)
	})
}

func TestPartitionThatWaitsForARetryIsHandedOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, _ := startOrders(t, 10)
		first := p.group(billing, func(c actor.Context, batch broker.Batch) { c.Respond(batch.RetryAfter(time.Hour)) })
		time.Sleep(70 * time.Second)
		if s := expectStall(p, first, "another attempt"); s.Attempt != 2 {
			t.Errorf("got %+v, want the second attempt to wait", s)
		}
		var got collector
		p.group(billing, got.handle)
		must(t, ask[broker.Stopped](p, first, broker.Stop{}).Err)
		got.expectNumbers(t, 0, 10)
	})
}

func TestSubscribersCannotHarmAMemberAndEventsAreMerged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, events := startOrders(t, 1)
		resume := make(chan struct{})
		p.system.EventStream.Subscribe(func(message any) {
			if _, is := message.(broker.MemberEvent); is {
				<-resume
				panic("in a subscriber")
			}
		})
		var got collector
		p.group(billing, func(c actor.Context, batch broker.Batch) {
			if batch.Attempt <= 900 {
				c.Respond(batch.RetryAfter(0))
				return
			}
			got.handle(c, batch)
		})
		got.expectNumbers(t, 0, 1)
		close(resume)
		time.Sleep(time.Second)
		retries, sum := events.of(broker.Retried), 0
		for _, event := range retries {
			sum += event.Count
		}
		if last := events.events[len(events.events)-1]; sum != 900 || len(retries) > 202 || last.Kind != broker.Recovered {
			t.Errorf("got %d events for %d retries and then %+v, want at most 202 for 900", len(retries), sum, last)
		}
	})
}

func TestInvalidFailureOptionsAreNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		for text, o := range map[string]broker.GroupOptions{
			"BatchTimeout is":         {BatchTimeout: -1},
			"MaxAttempts is":          {MaxAttempts: -1},
			"needs a DeadLetterTopic": {MaxAttempts: 3},
			"is one of Topics":        {DeadLetterTopic: "orders"},
			"not a topic name":        {DeadLetterTopic: "dead letters"},
			"InstanceID is":           {InstanceID: " "},
		} {
			o.Name, o.Topics = billing.Name, billing.Topics
			expectError(t, ask[broker.Ready](p, p.group(o, nil), broker.Await{}).Err, text)
		}
	})
}

func TestMissingRightsStallAPartitionAndGiveUpNoRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		programs := startCluster(t, 3, broker.WithTopic("orders", 1), func(o *broker.Options) {
			o.Config.Access.ACLs, o.Config.Access.SuperUsers = true, "User:admin"
			broker.WithPrincipal([]string{"User:admin", "User:app", ""}[o.Config.NodeID-1])(o)
		})
		admin, app := programs[0].admin(), programs[1]
		programs[0].createTopic("invoices", 1)
		programs[0].sendNumbers("orders", 0, 10)
		allow := func(acl *kadm.ACLBuilder, operation kadm.ACLOperation) {
			acl.Allow("User:app").Operations(operation).ResourcePatternType(kadm.ACLPatternPrefixed)
			results, err := admin.CreateACLs(t.Context(), acl)
			must(t, errors.Join(err, results[0].Err))
		}
		allow(kadm.NewACLs().Groups("billing"), kadm.OpRead)
		allow(kadm.NewACLs().TransactionalIDs("billing/"), kadm.OpWrite)
		allow(kadm.NewACLs().Topics("orders"), kadm.OpDescribe)
		options, events := billing, app.groupEvents()
		options.ExactlyOnce, options.DeadLetterTopic, options.MaxAttempts = true, "dlq.orders", 1
		group := app.group(options, func(c actor.Context, batch broker.Batch) { c.Respond(forward(batch, "invoices")) })
		time.Sleep(80 * time.Second)
		expectStall(app, group, "TOPIC_AUTHORIZATION_FAILED")
		allow(kadm.NewACLs().Topics("orders"), kadm.OpRead)
		allow(kadm.NewACLs().Topics("dlq."), kadm.OpAll)
		time.Sleep(80 * time.Second)
		expectStall(app, group, "invoices")
		allow(kadm.NewACLs().Topics("invoices"), kadm.OpWrite)
		expectCaughtUp(app, group)
		if n := len(programs[0].readTopic("invoices")); n != 10 || len(events.of(broker.DeadLettered)) > 0 {
			t.Errorf("got %d invoices and gave up %+v, want 10 and nothing", n, events.of(broker.DeadLettered))
		}
	})
}

func TestPartitionWithoutALeaderIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		programs := startCluster(t, 3)
		p := programs[0]
		p.placeTopic("orders", 3)
		var got collector
		group := p.group(billing, got.handle)
		expectCaughtUp(p, group)
		must(t, ask[broker.Stopped](programs[2], programs[2].kafka, broker.Stop{}).Err)
		time.Sleep(90 * time.Second)
		expectStall(p, group, "fetch records")
	})
}

func TestStartOfAChildDoesNotCountAgainstItsFirstBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, events := startOrders(t, 10)
		var got collector
		options := billing
		options.BatchTimeout, options.DeadLetterTopic, options.MaxAttempts = 3*time.Second, "dlq.orders", 1
		options.Child = func(broker.Partition) *actor.Props {
			return actor.PropsFromFunc(func(c actor.Context) {
				switch m := c.Message().(type) {
				case *actor.Started:
					time.Sleep(2 * time.Second)
				case broker.Batch:
					time.Sleep(2 * time.Second)
					got.handle(c, m)
				}
			})
		}
		expectCaughtUp(p, p.system.Root.Spawn(broker.Group(p.kafka, options)))
		if late, given := events.of(broker.TimedOut), events.of(broker.DeadLettered); len(late)+len(given) > 0 {
			t.Fatalf("got %d timeouts and %d dead letters, want none", len(late), len(given))
		}
		got.expectNumbers(t, 0, 10)
	})
}
