package kit

import "time"

// sweepPause is the least time between two sweeps of one actor's calls, since each sweep visits all of them.
const sweepPause = 10 * time.Millisecond

// openCalls are the calls that an actor owns, oldest first. The lock of its mailbox guards them. One timer
// serves all their deadlines, and a reply does not stop it, so a call that is answered in time costs none.
type openCalls struct {
	first, last *Call
	timer       Timer     // nil unless a sweep is scheduled
	sweepAt     time.Time // of that timer
}

// postCall makes the actor the owner of a call, and queues its message unless that is nil. It returns false
// if the mailbox is closed.
func (m *mailbox) postCall(call *Call, request Request, message any) bool {
	m.mu.Lock()
	if m.closed || !call.wasOwned && callerIsFenced() { // A forward that has begun must find its new owner.
		defer m.mu.Unlock()
		return !m.closed
	}
	if m.calls == nil {
		m.calls = new(openCalls)
	}
	// A reply sets ended and then reads owner. So either it removes the call, or this function does.
	if m.calls.add(call, m.cell, request); call.ended.Load() {
		m.calls.remove(call)
	} else if !call.deadline.IsZero() {
		m.sweepBy(call.deadline)
	}
	if call.queued, call.wasOwned = message, true; message == nil {
		m.mu.Unlock()
	} else {
		m.queueAndUnlock(call)
	}
	return true
}

// postOutcome is post for the outcome of a call, which no fence holds back.
func (m *mailbox) postOutcome(reply any) bool {
	if m.mu.Lock(); m.closed {
		m.mu.Unlock()
		return false
	}
	m.queueAndUnlock(reply)
	return true
}

func (l *openCalls) add(call *Call, owner *cell, request Request) {
	call.request, call.previous = request, l.last
	if l.last == nil {
		l.first = call
	} else {
		l.last.next = call
	}
	l.last = call
	call.owner.Store(owner)
}

// remove returns the request of the call.
func (l *openCalls) remove(call *Call) (request Request) {
	if call.previous == nil {
		l.first = call.next
	} else {
		call.previous.next = call.next
	}
	if call.next == nil {
		l.last = call.previous
	} else {
		call.next.previous = call.previous
	}
	request, call.request, call.previous, call.next = call.request, nil, nil, nil
	call.owner.Store(nil)
	return request
}

// take removes the chosen calls, and returns their requests.
func (l *openCalls) take(chosen func(*Call) bool) (requests []Request) {
	for call := l.first; call != nil; {
		one := call
		if call = call.next; chosen(one) {
			requests = append(requests, l.remove(one))
		}
	}
	return requests
}

// sweepBy makes sure that a sweep comes no later than at a time. The lock is held.
func (m *mailbox) sweepBy(at time.Time) {
	l := m.calls
	if l.timer != nil && !at.Before(l.sweepAt) {
		return
	}
	l.stopTimer()
	clock := m.cell.system.steadyClock()
	l.timer, l.sweepAt = clock.AfterFunc(at.Sub(clock.Now()), m.sweep), at
}

func (l *openCalls) stopTimer() {
	if l.timer != nil {
		l.timer.Stop()
		l.timer = nil
	}
}

// sweep fails the calls whose deadlines have passed. It runs on a goroutine of the clock, so it needs no turn
// of an owner that may hang.
func (m *mailbox) sweep() {
	c, next := m.cell, time.Time{}
	m.mu.Lock()
	now := c.system.steadyClock().Now()
	m.calls.stopTimer()
	expired := m.calls.take(func(call *Call) bool {
		if call.deadline.After(now) && (next.IsZero() || call.deadline.Before(next)) {
			next = call.deadline
		}
		return !call.deadline.IsZero() && !call.deadline.After(now)
	})
	if !next.IsZero() {
		m.sweepBy(now.Add(max(next.Sub(now), sweepPause)))
	}
	m.mu.Unlock()
	for _, request := range expired {
		c.system.refuse(c.kind, request, timeoutError{c.path()})
	}
}

// failDelivered fails the calls that the actor has taken out of its mailbox, which is closed.
func (m *mailbox) failDelivered() {
	if m.calls == nil {
		return
	}
	c := m.cell
	m.mu.Lock()
	m.calls.stopTimer()
	kept := m.calls.take(func(call *Call) bool { return call.queued == nil })
	m.mu.Unlock()
	for _, request := range kept {
		c.system.refuse(c.kind, request, refusedError{who: c.path(), delivered: true})
	}
}
