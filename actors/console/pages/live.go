package pages

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/chronik-go/chronik/internal/backoff"
)

// Bounds of live pages.
const (
	// maxSubscribers limits the event streams, so that the HTTP listener keeps connections free for scrapers,
	// probes and page loads.
	maxSubscribers = 64
	// pauseFactor is the ratio of pause to work for all renderers together. No pause exceeds maxPause.
	pauseFactor = 60
	maxPause    = 90 * time.Second
	// keepAliveInterval is the interval of the keep-alive events.
	keepAliveInterval = 10 * time.Second
	sendTime          = 10 * time.Second
)

// liveUpdates pushes the live parts of pages to browsers as server-sent events.
type liveUpdates struct {
	site *site

	mu    sync.Mutex
	shows map[rendererKey]*renderer
	count int
}

// rendererKey identifies a page as seen with certain rights.
type rendererKey struct {
	who identity
	uri string
}

// renderer renders one page repeatedly for all subscribers with the same identity and URL.
type renderer struct {
	last        []byte
	subscribers map[chan []byte]bool
	end         context.CancelFunc
}

func newLiveUpdates(s *site) *liveUpdates {
	return &liveUpdates{site: s, shows: make(map[rendererKey]*renderer)}
}

func wantsEvents(r *http.Request) bool {
	return strings.Contains(r.Header.Get("Accept"), "text/event-stream")
}

// follow sends the live part of a page whenever it has changed, until the browser leaves or its login ends.
func (a *liveUpdates) follow(w http.ResponseWriter, r *http.Request, one *page) {
	if one.every == 0 {
		w.WriteHeader(http.StatusNoContent) // a browser does not ask again
		return
	}
	v := a.site.pageRequest(a.site.ctx, r)
	key := rendererKey{identityOf(v.who), r.URL.RequestURI()}
	changes := make(chan []byte, 1)
	if !a.join(key, changes, one, v) {
		http.Error(w, "too many pages are followed at once", http.StatusServiceUnavailable)
		return
	}
	defer a.leave(key, changes)
	out := stream{w: w, control: http.NewResponseController(w)}
	if out.begin() != nil {
		return
	}
	alive := time.NewTicker(keepAliveInterval)
	defer alive.Stop()
	for {
		event, part := "alive", []byte(nil)
		select {
		case part = <-changes:
			event = "live"
		case <-alive.C:
		case <-r.Context().Done():
			return
		case <-a.site.ctx.Done():
			return
		}
		if _, in := a.site.authenticate(r); !in { // Nothing is sent after the end of the session.
			_ = out.send("gone", nil) // the page finds out by itself otherwise
			return
		}
		if out.send(event, part) != nil {
			return
		}
	}
}

// join adds a subscriber, and starts the renderer for the first one. It returns false if there are too many
// subscribers.
func (a *liveUpdates) join(key rendererKey, changes chan []byte, one *page, v *pageRequest) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.count >= maxSubscribers {
		return false
	}
	a.count++
	running := a.shows[key]
	if running == nil {
		running = &renderer{subscribers: make(map[chan []byte]bool)}
		v.ctx, running.end = context.WithCancel(a.site.ctx)
		a.shows[key] = running
		go a.run(running, one, v)
	}
	if running.last != nil {
		changes <- running.last
	}
	running.subscribers[changes] = true
	return true
}

func (a *liveUpdates) leave(key rendererKey, changes chan []byte) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.count--
	running := a.shows[key]
	delete(running.subscribers, changes)
	if len(running.subscribers) == 0 {
		running.end()
		delete(a.shows, key)
	}
}

// run renders the live part periodically until the last subscriber has left.
func (a *liveUpdates) run(running *renderer, one *page, v *pageRequest) {
	defer logPanic(&a.site.host.Log)
	pause, times := one.every, new(renderTimes)
	for backoff.Sleep(v.ctx, pause) == nil {
		begun := time.Now()
		part := a.site.part(one, v)
		pause = max(one.every, min(pauseFactor*times.cost(time.Since(begun))*a.running(), maxPause))
		if v.ctx.Err() == nil {
			a.publish(running, part)
		}
	}
}

// renderTimes has the durations of the latest renderings of a page.
type renderTimes [4]time.Duration

// cost records a duration, and returns the shortest recent one. A rendering that has waited for a failing
// node must not pause the page just when its alarm is due.
func (t *renderTimes) cost(took time.Duration) time.Duration {
	copy(t[1:], t[:])
	t[0] = took
	return slices.Min(t[:])
}

// running returns how many renderers there are.
func (a *liveUpdates) running() time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	return time.Duration(max(1, len(a.shows)))
}

// publish sends a changed part to all subscribers, replacing any part that they have not yet taken.
func (a *liveUpdates) publish(running *renderer, part []byte) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if bytes.Equal(part, running.last) {
		return
	}
	running.last = part
	for changes := range running.subscribers {
		select {
		case <-changes:
		default:
		}
		changes <- part
	}
}

// part makes the live part of a page, or says why there is none.
func (s *site) part(one *page, from *pageRequest) (part []byte) {
	defer func() {
		if reason := recover(); reason != nil {
			s.logFailure(one.name, fmt.Errorf("%v", reason))
			part = s.fragment("problem", &frame{Data: "This page has failed; the log of the node says why."})
		}
	}()
	v := *from
	ctx, cancel := context.WithTimeout(from.ctx, requestTimeout)
	defer cancel()
	v.ctx, v.notes = ctx, nil
	data, err := one.show(&v)
	if err != nil {
		return s.fragment("problem", &frame{Data: sentence(err)})
	}
	return s.fragment(one.name, v.frame(one, data))
}

// stream writes server-sent events.
type stream struct {
	w       http.ResponseWriter
	control *http.ResponseController
}

func (s *stream) begin() error {
	s.w.Header().Set("Content-Type", "text/event-stream")
	s.w.Header().Set("X-Accel-Buffering", "no") // nginx buffers responses by default.
	return s.send("alive", nil)
}

// send writes an event. Its lines must not have a carriage return, which would end them.
func (s *stream) send(event string, part []byte) error {
	if err := s.control.SetWriteDeadline(time.Now().Add(sendTime)); err != nil {
		return err
	}
	lines := bytes.ReplaceAll(part, []byte("\n"), []byte("\ndata: ")) // a copy: others are sent the same part
	if _, err := fmt.Fprintf(s.w, "event: %s\ndata: %s\n\n", event, lines); err != nil {
		return err
	}
	return s.control.Flush()
}

// sendGone tells a page that its login has ended.
func sendGone(w http.ResponseWriter) {
	out := stream{w: w, control: http.NewResponseController(w)}
	if out.begin() == nil {
		_ = out.send("gone", nil) // the browser asks again
	}
}
