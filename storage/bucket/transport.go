package bucket

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
)

const (
	// stallTime is how long a request may go without a byte in either direction.
	stallTime = 30 * time.Second
	// slowestRate, in bytes a second, ends a request that trickles: bytes that move buy time at this rate, on
	// top of twice the stall time.
	slowestRate = 32 << 10
	dialTime    = 10 * time.Second
	// idleTime is shorter than the 20 seconds after which S3 closes a connection that is not used.
	idleTime        = 15 * time.Second
	idleConnections = 64
	bufferBytes     = 64 << 10
	// maxSkew is a little less than the 15 minutes that S3 allows between the clocks.
	maxSkew = 14 * time.Minute
	// maxPageBytes bounds a page of a listing, which has a thousand names of up to 1 KiB.
	maxPageBytes = 64 << 20
)

var errTimedOut = errors.New("timed out")

// transport gives every HTTP request its deadlines, and counts it.
type transport struct {
	next  *http.Transport
	count func(operation string, bytes int64, err error)
	skew  atomic.Int64 // between our clock and that in the last answer, as a time.Duration

	vet vetter
	// sign, if set, returns the request to send in the place of the library's.
	sign func(*http.Request) *http.Request
}

// vetter returns an error unless the head of an answer is the service's own.
type vetter func(*http.Request, *http.Response) error

func newTransport(trust *tls.Config, options Options, vet vetter) *transport {
	if options.Dial == nil {
		options.Dial = (&net.Dialer{Timeout: dialTime}).DialContext
	}
	return &transport{count: options.Count, vet: vet, next: &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		DialContext:         options.Dial,
		TLSClientConfig:     trust,
		TLSHandshakeTimeout: dialTime,
		IdleConnTimeout:     idleTime,
		MaxIdleConnsPerHost: idleConnections,
		WriteBufferSize:     bufferBytes,
		DisableCompression:  true,
	}}
}

func (t *transport) clocksApart() bool { return time.Duration(t.skew.Load()).Abs() > maxSkew }

// RoundTrip implements http.RoundTripper. Each page of a listing has retries of its own. The library can only
// start a listing over, and a long one would never end at a service that throttles a share of all requests.
func (t *transport) RoundTrip(req *http.Request) (resp *http.Response, err error) {
	if operationOf(req) != operationList {
		return t.send(req)
	}
	err = retry(req.Context(), transientRequest, func() error {
		resp, err = t.fetchPage(req)
		if last, wanted := req.Context().Value(pageErrorKey{}).(*error); wanted && req.Context().Err() == nil {
			*last = err
		}
		return err
	})
	return resp, err
}

// pageErrorKey is the key in a context of an *error that gets the outcome of each attempt at a page. If the
// context ends during the retries, the library reports only that, and drops the cause.
type pageErrorKey struct{}

// fetchPage receives a whole page of a listing. It returns a transient refusal as an error.
func (t *transport) fetchPage(req *http.Request) (*http.Response, error) {
	resp, err := t.send(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	page, err := io.ReadAll(io.LimitReader(resp.Body, maxPageBytes))
	if err != nil {
		return nil, withoutEOF(err)
	}
	if transientStatus(resp.StatusCode) {
		refusal := minio.ErrorResponse{StatusCode: resp.StatusCode, Code: resp.Status, Message: resp.Status}
		_ = xml.Unmarshal(page, &refusal) // the status has to do for a proxy that sends no XML
		return nil, refusal
	}
	if resp.StatusCode < http.StatusMultipleChoices && !isListing(page) {
		return nil, errForeign(resp.StatusCode)
	}
	resp.Body = io.NopCloser(bytes.NewReader(page))
	return resp, nil
}

// withoutEOF renames an early end of the connection, because the library replaces errors that speak of EOF.
func withoutEOF(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errCut
	}
	return err
}

// send sends a request once. The request is counted when the body of its answer is closed.
func (t *transport) send(req *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(req.Context())
	e := &roundTrip{transport: t, operation: operationOf(req), ctx: ctx, cancel: cancel, began: time.Now()}
	e.watchdog = time.AfterFunc(stallTime, func() {
		cancel(fmt.Errorf("%w: the service is silent for %s, or far too slow", errTimedOut, stallTime))
	})
	if req = req.WithContext(ctx); t.sign != nil {
		req = t.sign(req)
	}
	if req.Body != nil && req.Body != http.NoBody {
		req.Body = &sentBody{req.Body, e, req.ContentLength}
	}
	resp, err := t.next.RoundTrip(req)
	if err != nil {
		err = withoutEOF(e.cause(err))
		e.end(err)
		return nil, err
	}
	if date, err := http.ParseTime(resp.Header.Get("Date")); err == nil {
		t.skew.Store(int64(time.Since(date)))
	}
	e.progress(0)
	if err := t.vet(req, resp); err != nil {
		_ = resp.Body.Close() // Nothing in it is of use.
		e.end(err)
		return nil, err
	}
	resp.Body = &receivedBody{ReadCloser: resp.Body, roundTrip: e, err: refusalOf(resp)}
	return resp, nil
}

func operationOf(req *http.Request) string {
	switch {
	case req.Method == http.MethodPut:
		return operationPut
	case req.Method == http.MethodDelete:
		return operationDelete
	case req.URL.Query().Has("list-type"), req.URL.Query().Get("comp") == "list":
		return operationList
	}
	return operationGet
}

func refusalOf(resp *http.Response) error {
	status := resp.StatusCode
	switch {
	case status < http.StatusMultipleChoices:
		return nil
	case status == http.StatusNotFound:
		return ErrMissing
	case status == http.StatusPreconditionFailed, resp.Header.Get(azureCodeHeader) == azureExists:
		return ErrExists
	}
	return fmt.Errorf("HTTP %d", status)
}

// roundTrip is one HTTP request with its response.
type roundTrip struct {
	transport *transport
	operation string
	began     time.Time
	ctx       context.Context
	cancel    context.CancelCauseFunc
	watchdog  *time.Timer
	moved     atomic.Int64 // bytes of both bodies
	ended     sync.Once
}

// progress notes that bytes have moved, and puts the deadline off.
func (e *roundTrip) progress(bytes int) {
	earned := time.Duration(e.moved.Add(int64(bytes))/slowestRate) * time.Second
	if e.ctx.Err() == nil {
		e.watchdog.Reset(min(stallTime, 2*stallTime+earned-time.Since(e.began)))
	}
}

// cause returns why the request was ended from our side, if it was, else err.
func (e *roundTrip) cause(err error) error {
	cause := context.Cause(e.ctx)
	if _, isPermanent := errors.AsType[permanentError](cause); isPermanent || errors.Is(cause, errTimedOut) {
		return cause
	}
	return err
}

func (e *roundTrip) end(err error) {
	e.ended.Do(func() {
		e.cancel(nil)
		e.watchdog.Stop()
		var bytes int64
		if err == nil && (e.operation == operationGet || e.operation == operationPut) {
			bytes = e.moved.Load()
		}
		e.transport.count(e.operation, bytes, err)
	})
}

type sentBody struct {
	io.ReadCloser
	roundTrip *roundTrip
	left      int64 // bytes that are still to be sent
}

func (b *sentBody) Read(into []byte) (int, error) {
	n, err := b.ReadCloser.Read(into)
	b.roundTrip.progress(n)
	if b.left -= int64(n); err == io.EOF && b.left > 0 {
		err = fmt.Errorf("it ends %d bytes early", b.left)
	}
	if err != nil && err != io.EOF {
		err = permanentError{fmt.Errorf("read what is to be stored: %w", err)}
		b.roundTrip.cancel(err) // net/http would report it as a failure of the connection
	}
	return n, err
}

type receivedBody struct {
	io.ReadCloser
	roundTrip *roundTrip
	err       error // what the request is counted with
}

func (b *receivedBody) Read(into []byte) (int, error) {
	n, err := b.ReadCloser.Read(into)
	b.roundTrip.progress(n)
	if err != nil && err != io.EOF {
		err = b.roundTrip.cause(err)
		b.err = err
	}
	return n, err
}

func (b *receivedBody) Close() error {
	err := b.ReadCloser.Close()
	b.roundTrip.end(b.err)
	return err
}
