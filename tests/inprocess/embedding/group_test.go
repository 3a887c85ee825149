package embedding

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
)

var billing = broker.GroupOptions{Name: "billing", Topics: []string{"orders"}}

func describeBilling(t *testing.T, client *kgo.Client) kmsg.ConsumerGroupDescribeResponseGroup {
	var response *kmsg.ConsumerGroupDescribeResponse
	eventually(t, "the group has a coordinator", func() bool {
		var err error
		response, err = (&kmsg.ConsumerGroupDescribeRequest{Groups: []string{"billing"}}).RequestWith(t.Context(), client)
		return err == nil
	})
	return response.Groups[0]
}

func awaitMembers(p *program, count int) {
	client := p.client()
	eventually(p.t, "the group is stable", func() bool {
		group := describeBilling(p.t, client)
		return group.State == "Stable" && len(group.Members) == count
	})
}

func committedByBilling(p *program) (sum int64) {
	offsets, err := p.admin().FetchOffsets(p.t.Context(), "billing")
	must(p.t, err)
	offsets.Each(func(o kadm.OffsetResponse) { sum += o.At })
	return sum
}

func TestEachProgramUsesItsOwnNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		programs := startCluster(t, 3)
		programs[0].createTopic("orders", 6)
		var got collector
		var batches [3]atomic.Int64
		for i, p := range programs {
			p.group(billing, func(c actor.Context, batch broker.Batch) {
				batches[i].Add(1)
				got.handle(c, batch)
			})
		}
		awaitMembers(programs[0], 3)
		for i, p := range programs {
			p.sendNumbers("orders", 200*i, 200*(i+1))
		}
		got.expectNumbers(t, 0, 600)
		for i := range batches {
			if batches[i].Load() == 0 {
				t.Errorf("program %d got no batch", i)
			}
		}
		if sum := committedByBilling(programs[1]); sum != 600 {
			t.Errorf("committed %d records, want 600", sum)
		}
	})
}

func TestChildThatEndsContinuesAfterItsLastDone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("orders", 2)
		p.sendNumbers("orders", 0, 300)
		var got collector
		var calls atomic.Int64
		options := billing
		options.MaxRecords = 7
		p.group(options, func(c actor.Context, batch broker.Batch) {
			if len(batch.Records) > 7 {
				t.Errorf("got a batch of %d records", len(batch.Records))
			}
			switch calls.Add(1) % 5 {
			case 0:
				panic("before Done")
			case 1:
				got.handle(c, batch)
				panic("after Done")
			case 2:
				got.handle(c, batch)
				c.Respond(batch.Done()) // must not commit the next batch
			case 3:
				c.Stop(c.Self())
			default:
				got.handle(c, batch)
			}
		})
		got.expectNumbers(t, 0, 300)
		if !p.log.Has("group_test.go") {
			t.Error("the log lacks the stack trace of the panic")
		}
	})
}

func TestPartitionIsHandedOverAfterItsChildHasFinished(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("orders", 4)
		p.sendNumbers("orders", 0, 400)
		var got collector
		var busy [4]atomic.Int32
		options := billing
		options.MaxRecords = 5
		slow := func(c actor.Context, batch broker.Batch) {
			if busy[batch.Partition.Index].Add(1) > 1 {
				t.Errorf("two children work on %s", batch.Partition)
			}
			time.Sleep(3 * time.Second)
			busy[batch.Partition.Index].Add(-1)
			got.handle(c, batch)
		}
		first := p.group(options, slow)
		time.Sleep(10 * time.Second)
		p.group(options, slow)
		awaitMembers(p, 2)
		must(t, ask[broker.Stopped](p, first, broker.Stop{}).Err)
		got.expectNumbers(t, 0, 400)
	})
}

func TestGroupIsSharedWithKafkaClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("orders", 4)
		var got collector
		must(t, ask[broker.Ready](p, p.group(billing, got.handle), broker.Await{}).Err)
		other := p.client(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
		awaitMembers(p, 2)
		p.sendNumbers("orders", 0, 200)
		time.Sleep(10 * time.Second)
		ours := len(got.all())
		if ours == 0 || ours == 200 {
			t.Fatalf("the actors got %d of 200 records, want a part", ours)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for theirs := 0; ours+theirs != 200; {
			fetches := other.PollFetches(ctx)
			must(t, fetches.Err())
			theirs += fetches.NumRecords()
		}
	})
}

func TestLatestSkipsOnlyWhatCameBeforeTheGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("orders", 3)
		p.sendNumbers("orders", 0, 100)
		var got collector
		options := billing
		options.From = broker.Latest
		first := p.group(options, got.handle)
		time.Sleep(10 * time.Second)
		must(t, p.system.Root.StopFuture(first).Wait())
		p.sendNumbers("orders", 100, 200)
		p.group(options, got.handle)
		got.expectNumbers(t, 100, 200)
	})
}

func TestRecordsThatWereDeletedUnreadAreLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("orders", 1)
		p.sendNumbers("orders", 0, 100)
		at := func(offset int64) (offsets kadm.Offsets) {
			offsets.AddOffset("orders", 0, offset, -1)
			return offsets
		}
		must(t, p.admin().CommitAllOffsets(t.Context(), "billing", at(10)))
		_, err := p.admin().DeleteRecords(t.Context(), at(40))
		must(t, err)
		var got collector
		options := billing
		options.From = broker.Latest
		p.group(options, got.handle)
		got.expectNumbers(t, 40, 100)
		if !p.log.Has("deleted before the group consumed them") {
			t.Error("the log does not mention the deleted records")
		}
	})
}

func TestStoppingTheNodeLetsItsGroupsFinish(t *testing.T) {
	for name, stop := range map[string]func(*program) error{
		"by message": func(p *program) error { return ask[broker.Stopped](p, p.kafka, broker.Stop{}).Err },
		"by host":    func(p *program) error { return p.system.Root.StopFuture(p.kafka).Wait() },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				programs := startCluster(t, 3)
				p, other := programs[0], programs[1]
				p.createTopic("orders", 1)
				p.createTopic("invoices", 3)
				p.sendNumbers("orders", 0, 1)
				var begun atomic.Bool
				p.group(billing, func(c actor.Context, batch broker.Batch) {
					begun.Store(true)
					time.Sleep(time.Second)
					c.Send(p.kafka, broker.Send{Topic: "invoices", Value: []byte("0")})
					c.Respond(batch.Done())
				})
				eventually(t, "the child works", begun.Load)
				must(t, stop(p))
				time.Sleep(5 * time.Second)
				if state, sum := describeBilling(t, other.client()).State, committedByBilling(other); state != "Empty" || sum != 1 {
					t.Errorf("the group is %s at offset %d, want Empty at 1", state, sum)
				}
				var got collector
				other.group(broker.GroupOptions{Name: "mail", Topics: []string{"invoices"}}, got.handle)
				got.expectNumbers(t, 0, 1)
			})
		})
	}
}

func TestStopReportsAnUnfinishedBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("orders", 1)
		p.sendNumbers("orders", 0, 1)
		group := p.group(billing, func(actor.Context, broker.Batch) {})
		eventually(t, "the missing Done is logged", func() bool { return p.log.Has("has not responded") })
		expectError(t, ask[broker.Stopped](p, group, broker.Stop{}).Err, "orders-0 was not finished")
		if sum := committedByBilling(p); sum != 0 {
			t.Errorf("committed offset %d", sum)
		}
	})
}

func expectError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got the error %v, want one with %q", err, text)
	}
}

func TestInvalidOptionsAreNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		child := func(broker.Partition) *actor.Props { return nil }
		for text, props := range map[string]*actor.Props{
			"Child is nil":  broker.Group(p.kafka, billing),
			"Name is empty": broker.Group(p.kafka, broker.GroupOptions{Child: child, Topics: billing.Topics}),
			"Topics needs":  broker.Group(p.kafka, broker.GroupOptions{Child: child, Name: "billing"}),
			"PID":           broker.Group(nil, billing),
			"HOST:PORT":     broker.Remote(broker.RemoteOptions{Seeds: []string{"kafka"}}),
			"brotli":        broker.Remote(broker.RemoteOptions{Seeds: []string{"kafka:1"}, Producer: broker.ProducerOptions{Compression: "brotli"}}),
		} {
			expectError(t, ask[broker.Ready](p, p.system.Root.Spawn(props), broker.Await{}).Err, text)
		}
	})
}

func forward(batch broker.Batch, topic string) broker.Done {
	var output []broker.Send
	for _, record := range batch.Records {
		output = append(output, broker.Send{Topic: topic, Key: record.Key, Value: record.Value})
	}
	return batch.Done(output...)
}

func TestExactlyOnceDiscardsTheOutputOfFailedBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		programs := startCluster(t, 3)
		programs[0].createTopic("orders", 3)
		programs[0].createTopic("invoices", 4, "max.message.bytes=200") // batches have to be split
		programs[0].sendNumbers("orders", 0, 600)
		options := billing
		options.ExactlyOnce, options.MaxRecords = true, 60
		var calls atomic.Int64
		for _, p := range programs {
			p.group(options, func(c actor.Context, batch broker.Batch) {
				time.Sleep(time.Second)
				done := forward(batch, "invoices")
				switch calls.Add(1) % 4 {
				case 1:
					done.Output = append(done.Output, broker.Send{Topic: "invoices", Value: make([]byte, 300)})
				case 2:
					panic("before Done")
				}
				c.Respond(done)
			})
		}
		var committed, all collector
		programs[1].group(broker.GroupOptions{Name: "mail", Topics: []string{"invoices"}}, committed.handle)
		programs[2].group(broker.GroupOptions{Name: "all", Topics: []string{"invoices"}, ReadUncommitted: true}, all.handle)
		committed.expectNumbers(t, 0, 600)
		if n := len(all.all()); n <= 600 {
			t.Errorf("read %d uncommitted records, want aborted ones too", n)
		}
	})
}

func TestOutputWithoutExactlyOnceCommitsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("orders", 1)
		p.sendNumbers("orders", 0, 10)
		p.group(billing, func(c actor.Context, batch broker.Batch) { c.Respond(forward(batch, "invoices")) })
		eventually(t, "the mistake is logged", func() bool { return p.log.Has("needs ExactlyOnce") })
		time.Sleep(time.Second)
		if sum := committedByBilling(p); sum != 0 {
			t.Errorf("committed offset %d", sum)
		}
	})
}
