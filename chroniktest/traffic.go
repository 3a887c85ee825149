package chroniktest

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// traffic is what Chaos has seen of the program under test.
type traffic struct {
	arrived chan struct{} // holds a token after a request that counts

	mu     sync.Mutex
	apis   []kmsg.Key
	actors []string // are the kinds of the application's actors
	work   int
}

// workAPIs are the requests that move records or offsets. Only they pace the faults.
var workAPIs = []kmsg.Key{
	kmsg.Produce, kmsg.Fetch, kmsg.OffsetCommit, kmsg.TxnOffsetCommit, kmsg.EndTxn, kmsg.ShareFetch,
	kmsg.ShareAcknowledge,
}

// note runs in the actor of a connection.
func (t *traffic) note(api kmsg.Key) {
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

func (t *traffic) noteActor(name string) {
	kind, _, _ := strings.Cut(name, "-")
	t.mu.Lock()
	defer t.mu.Unlock()
	if !slices.Contains(t.actors, kind) {
		t.actors = append(t.actors, kind)
	}
}

func (t *traffic) uses(api kmsg.Key) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Contains(t.apis, api)
}

func (t *traffic) hasActor(kind string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Contains(t.actors, kind)
}

func (t *traffic) requests() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.work
}

// await returns after count further requests, after the timeout, or when ctx ends.
func (t *traffic) await(ctx context.Context, count int, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for goal := t.requests() + count; t.requests() < goal && ctx.Err() == nil; {
		select {
		case <-t.arrived:
		case <-ctx.Done():
		}
	}
}
