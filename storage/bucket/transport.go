package bucket

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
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
)

// transport gives every HTTP request its deadlines, and counts it.
type transport struct {
	next  *http.Transport
	count func(operation string, bytes int64, err error)
	stall time.Duration
	skew  atomic.Int64 // between our clock and that in the last answer, as a time.Duration
}

func newTransport(trust *tls.Config, count func(string, int64, error)) *transport {
	return &transport{count: count, stall: stallTime, next: &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		DialContext:         (&net.Dialer{Timeout: dialTime}).DialContext,
		TLSClientConfig:     trust,
		TLSHandshakeTimeout: dialTime,
		IdleConnTimeout:     idleTime,
		MaxIdleConnsPerHost: idleConnections,
		WriteBufferSize:     bufferBytes,
		DisableCompression:  true,
	}}
}

func (t *transport) clocksApart() bool { return time.Duration(t.skew.Load()).Abs() > maxSkew }

// RoundTrip implements http.RoundTripper. A request is counted when the body of its answer is closed.
func (t *transport) RoundTrip(req *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(req.Context())
	e := &exchange{transport: t, operation: operationOf(req), ctx: ctx, cancel: cancel, began: time.Now()}
	e.watchdog = time.AfterFunc(t.stall, func() {
		cancel(final{fmt.Errorf("timed out: the service is silent for %s, or far too slow", t.stall)})
	})
	req = req.WithContext(ctx)
	if req.Body != nil && req.Body != http.NoBody {
		req.Body = sentBody{req.Body, e}
	}
	resp, err := t.next.RoundTrip(req)
	if err != nil {
		if err = e.cause(err); errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			err = errCut // the library replaces an error that speaks of EOF
		}
		e.end(err)
		return nil, err
	}
	if date, err := http.ParseTime(resp.Header.Get("Date")); err == nil {
		t.skew.Store(int64(time.Since(date)))
	}
	e.progress(0)
	resp.Body = &receivedBody{ReadCloser: resp.Body, exchange: e, err: refusalOf(resp.StatusCode)}
	return resp, nil
}

func operationOf(req *http.Request) string {
	switch {
	case req.Method == http.MethodPut:
		return operationPut
	case req.Method == http.MethodDelete:
		return operationDelete
	case req.URL.Query().Has("list-type"):
		return operationList
	}
	return operationGet
}

func refusalOf(status int) error {
	switch {
	case status < http.StatusMultipleChoices:
		return nil
	case status == http.StatusNotFound:
		return ErrMissing
	case status == http.StatusPreconditionFailed:
		return ErrExists
	}
	return fmt.Errorf("HTTP %d", status)
}

// exchange is one request with its answer.
type exchange struct {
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
func (e *exchange) progress(bytes int) {
	earned := time.Duration(e.moved.Add(int64(bytes))/slowestRate) * time.Second
	if e.ctx.Err() == nil {
		e.watchdog.Reset(min(e.transport.stall, 2*e.transport.stall+earned-time.Since(e.began)))
	}
}

// cause returns why the request was ended from our side, if it was, else err.
func (e *exchange) cause(err error) error {
	if cause, ok := errors.AsType[final](context.Cause(e.ctx)); ok {
		return cause
	}
	return err
}

func (e *exchange) end(err error) {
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
	exchange *exchange
}

func (b sentBody) Read(into []byte) (int, error) {
	n, err := b.ReadCloser.Read(into)
	b.exchange.progress(n)
	if err != nil && err != io.EOF {
		err = final{fmt.Errorf("read what is to be stored: %w", err)}
		b.exchange.cancel(err) // net/http would report it as a failure of the connection
	}
	return n, err
}

type receivedBody struct {
	io.ReadCloser
	exchange *exchange
	err      error // what the request is counted with
}

func (b *receivedBody) Read(into []byte) (int, error) {
	n, err := b.ReadCloser.Read(into)
	b.exchange.progress(n)
	if err != nil && err != io.EOF {
		err = b.exchange.cause(err)
		b.err = err
	}
	return n, err
}

func (b *receivedBody) Close() error {
	err := b.ReadCloser.Close()
	b.exchange.end(b.err)
	return err
}
