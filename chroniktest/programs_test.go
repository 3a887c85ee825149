package chroniktest_test

import (
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/chroniktest"
)

// pipeline copies orders to invoices exactly once, and has workers save the invoices.
func pipeline(mailed *chroniktest.Ledger) func(*chroniktest.Process) error {
	copier := actor.PropsFromFunc(func(c actor.Context) {
		if batch, is := c.Message().(broker.Batch); is {
			var invoices []broker.Send
			for _, order := range batch.Records {
				invoices = append(invoices, broker.Send{Topic: "invoices", Key: order.Key, Value: order.Value})
			}
			c.Respond(batch.Done(invoices...))
		}
	})
	return func(p *chroniktest.Process) error {
		kafka := p.Spawn(p.Kafka())
		p.Spawn(broker.Group(kafka, broker.GroupOptions{
			Name: "billing", Topics: []string{"orders"}, ExactlyOnce: true,
			Child: func(broker.Partition) *actor.Props { return copier },
		}))
		p.Spawn(broker.Workers(kafka, broker.WorkerOptions{
			Name: "mail", Topics: []string{"invoices"}, Count: 4, MaxDeliveries: 10,
			Worker: actor.PropsFromFunc(func(c actor.Context) {
				if job, is := c.Message().(broker.Job); is && mailed.Save(p.Context(), job.Record.Key, job.Record.Value) == nil {
					c.Respond(job.Done())
				}
			}),
		}))
		for ; p.Context().Err() == nil; time.Sleep(time.Second) {
			p.System().Root.Send(kafka, broker.Send{Topic: "heartbeats"})
		}
		return nil
	}
}

var pipelineTopics = chroniktest.Topics(2, "orders", "invoices", "heartbeats")

func TestFaultsReachTheActorsOfAnApplication(t *testing.T) {
	for name, start := range map[string]func(*chroniktest.Broker, func(*chroniktest.Process) error) (restart func()){
		"embedded": func(b *chroniktest.Broker, main func(*chroniktest.Process) error) func() {
			b.Embed(main)
			return func() { b.Restart() }
		},
		"remote": func(b *chroniktest.Broker, main func(*chroniktest.Process) error) func() {
			return b.Go("shop", main).Restart
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b, mailed := chroniktest.Start(t, chroniktest.Nodes(3), pipelineTopics), new(chroniktest.Ledger)
				restart := start(b, pipeline(mailed))
				orders := b.Feed("orders")
				for _, target := range []chroniktest.Target{
					chroniktest.Child("billing"), chroniktest.Child("mail"), chroniktest.Member("billing"),
					chroniktest.Member("mail"), chroniktest.Producer(), chroniktest.LeaderOf("invoices", 1),
					chroniktest.Actor(2, "broker/storage/wal"),
				} {
					time.Sleep(time.Second)
					b.Crash(target).AwaitRestart()
				}
				b.On(kmsg.EndTxn).DropResponse(1).AwaitFired()
				restart()
				b.AssertExactlyOnce(orders, b.Stored("invoices"))
				b.AssertNoneLost(orders, mailed)
			})
		})
	}
}

func TestAnEmbeddedNodeIsFoundUnderItsNewPath(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, ordersTopic)
		b.Embed(func(p *chroniktest.Process) error {
			p.Spawn(actor.PropsFromFunc(func(c actor.Context) {
				switch c.Message().(type) {
				case *actor.Started, *actor.Terminated:
					if p.Context().Err() == nil {
						c.Spawn(p.Kafka())
					}
				}
			}, actor.WithSupervisor(actor.NewOneForOneStrategy(0, 0, func(any) actor.Directive {
				return actor.StopDirective
			}))))
			return nil
		})
		sent := b.Feed("orders")
		b.Crash(chroniktest.Actor(1, "broker/storage/wal")).AwaitRestart()
		b.AssertExactlyOnce(sent, b.Stored("orders"))
	})
}

func TestAttachReachesTheActorsOfTheTest(t *testing.T) {
	chroniktest.InVirtualTime(t, func(t *testing.T) {
		quiet := func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }
		b, system := chroniktest.Start(t, ordersTopic), actor.NewActorSystem(actor.WithLoggerFactory(quiet))
		b.Attach(system)
		kafka := system.Root.Spawn(broker.Remote(broker.RemoteOptions{Seeds: b.Addrs(), Dial: b.Dial}))
		defer system.Root.Stop(kafka)
		fault := b.Crash(chroniktest.Producer())
		system.Root.Send(kafka, broker.Send{Topic: "orders"})
		fault.AwaitFired()
	})
}

func TestAProgramIsKilledCutOffAndRestarted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, ordersTopic)
		var starts, acknowledged, afterKill atomic.Int64
		program := b.Go("shop", func(p *chroniktest.Process) error {
			run, client := starts.Add(1), p.Client()
			if run == 1 {
				return errors.New("the first start fails")
			}
			for ; p.Context().Err() == nil; time.Sleep(time.Second) {
				if client.ProduceSync(p.Context(), &kgo.Record{Topic: "orders"}).FirstErr() == nil {
					acknowledged.Add(1)
				}
				if run == 3 {
					return nil
				}
			}
			if _, err := p.Dial(t.Context(), "tcp", b.Addrs()[0]); err == nil {
				afterKill.Add(1)
			}
			return nil
		})
		state := func() string {
			return fmt.Sprint(starts.Load(), " starts, ", acknowledged.Load(), " records, ", afterKill.Load(), " late dials")
		}
		expectState := func(after time.Duration, want string) {
			t.Helper()
			if time.Sleep(after); state() != want {
				t.Errorf("got %s, want %s", state(), want)
			}
		}
		expectState(2500*time.Millisecond, "2 starts, 2 records, 0 late dials")
		cut := program.Cut()
		expectState(5*time.Second, "2 starts, 2 records, 0 late dials")
		cut.End()
		b.Cut() // The partition of a node leaves its clients alone.
		expectState(1500*time.Millisecond, "2 starts, 4 records, 0 late dials")
		program.Kill()
		expectState(5*time.Second, "2 starts, 4 records, 0 late dials")
		program.Restart()
		program.Wait()
		expectState(5*time.Second, "3 starts, 5 records, 0 late dials")
	})
}

func TestAKillEndsAProgramThatWaitsForTheBroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, ordersTopic)
		unanswered := b.On(kmsg.Produce).DelayResponse(time.Hour)
		returned := make(chan error, 1)
		program := b.Go("shop", func(p *chroniktest.Process) error {
			client, err := kgo.NewClient(p.ClientOptions()...)
			if err == nil {
				defer client.Close()
				err = client.ProduceSync(p.Context(), &kgo.Record{Topic: "orders"}).FirstErr()
			}
			returned <- err
			return nil
		})
		unanswered.AwaitFired()
		if program.Kill(); receive(t, returned) == nil {
			t.Error("the record was acknowledged")
		}
	})
}

func TestMistakesOfProgramsAreExplained(t *testing.T) {
	expectFailure(t, func(t testing.TB) {
		b := chroniktest.Start(t)
		done := b.Go("done", func(*chroniktest.Process) error { return nil })
		done.Wait()
		done.Kill()
		done.Cut()
		b.Go("done", nil)
		b.Go("a/b", nil)
		begun := time.Now()
		b.Go("broken", func(*chroniktest.Process) error { panic("out of coffee") }).Wait()
		t.Logf("the wait took %v.", time.Since(begun))
		b.Go("failing", func(*chroniktest.Process) error { return errors.New("no database") }).Wait()
		b.Embed(func(*chroniktest.Process) error { return nil })
	},
		"cannot kill program done", "two programs have the name", "needs letters", "has panicked: out of coffee",
		"cannot cut off program done", "the wait took 0s.",
		"failing has not finished", "failing has exited: no database (30", "has not spawned Process.Kafka",
	)
}

func TestChaosLeavesAnExactlyOncePipelineIntact(t *testing.T) {
	seeds := 5
	if testing.Short() {
		seeds = 1
	}
	chroniktest.Chaos(t, func(t *testing.T, b *chroniktest.Broker) {
		orders, mailed := b.Feed("orders"), new(chroniktest.Ledger)
		b.Go("first", pipeline(mailed))
		b.Go("second", pipeline(mailed))
		b.AssertExactlyOnce(orders, b.Stored("invoices"))
		b.AssertNoneLost(orders, mailed)
	}, pipelineTopics, chroniktest.Seeds(seeds))
}
