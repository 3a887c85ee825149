package throttle

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

const (
	mib      = 1 << 20
	receiver = 9
)

// repair is two senders with two transfers each to one node, in virtual time.
type repair struct {
	fixed   int64 // reconciler.move_rate of the senders
	limit   int64 // Load.Limit of the receiver
	urgent  bool
	backlog int64
	// bears is the rate above which the clients of a node suffer; 0: they never do.
	senderBears, receiverBears int64
}

// rate returns the MiB/s that arrive in a minute, after ten seconds without moves and ten with them.
func (r repair) rate(t *testing.T) (rate int64) {
	synctest.Test(t, func(t *testing.T) {
		var sent atomic.Int64
		var transfers sync.WaitGroup
		senders, end := []*Adaptive{{Self: 1, Max: 512 * mib}, {Self: 2, Max: 512 * mib}}, time.Now().Add(80*time.Second)
		for _, sender := range senders {
			shared := new(Throttle)
			for range 2 {
				transfers.Go(func() {
					for time.Sleep(10 * time.Second); time.Now().Before(end); sent.Add(mib) {
						if err := shared.waitForMove(t.Context(), mib, r.limitOf(sender)); err != nil {
							t.Error(err)
						}
					}
				})
			}
		}
		const step = 250 * time.Millisecond
		for before := int64(0); time.Now().Before(end); time.Sleep(step) {
			now := sent.Load()
			r.observe(senders, (now-before)*int64(time.Second/step))
			if before = now; time.Until(end) == time.Minute {
				rate = now
			}
		}
		transfers.Wait()
		rate = (sent.Load() - rate) / 60 / mib
	})
	return rate
}

func (r repair) limitOf(sender *Adaptive) MoveLimit {
	return func() (Move, bool) {
		move := Move{PerSecond: r.fixed, Incoming: 4}
		if r.fixed == 0 {
			move = sender.Move(receiver, 4, r.urgent)
		}
		move.Exempt = func(int64) int64 { return 0 }
		return move, true
	}
}

func (r repair) observe(senders []*Adaptive, rate int64) {
	latency := func(rate, bears int64) time.Duration {
		if bears > 0 && rate > bears {
			return 4 * time.Millisecond * time.Duration(rate) / time.Duration(bears)
		}
		return 2 * time.Millisecond
	}
	for _, sender := range senders {
		backlog := Backlog{r.backlog, r.urgent}
		sender.Observe(time.Now(), sender.Self, Load{latency(rate/2, r.senderBears), 512 * mib}, backlog)
		sender.Observe(time.Now(), receiver, Load{latency(rate, r.receiverBears), r.limit}, backlog)
	}
}

func TestRateOfMoves(t *testing.T) {
	const tib, open = 1 << 40, 512 * mib
	for name, c := range map[string]struct {
		repair
		least, most int64 // MiB/s
	}{
		"a rate that is set":        {repair{fixed: 32 * mib, limit: open, urgent: true, backlog: tib}, 31, 32},
		"a repair":                  {repair{limit: open, urgent: true, backlog: tib}, 500, 512},
		"balancing":                 {repair{limit: open, backlog: tib}, 120, 128},
		"the receiver has a rate":   {repair{limit: 8 * mib, urgent: true, backlog: tib}, 7, 8},
		"the receiver says nothing": {repair{urgent: true, backlog: tib}, 31, 32},
		"the receiver bears 200":    {repair{limit: open, urgent: true, backlog: tib, receiverBears: 200 * mib}, 100, 250},
		"each sender bears 100":     {repair{limit: open, urgent: true, backlog: tib, senderBears: 100 * mib}, 100, 250},
		"a large repair that hurts": {repair{limit: open, urgent: true, backlog: tib, receiverBears: mib}, 62, 80},
		"a small repair that hurts": {repair{limit: open, urgent: true, backlog: 50 << 30, receiverBears: mib}, 31, 45},
		"balancing that hurts":      {repair{limit: open, backlog: tib, receiverBears: mib}, 31, 45},
	} {
		got := c.rate(t)
		t.Logf("%s: %d MiB/s, a TiB in %.1f hours", name, got, float64(1<<20)/float64(got)/3600)
		if got < c.least || got > c.most {
			t.Errorf("%s: got %d MiB/s, want %d to %d", name, got, c.least, c.most)
		}
	}
}
