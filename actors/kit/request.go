package kit

import (
	"container/heap"
	"context"
	"errors"
	"fmt"
	"time"
)

// Ask sends the request that build returns to an actor, and waits for a response of type T. It blocks, so
// only code outside actors may call it.
//
// Ask returns an error if ctx ends first or if the response is not a T; a response that is itself an error is
// wrapped in that case. If the request cannot be delivered and is not a Request, the error wraps ErrStopped.
func Ask[T any](ctx context.Context, s *System, to Address, build func(replyTo Address) any) (T, error) {
	var none T
	answers := make(chan any, 1)
	question := build(AddressFor("ask", func(message any) {
		select {
		case answers <- message:
		default: // a second answer; the first counts
		}
	}))
	if !to.tell(question) {
		if _, ok := question.(Request); !ok {
			return none, fmt.Errorf("ask %s: %w", to.ID(), ErrStopped)
		}
	}
	s.Drive()
	select {
	case answer := <-answers:
		return answerAs[T](to, answer)
	case <-ctx.Done():
		return none, fmt.Errorf("ask %s: %w", to.ID(), ctx.Err())
	}
}

func answerAs[T any](to Address, answer any) (T, error) {
	typed, ok := answer.(T)
	if ok {
		return typed, nil
	}
	if err, ok := answer.(error); ok {
		return typed, fmt.Errorf("ask %s: %w", to.ID(), err)
	}
	return typed, fmt.Errorf("ask %s: got %T, want %T", to.ID(), answer, typed)
}

// ErrStopped is wrapped by the error with which a request is refused when its receiver has stopped or failed.
// The caller may retry once it knows a new receiver.
var ErrStopped = errors.New("actor has stopped")

// Request is a request that is failed with an error response when it is undeliverable: its receiver has
// terminated, stops while the request is queued, or panics while handling it. kit then calls Refuse exactly
// once, on any goroutine, with an error that wraps ErrStopped. Refuse must send the response and do nothing
// else.
//
// If a handler responds to or forwards the request and then panics, the caller gets two responses. So callers
// match responses by token and ignore those that they do not wait for (see Pending).
type Request interface{ Refuse(err error) }

// Reply marks a message as a response. A response whose caller has terminated is counted as a dead letter but
// not logged.
type Reply interface{ IsReply() }

// refusedError names the actor that is gone.
type refusedError struct {
	who    string
	failed bool
}

func (e refusedError) Error() string {
	switch {
	case e.who == "":
		return "no actor to tell"
	case e.failed:
		return "actor " + e.who + " failed"
	}
	return "actor " + e.who + " has stopped"
}

func (e refusedError) Unwrap() error { return ErrStopped }

// undelivered handles a message that no actor will ever handle. It runs in the receiver's last turn for
// queued messages, and on the sender's goroutine for later ones.
func (s *System) undelivered(kind *kind, who string, message any) {
	switch message := message.(type) {
	case *timer, poison:
	case Request:
		s.refuse(kind, message, refusedError{who: who})
	default:
		s.deadLetter(kind, who, message)
	}
}

func (c *cell) undelivered(message any) { c.system.undelivered(c.kind, c.path(), message) }

// refuseFailed refuses the message at which an actor failed.
func (c *cell) refuseFailed(message any) {
	err := refusedError{who: c.path(), failed: true}
	messages := []any{message}
	if b, ok := message.(Batch); ok {
		messages = b.Messages
	}
	for _, message := range messages {
		if message, ok := message.(Request); ok {
			c.system.refuse(c.kind, message, err)
		}
	}
}

// refuse keeps a Refuse that panics from harming the goroutine that happens to run it.
func (s *System) refuse(kind *kind, message Request, err refusedError) {
	kind.refused.Inc()
	defer func() {
		if reason := recover(); reason != nil {
			s.reportPanic(&s.log, kind, err.who, reason, message)
		}
	}()
	message.Refuse(err)
}

// deadLetter notes a message that is lost for good.
func (s *System) deadLetter(kind *kind, who string, message any) {
	kind.deadLetters.Inc()
	if _, ok := message.(Reply); ok || s.closing.Load() {
		return
	}
	s.sampled.Debug().Str("actor", who).Type("type", message).Msg("dead letter")
}

func refuseNowhere(message any) {
	if message, ok := message.(Request); ok {
		message.Refuse(refusedError{})
	}
}

// Pending tracks the requests for which an actor awaits a response, each with a key and a deadline. Take
// succeeds once per request, which filters out duplicate and late responses. The zero value is ready to use.
// The table has no bound; its owner enforces one with Len.
type Pending[K comparable, V any] struct {
	entries map[K]*pendingEntry[K, V]
	order   pendingHeap[K, V]
	added   uint64
}

type pendingEntry[K comparable, V any] struct {
	key      K
	value    V
	deadline time.Time
	number   uint64 // order of adding, which decides between equal deadlines
	at       int    // in the heap
}

// Add records a request. It replaces a request with the same key.
func (p *Pending[K, V]) Add(key K, value V, deadline time.Time) {
	p.Take(key)
	if p.entries == nil {
		p.entries = make(map[K]*pendingEntry[K, V])
	}
	p.added++
	entry := &pendingEntry[K, V]{key: key, value: value, deadline: deadline, number: p.added}
	p.entries[key] = entry
	heap.Push(&p.order, entry)
}

// Get returns the request with the given key without removing it, and reports whether it exists.
func (p *Pending[K, V]) Get(key K) (V, bool) {
	if entry, ok := p.entries[key]; ok {
		return entry.value, true
	}
	var none V
	return none, false
}

// Take removes and returns the request with the given key, and reports whether it existed.
func (p *Pending[K, V]) Take(key K) (V, bool) {
	entry, ok := p.entries[key]
	if !ok {
		var none V
		return none, false
	}
	delete(p.entries, key)
	heap.Remove(&p.order, entry.at)
	return entry.value, true
}

// Expire removes and returns the requests whose deadline is not after now, earliest deadline first.
func (p *Pending[K, V]) Expire(now time.Time) []V {
	var expired []V
	for len(p.order) > 0 && !p.order[0].deadline.After(now) {
		value, _ := p.Take(p.order[0].key)
		expired = append(expired, value)
	}
	return expired
}

// Drain removes and returns all requests, earliest deadline first.
func (p *Pending[K, V]) Drain() []V {
	all := make([]V, 0, len(p.order))
	for len(p.order) > 0 {
		value, _ := p.Take(p.order[0].key)
		all = append(all, value)
	}
	return all
}

// Len returns the number of pending requests.
func (p *Pending[K, V]) Len() int { return len(p.order) }

// Next returns the earliest deadline, or the zero time if no request is pending.
func (p *Pending[K, V]) Next() time.Time {
	if len(p.order) == 0 {
		return time.Time{}
	}
	return p.order[0].deadline
}

type pendingHeap[K comparable, V any] []*pendingEntry[K, V]

func (h pendingHeap[K, V]) Len() int { return len(h) }

func (h pendingHeap[K, V]) Less(i, j int) bool {
	if !h[i].deadline.Equal(h[j].deadline) {
		return h[i].deadline.Before(h[j].deadline)
	}
	return h[i].number < h[j].number
}

func (h pendingHeap[K, V]) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].at, h[j].at = i, j
}

// Push implements heap.Interface.
func (h *pendingHeap[K, V]) Push(x any) {
	entry := x.(*pendingEntry[K, V])
	entry.at = len(*h)
	*h = append(*h, entry)
}

// Pop implements heap.Interface.
func (h *pendingHeap[K, V]) Pop() any {
	old := *h
	last := old[len(old)-1]
	old[len(old)-1] = nil
	*h = old[:len(old)-1]
	return last
}
