package tiered

import (
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/time/rate"

	"github.com/chronik-go/chronik/tests/harness/lab"
)

// request is what a rule sees of a request to the S3 server.
type request struct {
	node      int32  // who sent it
	operation string // get, put, list or delete
	path      string // for a listing, its prefix
	signed    time.Time
	oneByte   bool // it asks for a range of one byte
}

// moment is how far a request has got.
type moment string

const (
	before   moment = "before"           // the server has seen nothing of it
	sending  moment = "in the middle of" // the server has half of its body
	done     moment = "after"            // the server has done it, and the node has no answer
	receives moment = "in the answer to" // the node has half of the answer's body
	answered moment = "at the answer to" // the node has the whole answer
)

// treatment is what the proxy does to a request. The zero value passes it on.
type treatment struct {
	delay  time.Duration
	status int // refuse it so, with code
	code   string
	date   time.Time // of a refusal

	cut  moment // end the connections then
	hold func() // called at that moment, before they are ended

	corruptRequest, corruptAnswer bool // flip a bit of the body

	limits []*rate.Limiter // of the bytes of the answer
}

// proxy stands between nodes and the S3 server. Each node has an address of its own, so that it is known who
// sends a request.
type proxy struct {
	server    string
	transport *http.Transport
	rule      atomic.Pointer[func(request) treatment]

	mu       sync.Mutex
	requests map[request]int // without their time
}

func newProxy(t testing.TB, server string) *proxy {
	p := &proxy{
		server: server, requests: map[request]int{},
		transport: &http.Transport{MaxIdleConnsPerHost: 64, DisableCompression: true},
	}
	t.Cleanup(p.transport.CloseIdleConnections)
	return p
}

// endpoint returns a new URL for a node.
func (p *proxy) endpoint(t testing.TB, node int32) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { p.serve(node, w, r) }))
	t.Cleanup(func() {
		p.follow(nil)
		server.CloseClientConnections()
		server.Close()
	})
	return server.URL
}

// follow sets the rule for the requests that come from now on; nil passes all on.
func (p *proxy) follow(rule func(request) treatment) { p.rule.Store(&rule) }

// count returns how many requests have come that match.
func (p *proxy) count(matches func(request) bool) (count int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for r, times := range p.requests {
		if matches(r) {
			count += times
		}
	}
	return count
}

func (p *proxy) treatmentOf(node int32, r *http.Request) treatment {
	seen := request{node: node, operation: strings.ToLower(r.Method), path: r.URL.Path}
	first, last, ranged := strings.Cut(strings.TrimPrefix(r.Header.Get("Range")+r.Header.Get("X-Ms-Range"), "bytes="), "-")
	seen.oneByte = ranged && first == last
	if query := r.URL.Query(); query.Has("list-type") || query.Get("comp") == "list" {
		seen.operation, seen.path = "list", query.Get("prefix")
	}
	p.mu.Lock()
	p.requests[seen]++
	p.mu.Unlock()
	seen.signed, _ = time.Parse("20060102T150405Z", r.Header.Get("X-Amz-Date")) // else it is long ago
	if signed, err := http.ParseTime(r.Header.Get("X-Ms-Date")); err == nil {
		seen.signed = signed
	}
	if rule := p.rule.Load(); rule != nil && *rule != nil {
		return (*rule)(seen)
	}
	return treatment{}
}

// at ends the request if this is its moment.
func (how treatment) at(now moment) {
	if how.cut != now {
		return
	}
	if how.hold != nil {
		how.hold()
	}
	panic(http.ErrAbortHandler)
}

func (p *proxy) serve(node int32, w http.ResponseWriter, r *http.Request) {
	how := p.treatmentOf(node, r)
	if how.delay > 0 {
		lab.Pass(r.Context(), how.delay)
	}
	how.at(before)
	if how.status != 0 {
		if !how.date.IsZero() {
			w.Header().Set("Date", how.date.UTC().Format(http.TimeFormat))
		}
		_, _ = io.Copy(io.Discard, r.Body) // or the node would see a cut connection, not the refusal
		w.Header().Set("X-Ms-Error-Code", how.code)
		w.WriteHeader(how.status)
		fmt.Fprintf(w, "<Error><Code>%s</Code><Message>the proxy says so</Message></Error>", how.code)
		return
	}
	forward := r.Clone(r.Context()) // with its Host, which is signed
	forward.RequestURI, forward.URL.Scheme, forward.URL.Host = "", "http", p.server
	if r.ContentLength > 0 {
		forward.Body = io.NopCloser(spoil(r.Body, r.ContentLength, how.corruptRequest, how.cut == sending))
	}
	answer, err := p.transport.RoundTrip(forward)
	if err == nil {
		defer answer.Body.Close()
	}
	how.at(sending)
	how.at(done)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	maps.Copy(w.Header(), answer.Header)
	w.WriteHeader(answer.StatusCode)
	err = relay(w, r, spoil(answer.Body, answer.ContentLength, how.corruptAnswer, how.cut == receives), how.limits)
	w.(http.Flusher).Flush()
	how.at(receives)
	how.at(answered)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
}

const relayBytes = 256 << 10

var relayBuffers = sync.Pool{New: func() any { return new([relayBytes]byte) }}

func relay(w io.Writer, r *http.Request, body io.Reader, limits []*rate.Limiter) error {
	buffer := relayBuffers.Get().(*[relayBytes]byte)
	defer relayBuffers.Put(buffer)
	for {
		n, readErr := body.Read(buffer[:])
		for _, limit := range limits {
			if err := limit.WaitN(r.Context(), n); err != nil {
				return err
			}
		}
		if _, err := w.Write(buffer[:n]); err != nil || readErr == io.EOF {
			return err
		}
		if readErr != nil {
			return readErr
		}
	}
}

// limit lets so many bytes a second through.
func limit(bytesPerSecond float64) *rate.Limiter {
	return rate.NewLimiter(rate.Limit(bytesPerSecond), relayBytes)
}

// spoil returns a body in which a bit is flipped, or that ends in its middle, or the body as it is. Of one
// whose length is not known, the first bytes are taken for all.
func spoil(body io.Reader, length int64, corrupt, halve bool) io.Reader {
	if length <= 0 {
		length = 200
	}
	switch {
	case corrupt:
		return &flipper{body, rand.Int64N(length)}
	case halve:
		return io.LimitReader(body, length/2)
	}
	return body
}

type flipper struct {
	io.Reader
	ahead int64 // bytes before the one that is changed
}

func (f *flipper) Read(into []byte) (int, error) {
	n, err := f.Reader.Read(into)
	if 0 <= f.ahead && f.ahead < int64(n) {
		into[f.ahead] ^= 1
	}
	f.ahead -= int64(n)
	return n, err
}
