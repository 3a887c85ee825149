//test:race

package link

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// alarms counts the timers that wait.
type alarms struct {
	*kittest.Clock
	waiting int
}

type alarm struct {
	kit.Timer
	of *alarms
}

func (a *alarms) AfterFunc(d time.Duration, f func()) kit.Timer {
	a.waiting++
	return alarm{a.Clock.AfterFunc(d, func() { a.waiting--; f() }), a}
}

func (a alarm) Stop() bool {
	stopped := a.Timer.Stop()
	if stopped {
		a.of.waiting--
	}
	return stopped
}

// TestCallsOfALinkShareATimer: a patient call is always open, and short ones come and are answered at once.
func TestCallsOfALinkShareATimer(t *testing.T) {
	clock := &alarms{Clock: kittest.NewClock()}
	system := kit.NewSystem(kit.SystemConfig{Clock: clock, Dispatcher: &kittest.Inline{}})
	defer system.Shutdown()
	nobody := kit.AddressFor("nobody", func(any) {})
	link := system.Spawn(Name(2), Spec(Config{Node: 2, Peers: NewPeers(NewSelf(Hello{Node: 1}), Options{}), Events: nobody}))
	link.Tell(opened{attempt: 1, session: &session{
		attempt: 1, hello: Hello{Node: 2}, cancel: func(error) {}, now: clock.Now, established: clock.Now(),
		control: wire.NewOutbox(1 << 20), bulk: wire.NewOutboxes(1, 1<<20), aside: wire.NewOutbox(1 << 20),
	}})
	before, number := clock.waiting, uint64(0)
	call := func(timeout time.Duration) uint64 {
		number++
		link.Tell(Call{Node: 2, Timeout: timeout, ReplyTo: nobody})
		return number
	}
	open := call(10 * time.Second)
	for range 100 {
		next := call(10 * time.Second)
		link.Tell(returned{number: open})
		open = next
		link.Tell(returned{number: call(500 * time.Millisecond)})
		clock.Advance(time.Second)
	}
	if more := clock.waiting - before; more > 1 {
		t.Errorf("%d timers wait for the calls of one link, want one", more)
	}
}
