//test:race TestConcurrent

package quota

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/protocol"
)

// world is a Manager with a clock and limits that a test sets.
type world struct {
	*Manager
	clock atomic.Int64
	set   atomic.Pointer[quotas.Set]
}

var start = time.Unix(1e9, 0)

func newWorld() *world {
	w := &world{}
	now := func() time.Time { return start.Add(time.Duration(w.clock.Load())) }
	w.Manager = New(w.set.Load, Options{Now: now, Metrics: prometheus.NewRegistry()})
	return w
}

func (w *world) pass(d time.Duration) { w.clock.Add(int64(d)) }

func (w *world) limit(e quotas.Entity, k quotas.Key, value float64) {
	w.set.Store(w.set.Load().With(e, k, value))
}

var (
	everyUser = quotas.Entity{User: quotas.Default}
	everyID   = quotas.Entity{ClientID: quotas.Default}
	everyHost = quotas.Entity{IP: quotas.Default}
	ann       = Who{User: "ann", ClientID: "etl"}
)

// A client that writes as fast as it can, over some connections, with requests of some size: what it gets in
// 30 s is within 5 % of the limit, and no second has more than twice of it.
func TestClientsGetWhatTheLimitAllows(t *testing.T) {
	const rate, seconds = 10e6, 30
	for _, connections := range []int{1, 5} {
		for _, size := range []float64{10e3, 100e3, 1e6} {
			if float64(connections)*size > rate/5 {
				continue // the last request of each connection alone would be too much
			}
			w := newWorld()
			w.limit(everyUser, quotas.ProducerByteRate, rate)
			next, accounts := make([]time.Duration, connections), make([]Account, connections)
			for i := range accounts {
				accounts[i] = w.Account(quotas.ProducerByteRate)
			}
			var sum float64
			var each [seconds]float64
			for {
				first := 0
				for i := range next {
					if next[i] < next[first] {
						first = i
					}
				}
				now := next[first]
				if now >= seconds*time.Second {
					break
				}
				w.clock.Store(int64(now))
				sum += size
				each[now/time.Second] += size
				sending := time.Duration(size / 1e9 * float64(time.Second))
				next[first] += sending + accounts[first].Use(ann, size)
			}
			if off := sum/rate/seconds - 1; math.Abs(off) > 0.05 {
				t.Errorf("%d connections, %.0f bytes each time: %.1f %% off", connections, size, 100*off)
			}
			for second, bytes := range each {
				if bytes > 2.2*rate {
					t.Errorf("%d connections, %.0f bytes: got %.0f in second %d", connections, size, bytes, second)
				}
			}
		}
	}
}

func TestWhoStaysBelowTheLimitNeverWaits(t *testing.T) {
	w := newWorld()
	w.limit(everyUser, quotas.ConsumerByteRate, 1000)
	a := w.Account(quotas.ConsumerByteRate)
	for range 1000 {
		if wait := a.Use(ann, 99); wait != 0 {
			t.Fatalf("got %v", wait)
		}
		w.pass(100 * time.Millisecond)
	}
	if left, wait, limited := a.Left(ann); left != 1000 || wait != 0 || !limited {
		t.Errorf("got %v, %v, %v; want a second's worth", left, wait, limited)
	}
	if wait := a.Use(ann, 3000); wait != 2*time.Second {
		t.Errorf("got %v for two seconds too much", wait)
	}
	if left, wait, _ := a.Left(ann); left != 100 || wait != 2*time.Second {
		t.Errorf("got %v, %v", left, wait)
	}
}

func TestTheClientsOfAnEntityShareItsLimit(t *testing.T) {
	w := newWorld()
	w.limit(everyUser, quotas.ProducerByteRate, 1000)
	one, two, other := w.Account(0), w.Account(0), w.Account(0)
	one.Use(ann, 1000)
	if wait := two.Use(Who{"ann", "web"}, 500); wait != 500*time.Millisecond {
		t.Errorf("another client of the user waits %v, want 500ms", wait)
	}
	if wait := other.Use(Who{"bob", "etl"}, 500); wait != 0 {
		t.Errorf("another user waits %v", wait)
	}
	w.limit(quotas.Entity{User: quotas.Named("ann"), ClientID: quotas.Named("etl")}, quotas.ProducerByteRate, 10)
	if wait := one.Use(ann, 20); wait != time.Second {
		t.Errorf("got %v by the limit that is set now, want 1s", wait)
	}
	w.set.Store(nil)
	if wait := one.Use(ann, 1e9); wait != 0 {
		t.Errorf("got %v with no limit left", wait)
	}
}

// The example in the comment of Kafka's TokenBucket, with 11 windows: 5 a second, so 55 at once.
func TestMutationsAreCountedAsInKafka(t *testing.T) {
	w := newWorld()
	w.limit(everyUser, quotas.ControllerMutationRate, 5)
	strict := w.Mutations(ann, true)
	if err := strict.Take(55 + 60); err != nil || strict.Wait() != 0 {
		t.Fatalf("got %v, %v: what goes over the limit is still done", err, strict.Wait())
	}
	if err := strict.Take(1); protocol.CodeOf(err) != protocol.ThrottlingQuotaExceeded ||
		strict.Wait() != 12*time.Second {
		t.Errorf("got %v, %v; want a refusal for 12s", err, strict.Wait())
	}
	old := w.Mutations(ann, false)
	if err := old.Take(5); err != nil || old.Wait() != 13*time.Second {
		t.Errorf("got %v, %v; want it done, and 13s to wait", err, old.Wait())
	}
	w.pass(13 * time.Second)
	if err := w.Mutations(ann, true).Take(1); err != nil {
		t.Error(err)
	}
}

func TestConnectionsOfAHostAreCounted(t *testing.T) {
	w := newWorld()
	if wait := w.Connect("10.0.0.1"); wait != 0 {
		t.Errorf("got %v without a limit", wait)
	}
	w.limit(everyHost, quotas.ConnectionCreationRate, 2)
	for i := range 20 {
		if wait := w.Connect("10.0.0.1"); wait != 0 {
			t.Fatalf("connection %d waits %v", i, wait)
		}
	}
	for range 3 { // one that is refused does not count
		if wait := w.Connect("10.0.0.1"); wait != 500*time.Millisecond {
			t.Errorf("got %v, want 500ms", wait)
		}
	}
	if wait := w.Connect("10.0.0.2"); wait != 0 {
		t.Errorf("another host waits %v", wait)
	}
	w.pass(500 * time.Millisecond)
	if wait := w.Connect("10.0.0.1"); wait != 0 {
		t.Errorf("got %v after the wait", wait)
	}
}

func TestInventedClientIDsFillNoMemory(t *testing.T) {
	if who := WhoIs("User:ann", strings.Repeat("x", 1<<15-1)); len(who.ClientID) > quotas.MaxName+1 {
		t.Errorf("a meter remembers a client id of %d bytes", len(who.ClientID))
	}
	w := newWorld()
	w.limit(everyID, quotas.ProducerByteRate, 1e6)
	a := w.Account(quotas.ProducerByteRate)
	for i := range 100_000 {
		a.Use(Who{"ann", strconv.Itoa(i)}, 100)
		w.pass(time.Millisecond)
	}
	if got := w.table.len(); got > fewMeters {
		t.Errorf("%d meters are left, want at most %d", got, fewMeters)
	}
	for i := range 3 * maxMeters { // each in debt for hours
		a.Use(Who{"ann", "deep" + strconv.Itoa(i)}, 1e12)
	}
	if got := w.table.len(); got > maxMeters {
		t.Errorf("%d meters are left, want at most %d", got, maxMeters)
	}
	if wait := a.Use(Who{"ann", "newcomer"}, 1); wait == 0 {
		t.Error("a newcomer escapes the limit when there is no room to measure it")
	}
	w.pass(2 * maxDebt)
	if wait := a.Use(Who{"ann", "later"}, 1); wait != 0 || w.table.len() > fewMeters {
		t.Errorf("got %v and %d meters, long after", wait, w.table.len())
	}
}

// A meter that is swept while connections use it must not let them use twice as much.
func TestConcurrentUsersShareAMeter(t *testing.T) {
	w := newWorld()
	w.limit(everyID, quotas.ProducerByteRate, 1000)
	const goroutines, each = 8, 2000
	var group sync.WaitGroup
	for g := range goroutines {
		group.Go(func() {
			a := w.Account(quotas.ProducerByteRate)
			for i := range each {
				a.Use(ann, 1)
				if g == 0 && i%100 == 0 {
					w.table.mutex.Lock()
					w.table.evictIdle(0)
					w.table.mutex.Unlock()
				}
			}
		})
	}
	group.Wait()
	a := w.Account(quotas.ProducerByteRate)
	if _, wait, _ := a.Left(ann); wait != (goroutines*each/1000-1)*time.Second {
		t.Errorf("got %v, want 15s", wait)
	}
}

func TestAClockThatIsSetBackHoldsNobodyForever(t *testing.T) {
	w := newWorld()
	w.limit(everyUser, quotas.ProducerByteRate, 1000)
	a := w.Account(quotas.ProducerByteRate)
	w.pass(1000 * time.Hour)
	a.Use(ann, 1000)
	w.pass(-999 * time.Hour)
	if wait := a.Use(ann, 1); wait > maxDebt {
		t.Errorf("got %v", wait)
	}
	if _, wait, _ := a.Left(ann); wait > maxDebt {
		t.Errorf("got %v", wait)
	}
}

func TestNilManagerThrottlesNobody(t *testing.T) {
	var b *Manager
	a := b.Account(quotas.ProducerByteRate)
	if b.Has(0) || a.Use(ann, 1e9) != 0 || b.Connect("::1") != 0 || b.Mutations(ann, true) != nil {
		t.Error("somebody is held")
	}
}

func BenchmarkUse(b *testing.B) {
	for _, one := range []struct {
		name string
		set  func(w *world)
	}{
		{"no limit", func(*world) {}},
		{"a limit of another key", func(w *world) { w.limit(everyUser, quotas.RequestPercentage, 1) }},
		{"a limit", func(w *world) { w.limit(everyUser, quotas.ProducerByteRate, 1e12) }},
	} {
		b.Run(one.name, func(b *testing.B) {
			w := newWorld()
			one.set(w)
			a := w.Account(quotas.ProducerByteRate)
			b.ReportAllocs()
			for b.Loop() {
				a.Use(ann, 1000)
			}
		})
	}
	b.Run("a new client id each time", func(b *testing.B) {
		w := newWorld()
		w.limit(everyID, quotas.ProducerByteRate, 1e12)
		a := w.Account(quotas.ProducerByteRate)
		for i := 0; b.Loop(); i++ {
			w.pass(time.Microsecond)
			a.Use(Who{"ann", fmt.Sprint(i)}, 1000)
		}
	})
	b.Run("shared by all CPUs", func(b *testing.B) {
		w := newWorld()
		w.limit(everyUser, quotas.ProducerByteRate, 1e12)
		b.RunParallel(func(p *testing.PB) {
			a := w.Account(quotas.ProducerByteRate)
			for p.Next() {
				a.Use(ann, 1000)
			}
		})
	})
}
