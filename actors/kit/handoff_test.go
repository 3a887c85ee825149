package kit_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/petermattis/goid"

	"github.com/chronik-go/chronik/actors/kit"
)

// handoffs has a sender that wakes some receivers with each message, in virtual time.
type handoffs struct {
	system    *kit.System
	receivers []kit.Address
	ran       chan int64 // the goroutine of each receiver that has got a message
	wake      chan struct{}
	queues    bool // Spec.Queued
}

func withHandoffs(t *testing.T, steps func(*handoffs)) { withWorkers(t, 0, steps) }

func withWorkers(t *testing.T, workers int, steps func(*handoffs)) {
	synctest.Test(t, func(t *testing.T) {
		h := &handoffs{
			system: kit.NewSystem(kit.SystemConfig{HangAfter: hangAfter, Workers: workers}),
			ran:    make(chan int64, 16), wake: make(chan struct{}),
		}
		defer h.system.Shutdown()
		defer close(h.wake)
		steps(h)
	})
}

// spawn starts an actor that calls handle for each number that it gets.
func (h *handoffs) spawn(name string, brief bool, handle func(*kit.Context, int)) kit.Address {
	s := spec(func(c *kit.Context) {
		if number, is := c.Message().(int); is {
			handle(c, number)
		}
	})
	s.Brief, s.Queued = brief, h.queues
	defer synctest.Wait()
	return h.system.Spawn(name, s)
}

func (h *handoffs) addReceiver(brief, blocks bool) {
	name := fmt.Sprint("receiver-", len(h.receivers))
	h.receivers = append(h.receivers, h.spawn(name, brief, func(*kit.Context, int) {
		if h.ran <- goid.Get(); blocks {
			<-h.wake
		}
	}))
}

func (h *handoffs) tellReceivers() {
	for _, receiver := range h.receivers {
		receiver.Tell(0)
	}
}

func TestAChainOfActorsRunsOnOneGoroutine(t *testing.T) {
	withHandoffs(t, func(h *handoffs) {
		h.addReceiver(true, false)
		h.addReceiver(false, false)
		h.spawn("sender", false, func(c *kit.Context, _ int) {
			h.ran <- goid.Get()
			c.HandOff()
			h.tellReceivers()
		}).Tell(0)
		if sender, first, second := <-h.ran, <-h.ran, <-h.ran; first != sender || second != sender {
			t.Errorf("got the goroutines %d and %d, want that of the sender, %d", first, second, sender)
		}
	})
}

func TestHeldTurnsDoNotWaitForAnActorThatBlocks(t *testing.T) {
	for name, test := range map[string]struct {
		receivers     int
		receiverWaits bool
		senderWaitsAt int // the message; 0: none
		within        time.Duration
	}{
		"many receivers":                {receivers: 3, senderWaitsAt: 1},
		"the sender's next message":     {receivers: 2, senderWaitsAt: 2},
		"a receiver that is not brief":  {receivers: 2, receiverWaits: true},
		"a sender that breaks its word": {receivers: 2, senderWaitsAt: 1, within: 250 * time.Millisecond},
	} {
		withHandoffs(t, func(h *handoffs) {
			for range test.receivers {
				h.addReceiver(false, test.receiverWaits)
			}
			both := make(chan struct{})
			sender := h.spawn("sender", true, func(_ *kit.Context, number int) {
				if <-both; number == 1 {
					h.tellReceivers()
				}
				if number == test.senderWaitsAt {
					<-h.wake
				}
			})
			sender.Tell(1)
			if !test.receiverWaits {
				sender.Tell(2)
			}
			close(both)
			time.Sleep(test.within)
			if synctest.Wait(); len(h.ran) != test.receivers {
				t.Errorf("%s: %d of %d receivers have run after %v", name, len(h.ran), test.receivers, test.within)
			}
		})
	}
}

func TestHeldTurnsDoNotOvertakeTurnsThatWaitForAWorker(t *testing.T) {
	withWorkers(t, 1, func(h *handoffs) {
		order, queued := make(chan int, 2), make(chan struct{})
		note := func(_ *kit.Context, number int) { order <- number }
		waiting, held := h.spawn("waiting", false, note), h.spawn("held", true, note)
		h.spawn("sender", true, func(*kit.Context, int) {
			<-queued
			held.Tell(2)
		}).Tell(0)
		waiting.Tell(1)
		close(queued)
		if first, second := <-order, <-order; first != 1 {
			t.Errorf("got the order %d, %d, want the turn that has waited first", first, second)
		}
	})
}
