package conn

import (
	"context"
	"encoding/binary"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request/fetch"
)

// taken returns a budget of which nothing is left.
func taken(bytes int64) *kit.Budget {
	b := kit.NewBudget(bytes)
	b.TryAcquire(bytes)
	return b
}

// waiting returns a request that holds one byte and grows by two, which neither the budget nor the spare has.
func waiting(broker, spare *kit.Budget) (*cost, <-chan error) {
	m := &memory{
		broker: broker, own: kit.NewBudget(100), spare: spare, stop: context.Background(), longest: time.Minute,
		metrics: NewMetrics(prometheus.NewRegistry(), fetch.NewSessions(0, 1), broker),
	}
	c, done := &cost{from: m}, make(chan error, 1)
	go func() { done <- c.grow(2) }()
	time.Sleep(2 * spareAfter) // of virtual time: it waits for both now
	synctest.Wait()
	return c, done
}

func TestHalfReadRequestTakesTheBudgetOrTheSpare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		broker, spare := taken(10), taken(5)
		c, done := waiting(broker, spare)
		broker.Release(10)
		if err := <-done; err != nil || c.spare || broker.Used() != 2 {
			t.Errorf("the budget is free: got %v, spare %t, budget %d", err, c.spare, broker.Used())
		}
		c.release()
		if broker.Used() != 0 || spare.Used() != 5 {
			t.Errorf("after the release: budget %d, spare %d", broker.Used(), spare.Used())
		}
	})
	synctest.Test(t, func(t *testing.T) {
		broker, spare := taken(10), taken(5)
		c, done := waiting(broker, spare)
		spare.Release(5)
		if err := <-done; err != nil || !c.spare || broker.Used() != 10 {
			t.Errorf("the spare is free: got %v, spare %t, budget %d", err, c.spare, broker.Used())
		}
		c.release()
		if broker.Used() != 10 || spare.Used() != 0 {
			t.Errorf("after the release: budget %d, spare %d", broker.Used(), spare.Used())
		}
	})
	synctest.Test(t, func(t *testing.T) {
		c, done := waiting(taken(10), taken(5))
		if err := <-done; err == nil || c.spare {
			t.Errorf("nothing is free: got %v, spare %t", err, c.spare)
		}
		c.release()
	})
	synctest.Test(t, func(t *testing.T) {
		c, done := waiting(kit.NewBudget(1), taken(5))
		c.from.spare.Release(5)
		if err := <-done; err != nil || !c.spare {
			t.Errorf("more than the budget: got %v, spare %t", err, c.spare)
		}
		c.release()
	})
}

// endless is a socket on which requests of one API arrive without end.
type endless struct {
	net.Conn
	key kmsg.Key
}

func (e endless) Read(b []byte) (int, error) {
	binary.BigEndian.PutUint16(b, uint16(e.key))
	return len(b), nil
}

func (endless) SetReadDeadline(time.Time) error { return nil }

func TestProduceRequestsBurstWhileTheBrokerHasRoom(t *testing.T) {
	const size = 2 * small
	noWait, cancel := context.WithCancel(t.Context())
	cancel()
	for _, one := range []struct {
		key          kmsg.Key
		others, want int64 // requests that other connections hold, and that this one may hold
	}{{kmsg.Produce, 0, 8}, {kmsg.Produce, 12, 5}, {kmsg.Produce, 16, 2}, {kmsg.Metadata, 0, 2}} {
		broker := kit.NewBudget(32 * size)
		broker.TryAcquire(one.others * size)
		m := memory{
			broker: broker, own: kit.NewBudget(2 * size), stop: noWait,
			metrics: NewMetrics(prometheus.NewRegistry(), fetch.NewSessions(0, 1), broker),
		}
		r := reader{socket: endless{key: one.key}, memory: m, large: m, settings: &Settings{ProduceBurst: 4}}
		r.sasl.state = saslComplete
		var costs []*cost
		for _, held, err := r.body(size); err == nil; _, held, err = r.body(size) {
			costs, r.from = append(costs, held), r.end // On this socket, each read begins a request.
		}
		if int64(len(costs)) != one.want || broker.Used() != (one.others+one.want)*size {
			t.Errorf("%+v: got %d requests, and %d bytes in the broker's budget", one, len(costs), broker.Used())
		}
		for _, held := range costs {
			held.release()
		}
		if m.own.Used() != 0 || broker.Used() != one.others*size {
			t.Errorf("%+v: after the release got %d and %d bytes", one, m.own.Used(), broker.Used())
		}
	}
}

// stalling is a socket that notes how much of a budget is held when it is read, and has no data.
type stalling struct {
	endless
	budget *kit.Budget
	held   int64
}

func (s *stalling) Read([]byte) (int, error) {
	s.held = s.budget.Used()
	return 0, net.ErrClosed
}

func TestFirstBufferFollowsEarlierRequests(t *testing.T) {
	for earlier, want := range map[int]int64{headSize: firstStep, 5 << 20: 20 << 20, 17 << 20: maxTrust} {
		m := memory{broker: kit.NewBudget(1 << 30), own: kit.NewBudget(1 << 30), stop: t.Context()}
		r := reader{socket: endless{key: kmsg.Produce}, memory: m, settings: new(Settings)}
		r.sasl.state = saslComplete
		_, held, err := r.body(earlier)
		if err != nil {
			t.Fatal(err)
		}
		held.release()
		next := &stalling{budget: m.broker}
		r.socket, r.from, r.end = next, 0, keyBytes // Only the API key of the next request arrives.
		if _, _, err := r.body(100 << 20); err == nil || next.held != want {
			t.Errorf("after a request of %d bytes: got %d at once, %v; want %d", earlier, next.held, err, want)
		}
	}
}
