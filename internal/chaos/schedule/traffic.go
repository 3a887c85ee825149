package schedule

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Traffic is what a run has seen of the requests of the program under test. It is safe for concurrent use.
type Traffic struct {
	arrived chan struct{} // holds a token after a request that counts

	mu   sync.Mutex
	apis []kmsg.Key
	work int
}

// NewTraffic returns a Traffic without requests. In virtual time, call it inside the bubble.
func NewTraffic() *Traffic { return &Traffic{arrived: make(chan struct{}, 1)} }

// workAPIs are the requests that move records or offsets. Only they pace the faults.
var workAPIs = []kmsg.Key{
	kmsg.Produce, kmsg.Fetch, kmsg.OffsetCommit, kmsg.TxnOffsetCommit, kmsg.EndTxn, kmsg.ShareFetch,
	kmsg.ShareAcknowledge,
}

// Note counts a request. It does not block, so the actor of a connection may call it.
func (t *Traffic) Note(api kmsg.Key) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !slices.Contains(t.apis, api) {
		t.apis = append(t.apis, api)
	}
	if slices.Contains(workAPIs, api) {
		t.work++
		select {
		case t.arrived <- struct{}{}:
		default:
		}
	}
}

// Uses reports whether the program has sent a request of one of the APIs.
func (t *Traffic) Uses(apis ...kmsg.Key) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(apis, func(api kmsg.Key) bool { return slices.Contains(t.apis, api) })
}

// Requests counts the requests that have moved records or offsets.
func (t *Traffic) Requests() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.work
}

// await returns after count further requests, after the timeout, or when ctx ends.
func (t *Traffic) await(ctx context.Context, count int, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for goal := t.Requests() + count; t.Requests() < goal && ctx.Err() == nil; {
		select {
		case <-t.arrived:
		case <-ctx.Done():
		}
	}
}
