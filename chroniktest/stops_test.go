package chroniktest_test

import (
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/chroniktest"
)

func TestAnOrderlyStopKeepsTheConnectionsAndKillsAProgramThatIgnoresIt(t *testing.T) {
	chroniktest.InVirtualTime(t, func(t *testing.T) {
		b := chroniktest.Start(t, ordersTopic)
		polite := b.Go("polite", func(p *chroniktest.Process) error {
			client := p.Client()
			<-p.Stopping().Done()
			return client.ProduceSync(p.Context(), &kgo.Record{Topic: "orders", Value: []byte("last")}).FirstErr()
		})
		deaf := b.Go("deaf", func(p *chroniktest.Process) error {
			<-p.Context().Done()
			return nil
		})
		polite.Stop()
		if got := b.Stored("orders").Entries(); len(got) != 1 {
			t.Errorf("got %v, want the record of the stop", got)
		}
		begun := time.Now()
		if deaf.Stop(); time.Since(begun) < 10*time.Second {
			t.Errorf("the program was killed after %v", time.Since(begun))
		}
	})
}

func TestChaosStopsProgramsAndFailsSavesOnlyOnRequest(t *testing.T) {
	for _, isAsked := range []bool{false, true} {
		options := []chroniktest.Option{
			chroniktest.Nodes(1), chroniktest.Seeds(1), chroniktest.Without(chroniktest.ActorFaults, chroniktest.NodeKills),
		}
		if isAsked {
			options = append(options, chroniktest.With(chroniktest.ProgramStops, chroniktest.SaveErrors))
		}
		var stopped, refused atomic.Bool
		chroniktest.Chaos(t, func(t *testing.T, b *chroniktest.Broker) {
			saved := new(chroniktest.Ledger)
			b.Go("shop", func(p *chroniktest.Process) error {
				for p.Stopping().Err() == nil {
					if errors.Is(saved.Save(p.Context(), nil, nil), chroniktest.ErrSaveFailed) {
						refused.Store(true)
					}
				}
				stopped.CompareAndSwap(false, p.Context().Err() == nil)
				return nil
			})
			if b.Settle(); len(saved.Entries()) == 0 {
				t.Error("no save has succeeded")
			}
		}, options...)
		if stopped.Load() != isAsked || refused.Load() != isAsked {
			t.Errorf("with the option: %t, stopped: %t, refused: %t", isAsked, stopped.Load(), refused.Load())
		}
	}
}

func TestAFailedSaveAddsNothing(t *testing.T) {
	chroniktest.InVirtualTime(t, func(t *testing.T) {
		saved := new(chroniktest.Ledger)
		program := chroniktest.Start(t).Go("shop", func(p *chroniktest.Process) error {
			for _, value := range []string{"a", "b", "c"} {
				_ = saved.Save(p.Context(), nil, []byte(value))
			}
			return nil
		})
		program.FailSaves(2)
		if program.Wait(); len(saved.Entries()) != 1 || saved.Entries()[0].Value != "c" {
			t.Errorf("got %v", saved.Entries())
		}
	})
}

func TestChaosInRealTimeRunsAProgramThatWaitsWithAMutex(t *testing.T) {
	t.Parallel()
	chroniktest.Chaos(t, func(t *testing.T, b *chroniktest.Broker) {
		var mu sync.Mutex
		var writers sync.WaitGroup
		client, sent := b.Client(t), new(chroniktest.Ledger)
		for range 2 {
			writers.Go(func() {
				for first := true; first || b.UnderChaos(); first = false {
					mu.Lock()
					time.Sleep(50 * time.Millisecond)
					produce(t, client, "order")
					sent.Add(nil, []byte("order"))
					mu.Unlock()
				}
			})
		}
		writers.Wait()
		b.AssertNoneLost(sent, b.Stored("orders"))
	}, chroniktest.RealTime(), chroniktest.Nodes(1), chroniktest.Seeds(1), chroniktest.Faults(1), ordersTopic,
		chroniktest.Without(chroniktest.RequestFaults, chroniktest.ProduceRefusals, chroniktest.ActorFaults, chroniktest.NodeKills))
}

func TestOneGlobalGoroutineIsNoLeakButOneForEachStartIs(t *testing.T) {
	synctest.Test(t, testGlobalGoroutines)
}

func testGlobalGoroutines(t *testing.T) {
	for _, starts := range []int{1, 2} {
		end := make(chan struct{})
		var running sync.WaitGroup
		running.Add(starts)
		result := tried(func(t testing.TB) {
			b := chroniktest.Start(t)
			for _, name := range []string{"a", "b"}[:starts] {
				b.Go(name, func(*chroniktest.Process) error {
					go func() { <-end; running.Done() }()
					return nil
				}).Wait()
			}
		})
		close(end)
		running.Wait()
		if isLeak := strings.Contains(strings.Join(result.output, ""), "left goroutines"); isLeak != (starts > 1) {
			t.Errorf("%d starts: got %q", starts, result.output)
		}
	}
}
