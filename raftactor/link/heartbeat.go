package link

import (
	"slices"
	"sync"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// heartbeatScheduler makes all sessions of a node send a ping and check their peer at the same moments,
// pingEvery apart. The moments are aligned to the wall clock, so if the nodes' clocks agree, an idle node
// wakes once for all its pings and those of its peers. Waking up is most of the cost of an idle link.
type heartbeatScheduler struct {
	// virtual selects a Go timer, for nodes in one process that may run under testing/synctest. Virtual time
	// does not advance while a goroutine waits for a timerfd.
	virtual bool

	mu      sync.Mutex
	members []*member
	end     func() // stops the ticking goroutine; nil while there are no members
}

// member is a session that is registered with the scheduler.
type member struct {
	failureDetector *failureDetector
	ping            chan time.Time // holds a value while a ping is due
}

// untilBeat returns the time until the next multiple of pingEvery plus kit.Beat, when the periodic timers of
// actors fire too.
func untilBeat() time.Duration {
	now := time.Now()
	return now.Truncate(pingEvery).Add(pingEvery).Sub(now) + kit.Beat
}

// join registers a session. It returns the channel that signals when a ping is due, and a function that
// unregisters the session.
func (p *heartbeatScheduler) join(w *failureDetector) (ping <-chan time.Time, leave func(), err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.end == nil {
		if err := p.begin(); err != nil {
			return nil, nil, err
		}
	}
	one := &member{failureDetector: w, ping: make(chan time.Time, 1)}
	p.members = append(p.members, one)
	return one.ping, func() { p.leave(one) }, nil
}

// begin starts to tick.
func (p *heartbeatScheduler) begin() error {
	beats, err := p.ticker()
	if err != nil {
		return err
	}
	var running sync.WaitGroup
	running.Go(func() {
		for beats.wait() {
			p.beat()
		}
	})
	p.end = func() {
		beats.stop()
		running.Wait()
	}
	return nil
}

func (p *heartbeatScheduler) ticker() (ticker, error) {
	if p.virtual {
		return newRuntimeTicker(untilBeat(), pingEvery), nil
	}
	return newTicker(untilBeat(), pingEvery)
}

func (p *heartbeatScheduler) beat() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, one := range p.members {
		one.failureDetector.check()
		select {
		case one.ping <- time.Time{}:
		default: // the writer has not sent the previous ping yet
		}
	}
}

// leave unregisters a session. For the last session it stops the ticking goroutine and waits for it.
func (p *heartbeatScheduler) leave(one *member) {
	p.mu.Lock()
	p.members = slices.DeleteFunc(p.members, func(m *member) bool { return m == one })
	end := func() {}
	if len(p.members) == 0 {
		end, p.end = p.end, nil
	}
	p.mu.Unlock()
	end()
}
