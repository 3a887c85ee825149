package pages

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"
)

// Bounds of live pages.
const (
	// mostFollowers leaves connections of the HTTP listener to those who scrape, probe and click.
	mostFollowers = 64
	// restTimes is how many times longer than they have worked all renderers together pause, each up to
	// longestRest.
	restTimes   = 60
	longestRest = 90 * time.Second
	// aliveEvery is how often a page hears something although nothing has changed.
	aliveEvery = 10 * time.Second
	sendTime   = 10 * time.Second
)

// audience are those who look at pages right now.
type audience struct {
	site *site

	mu    sync.Mutex
	shows map[showingKey]*showing
	count int
}

// showingKey identifies a page as seen with certain rights.
type showingKey struct {
	who identity
	uri string
}

// showing is a page that somebody looks at. All who see the same share it.
type showing struct {
	last      []byte
	followers map[chan []byte]bool
	end       context.CancelFunc
}

func newAudience(s *site) *audience { return &audience{site: s, shows: make(map[showingKey]*showing)} }

func wantsEvents(r *http.Request) bool {
	return strings.Contains(r.Header.Get("Accept"), "text/event-stream")
}

// follow sends the live part of a page whenever it has changed, until the browser leaves or its login ends.
func (a *audience) follow(w http.ResponseWriter, r *http.Request, one *page) {
	if one.every == 0 {
		w.WriteHeader(http.StatusNoContent) // a browser does not ask again
		return
	}
	v := a.site.visit(a.site.ctx, r)
	key := showingKey{identityOf(v.who), r.URL.RequestURI()}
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
	alive := time.NewTicker(aliveEvery)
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
		if _, in := a.site.whoIs(r); !in { // Nothing is sent after the end of the session.
			_ = out.send("gone", nil) // the page finds out by itself otherwise
			return
		}
		if out.send(event, part) != nil {
			return
		}
	}
}

// join adds a follower, and begins the show for the first one.
func (a *audience) join(key showingKey, changes chan []byte, one *page, v *visit) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.count >= mostFollowers {
		return false
	}
	a.count++
	running := a.shows[key]
	if running == nil {
		running = &showing{followers: make(map[chan []byte]bool)}
		v.ctx, running.end = context.WithCancel(a.site.ctx)
		a.shows[key] = running
		go a.run(running, one, v)
	}
	if running.last != nil {
		changes <- running.last
	}
	running.followers[changes] = true
	return true
}

func (a *audience) leave(key showingKey, changes chan []byte) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.count--
	running := a.shows[key]
	delete(running.followers, changes)
	if len(running.followers) == 0 {
		running.end()
		delete(a.shows, key)
	}
}

// run makes the live part again and again while somebody looks.
func (a *audience) run(running *showing, one *page, v *visit) {
	pause := one.every
	for {
		select {
		case <-time.After(pause):
		case <-v.ctx.Done():
			return
		}
		begun := time.Now()
		part := a.site.part(one, v)
		pause = max(one.every, min(restTimes*time.Since(begun)*a.running(), longestRest))
		if v.ctx.Err() == nil {
			a.tell(running, part)
		}
	}
}

// running returns how many renderers there are.
func (a *audience) running() time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	return time.Duration(max(1, len(a.shows)))
}

// tell passes a change on. Who has not taken the one before gets only this one.
func (a *audience) tell(running *showing, part []byte) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if bytes.Equal(part, running.last) {
		return
	}
	running.last = part
	for changes := range running.followers {
		select {
		case <-changes:
		default:
		}
		changes <- part
	}
}

// part makes the live part of a page, or says why there is none.
func (s *site) part(one *page, from *visit) (part []byte) {
	defer func() {
		if reason := recover(); reason != nil {
			s.complain(one.name, fmt.Errorf("%v", reason))
			part = s.fragment("problem", &frame{Data: "This page has failed; the log of the node says why."})
		}
	}()
	v := *from
	ctx, cancel := context.WithTimeout(from.ctx, patience)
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
