package pages

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/chronik-go/chronik/actors/admin"
	"github.com/chronik-go/chronik/actors/admin/client/nodeapi"
)

// removals tracks the nodes that are being decommissioned. A removal advances only while its request is
// repeated. The command line does that itself; the console does it in the background, so that the user can
// leave the page. If this node restarts, the user has to start the removal again, and replicas that have
// moved stay where they are.
type removals struct {
	mu      sync.Mutex
	leaving map[int32]*removal
}

// removal is the state of one node's removal.
type removal struct {
	progress string
	ended    time.Time // when it was given up; zero while it goes on
	stop     context.CancelFunc
}

const (
	removalEvery = time.Second
	removalTime  = 6 * time.Hour    // then somebody has to ask again
	removalShown = 10 * time.Minute // how long a page says that one was given up
)

// of returns how far the removal of a node is, "" if there is none.
func (r *removals) of(node int32) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	one := r.leaving[node]
	if one == nil || !one.ended.IsZero() && time.Since(one.ended) > removalShown {
		return ""
	}
	return strings.TrimPrefix(one.progress, admin.ErrUnderWay.Error()+": ")
}

// begin takes the place of an earlier removal of the same node.
func (r *removals) begin(node int32, progress string, stop context.CancelFunc) *removal {
	r.mu.Lock()
	defer r.mu.Unlock()
	if before := r.leaving[node]; before != nil {
		before.stop()
	}
	if r.leaving == nil {
		r.leaving = make(map[int32]*removal)
	}
	one := &removal{progress: progress, stop: stop}
	r.leaving[node] = one
	return one
}

// tell updates the progress message of a removal.
func (r *removals) tell(one *removal, text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	one.progress = text
}

// giveUp says why a removal does not go on.
func (r *removals) giveUp(one *removal, text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	one.progress, one.ended = text, time.Now()
}

// drive repeats the request in the background until the removal is complete, is refused or times out.
func (r *removals) drive(s *site, node *nodeapi.Client, request admin.RemoveNode, progress string) {
	ctx, stop := context.WithTimeout(s.ctx, removalTime)
	one := r.begin(request.ID, progress, stop)
	go func() {
		defer stop()
		defer func() {
			if reason := recover(); reason != nil {
				s.logFailure("nodes", fmt.Errorf("removal: %v", reason))
				r.giveUp(one, "its removal has stopped; the log of the node says why")
			}
		}()
		for {
			select {
			case <-time.After(removalEvery):
			case <-ctx.Done():
				r.giveUp(one, "its removal rests: remove it again to go on")
				return
			}
			changed, err := node.Change(ctx, "remove-node", request)
			var refused *nodeapi.RefusedError
			switch {
			case errors.As(err, &refused) && refused.Code != http.StatusGatewayTimeout:
				r.giveUp(one, "its removal has stopped: "+err.Error())
				return
			case err != nil: // no answer in time; the next one may come
			case changed.UnderWay:
				r.tell(one, changed.Message)
			default:
				r.tell(one, "")
				return
			}
		}
	}()
}
