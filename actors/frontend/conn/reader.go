package conn

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api"
	"github.com/chronik-go/chronik/internal/bufferpool"
	"github.com/chronik-go/chronik/internal/holdings"
	"github.com/chronik-go/chronik/internal/slotpool"
	"github.com/chronik-go/chronik/protocol"
)

// Sizes of the reader's steps.
const (
	// headSize is the buffer of an idle connection: enough for most requests without records, which then take
	// one read.
	headSize = 512
	// firstStep is the memory that a client gets for a request of any size before it has sent a byte of it.
	// Ten thousand clients that announce requests and send nothing hold 40 MiB of the budget by that.
	firstStep = 4 << 10
	// maxTrust bounds the memory that a request gets in one step because its client has sent large requests
	// before.
	maxTrust = 64 << 20
	// readStep is how many bytes must arrive within MaxStall, so that a large request on a slow network does
	// not time out.
	readStep = 1 << 20
	// growth is by how much the buffer of a large request grows whenever it is full.
	growth = 4
)

// reader is the goroutine that reads the requests of one connection. It takes memory from the broker's budget
// before it allocates, and waits there: then TCP slows this client down, and nobody else.
//
// A client that announces a hundred megabytes and then sends slowly must not hold a hundred megabytes of the
// budget. So a large request gets its memory in steps, the next one when the last is full: a client holds at
// most four times what it has sent. A client that has already sent a request gets four times its size at
// once, up to maxTrust, so that normal producers cause no copying. A client that sends less than readStep of
// a longer request within MaxStall is disconnected.
type reader struct {
	socket     net.Conn
	to         kit.Address
	holdings   *holdings.Set
	memory     memory
	large      memory          // for large requests other than Produce, and for large responses
	preAuth    memory          // for large requests before authentication
	credits    chan struct{}   // filled by one per request in flight
	stop       context.Context // done when the connection closes
	settings   *Settings
	metrics    *Metrics
	env        *request.Env
	throttle   *throttle
	config     *ListenerConfig
	handshakes *slotpool.Pool
	sasl       saslAuthenticator
	until      time.Time // the deadline for TLS and SASL; zero once they are complete
	authFailed bool      // the authentication has failed

	head      [headSize]byte
	from, end int // head[from:end] has arrived and was not used
	trust     int // growth times the largest request so far, up to maxTrust
	deadline  time.Time
}

// run reads until the connection ends, and then sends readEnded.
func (r *reader) run() {
	defer func() {
		if reason := recover(); reason != nil {
			r.to.Tell(readEnded{err: fmt.Errorf("%w: %v", errReader, reason)})
		}
	}()
	r.to.Tell(readEnded{err: r.read()})
}

func (r *reader) read() error {
	if err := r.throttle.admit(); err != nil {
		return err
	}
	if err := r.setUp(); err != nil {
		return err
	}
	for !r.authFailed {
		select {
		case r.credits <- struct{}{}:
		case <-r.stop.Done():
			return net.ErrClosed
		}
		if err := r.next(); err != nil {
			<-r.credits
			if mechanism, refusal := r.sasl.pendingFailure(); refusal != nil {
				r.metrics.countAuth(r.config.Name, mechanism, refusal)
				r.to.Tell(authAbandoned{mechanism: mechanism, refusal: refusal})
			}
			return err
		}
	}
	return r.discardInput()
}

// setUp starts the MaxLogin deadline for TLS and SASL, and performs the TLS handshake if the listener has
// TLS.
func (r *reader) setUp() error {
	r.sasl = newSASLAuthenticator(r.config.Authenticator, r.socket.RemoteAddr(), time.Now)
	s, encrypted := r.socket.(*tlsConn)
	if r.sasl.state != saslComplete {
		raw := descriptor(r.socket)
		if encrypted {
			raw = s.transport.raw
		}
		r.sasl.left = func() bool { return peerClosed(raw) }
	}
	if encrypted || r.sasl.state != saslComplete {
		r.until = time.Now().Add(r.settings.MaxLogin)
	}
	if encrypted {
		if err := r.secure(s); err != nil {
			return err
		}
	}
	if r.sasl.state == saslComplete {
		r.until = time.Time{}
	}
	return nil
}

// secure performs the TLS handshake. On a listener without SASL, the client certificate determines the
// principal.
func (r *reader) secure(s *tlsConn) error {
	if err := s.SetDeadline(r.until); err != nil {
		return err
	}
	err := r.sasl.awaitHandshake(r.stop)
	if err == nil {
		until, cancel := context.WithDeadline(r.stop, r.until)
		err = s.handshake(until, r.handshakes)
		cancel()
	}
	r.metrics.countHandshake(r.config.Name, err)
	if err != nil {
		if !s.transport.answered {
			r.sasl.maybeRefund()
		}
		if errors.Is(err, errTooManyHandshakes) {
			Reset(s.transport.Conn)
		}
		if bad, is := errors.AsType[*tls.CertificateVerificationError](err); is {
			r.auditBadCertificate(bad.UnverifiedCertificates[0], bad.Err)
		}
		return explainTLSError(err)
	}
	err = s.SetDeadline(time.Time{})
	if err != nil || r.config.CertPrincipal == nil || r.config.Authenticator != nil {
		return err
	}
	var shown *x509.Certificate
	if all := s.ConnectionState().PeerCertificates; len(all) > 0 {
		shown = all[0]
	}
	principal, err := r.config.CertPrincipal(shown)
	if err != nil {
		r.auditBadCertificate(shown, err)
		return fmt.Errorf("%w: %w", errInsecure, err)
	}
	r.throttle.identify(principal)
	r.to.Tell(authenticated{who: login.Identity{Principal: principal}, mechanism: sslMechanism})
	return nil
}

// auditBadCertificate audits the rejection of a client certificate, under the principal that it names.
func (r *reader) auditBadCertificate(shown *x509.Certificate, reason error) {
	client := request.Client{Host: HostOf(r.socket.RemoteAddr()), Listener: r.config.Name}
	if r.config.CertPrincipal != nil {
		client.Principal, _ = r.config.CertPrincipal(shown) // empty if no mapping rule matches
	}
	r.env.RecordFailedLogin(client, sslMechanism, reason.Error())
}

// discardInput reads and drops what a client sends after its authentication has failed. With unread data the
// kernel would reset the connection, and the client might miss the error response.
func (r *reader) discardInput() error {
	for {
		if err := r.setDeadline(r.settings.MaxStall, r.settings.MaxStall/8); err != nil {
			return err
		}
		if _, err := r.socket.Read(r.head[:]); err != nil {
			return err
		}
	}
}

// next reads a request and passes it on, with its share of the memory.
func (r *reader) next() error {
	frame, held, err := r.frame()
	if err != nil {
		return err
	}
	mine := true
	defer func() {
		if mine {
			held.release()
		}
	}()
	r.metrics.bytesIn.Add(float64(4 + len(frame)))
	m, err := r.take(frame, held)
	if err != nil {
		return err
	}
	mine = false
	held.addTo(r.holdings)
	r.throttle.arrived(&m)
	r.to.Tell(m)
	return nil
}

// take turns a frame into a message for the actor: a decoded request, or a response of the
// saslAuthenticator.
func (r *reader) take(frame []byte, held *cost) (received, error) {
	memory, frame := frame, slices.Clip(frame)
	passes, err := r.sasl.passes(frame)
	switch {
	case err != nil:
		return received{}, err
	case passes:
		m, err := r.open(frame, held)
		if m.request != nil && isProduce(frame) {
			m.request.Buffer = bufferpool.Own(memory)
		}
		return m, err
	}
	begun := r.env.Now()
	until, cancel := context.WithTimeout(r.stop, r.settings.MaxLogin)
	defer cancel()
	v := r.sasl.handle(until, frame)
	r.authFailed = v.refusal != nil
	if v.who != nil {
		r.until = time.Time{}
		r.throttle.identify(v.who.Principal)
		r.to.Tell(authenticated{who: *v.who, validity: v.validity, mechanism: v.mechanism})
	}
	if v.mechanism != "" {
		r.metrics.countAuth(r.config.Name, v.mechanism, v.refusal)
	}
	response := &saslResponse{
		answer: v.answer, refusal: v.refusal, mechanism: v.mechanism, took: r.env.Now().Sub(begun),
	}
	return received{request: &protocol.Request{Header: v.header}, cost: held, sasl: response}, nil
}

// open decodes a request. It first reserves the memory for the decoded form, and then for the estimated
// response, since a request of a few bytes can ask for a huge response.
func (r *reader) open(frame []byte, held *cost) (received, error) {
	m := received{bytes: int64(len(frame)), cost: held}
	checked, err := protocol.CheckRequest(frame)
	if err != nil {
		m.err = err
		return m, nil
	}
	if checked.Decoded > firstStep {
		if err := held.grow(checked.Decoded); err != nil {
			return m, err
		}
	}
	if m.request, m.err = checked.Parse(); m.err != nil {
		return m, nil
	}
	estimate := api.EstimateResponseSize(r.env, m.request, checked.Decoded)
	if estimate > r.settings.MaxAnswerBytes {
		m.err = fmt.Errorf("%w: about %d bytes, and there are %d",
			errResponseTooLarge, estimate, r.settings.MaxAnswerBytes)
		return m, nil
	}
	return m, held.expect(estimate, &r.large)
}

// frame reads the next request. The frame and its share of the budget belong to the caller.
func (r *reader) frame() ([]byte, *cost, error) {
	if err := r.awaitPrefix(); err != nil {
		return nil, nil, err
	}
	if err := r.throttle.hold(); err != nil {
		return nil, nil, err
	}
	prefix := [4]byte(r.head[r.from:])
	limit := r.settings.MaxRequestBytes
	if r.sasl.state != saslComplete {
		limit = min(limit, maxLoginBytes)
	}
	size, err := protocol.FrameSize(prefix, limit)
	if err != nil {
		return nil, nil, &notKafkaError{prefix: prefix, cause: err}
	}
	r.from += len(prefix)
	return r.body(size)
}

// awaitPrefix reads until the size prefix of a request has arrived, for at most MaxIdle. A connection with
// outstanding requests is not idle, however long they take.
func (r *reader) awaitPrefix() error {
	for {
		err := r.await(4, r.settings.MaxIdle, r.settings.MaxIdle/8)
		waits := r.end > r.from || len(r.credits) < 2 || !r.until.IsZero()
		if !errors.Is(err, os.ErrDeadlineExceeded) || waits {
			return err
		}
	}
}

// await reads until r.head has the given number of unread bytes.
func (r *reader) await(bytes int, timeout, slack time.Duration) error {
	for r.end-r.from < bytes {
		if r.from > 0 {
			r.end = copy(r.head[:], r.head[r.from:r.end])
			r.from = 0
		}
		if err := r.setDeadline(timeout, slack); err != nil {
			return err
		}
		n, err := r.socket.Read(r.head[r.end:])
		r.end += n
		if err != nil && r.end-r.from < bytes {
			return err
		}
	}
	return nil
}

// keyBytes is the length of the API key at the start of a request.
const keyBytes = 2

// isProduce reports whether the start of a request shows that it is a Produce request.
func isProduce(start []byte) bool {
	return len(start) >= keyBytes && binary.BigEndian.Uint16(start) == uint16(kmsg.Produce)
}

// body reads a request of known size.
func (r *reader) body(size int) ([]byte, *cost, error) {
	if r.sasl.state != saslComplete {
		return r.preAuthBody(size)
	}
	from, burst := &r.memory, 1
	if size > small {
		if err := r.await(keyBytes, r.settings.MaxStall, 0); err != nil {
			return nil, nil, explainTimeout(err, errStalled)
		}
		if isProduce(r.head[r.from:r.end]) {
			burst = r.settings.ProduceBurst
		} else {
			from = &r.large
		}
	}
	held, err := from.begin(min(size, max(firstStep, r.trust), int(from.broker.Total())), burst)
	if err != nil {
		return nil, nil, err
	}
	frame, err := r.fillFrame(held, int(held.broker), size)
	if err != nil {
		held.release()
		return nil, nil, err
	}
	r.trust = max(r.trust, growth*min(size, maxTrust/growth))
	return frame, held, nil
}

// preAuthBody reads a request of an unauthenticated client. A request of the usual size uses no budget, so
// such clients cannot keep others from authenticating. Larger requests have a separate budget.
func (r *reader) preAuthBody(size int) ([]byte, *cost, error) {
	held := &cost{from: &r.preAuth}
	frame, err := r.fillFrame(held, min(size, firstStep), size)
	if err != nil {
		held.release()
		return nil, nil, err
	}
	return frame, held, nil
}

// fillFrame reads into a buffer that grows with the data that has arrived. Its first bytes are held already.
func (r *reader) fillFrame(held *cost, first, size int) ([]byte, error) {
	frame := newFrame(first, size, r.head[r.from:r.end])
	got := copy(frame, r.head[r.from:r.end])
	r.from += got
	for {
		if err := r.fill(frame[got:]); err != nil {
			return nil, err
		}
		got = len(frame)
		if got == size {
			return frame, nil
		}
		next := min(size, growth*got)
		if err := held.grow(next - got); err != nil {
			return nil, err
		}
		larger := newFrame(next, size, frame)
		copy(larger, frame)
		frame = larger
	}
}

// newFrame returns a buffer for n bytes of a request that begins with start. The last buffer of a large
// request has room for the start of the next one, which saves a read.
func newFrame(n, size int, start []byte) []byte {
	allocate, room := bufferpool.Allocate, 0
	if n == size && isProduce(start) {
		allocate = bufferpool.Take
	}
	if n == size && size > firstStep {
		room = headSize
	}
	return allocate(n + room)[:n]
}

// fill reads all of buf. What it reads into the spare capacity goes to r.head, which must have been used up.
func (r *reader) fill(buf []byte) error {
	for got := 0; got < len(buf); {
		step, limit := min(len(buf), got+readStep), min(cap(buf), len(buf)+headSize, got+readStep)
		if err := r.setDeadline(r.settings.MaxStall, 0); err != nil {
			return err
		}
		for got < step {
			n, err := r.socket.Read(buf[got:limit])
			if got += n; err != nil && got < step {
				return explainTimeout(err, errStalled)
			}
		}
		if got > len(buf) {
			r.from, r.end = 0, copy(r.head[:], buf[len(buf):got])
		}
	}
	return nil
}

// setDeadline sets the read deadline, unless the current deadline is less than slack earlier. That avoids
// resetting a timer for every request of a busy connection.
func (r *reader) setDeadline(timeout, slack time.Duration) error {
	wanted := time.Now().Add(timeout)
	if !r.until.IsZero() && wanted.After(r.until) {
		wanted = r.until
	}
	if slack > 0 && !r.deadline.After(wanted) && wanted.Sub(r.deadline) < slack {
		return nil
	}
	r.deadline = wanted
	return r.socket.SetReadDeadline(wanted)
}

// concurrently runs f on a new goroutine, and returns a channel with its result.
func concurrently(f func() bool) <-chan bool {
	done := make(chan bool, 1)
	go func() { done <- f() }()
	return done
}

// errResponseTooLarge refuses a request whose answer would take all memory.
var errResponseTooLarge = errors.New("the answer to a request takes more memory than there is")

// errReader says that the reader's goroutine panicked.
var errReader = errors.New("reader failed")

// notKafkaError says that the peer does not speak Kafka, or sends impossible sizes.
type notKafkaError struct {
	prefix [4]byte
	cause  error
}

// Error implements error. It names the protocols that usually connect to a wrong port, since an operator
// wants to know that.
func (e *notKafkaError) Error() string {
	guess := ""
	switch {
	case e.prefix[0] == 0x16 && e.prefix[1] == 0x03:
		guess = " (looks like TLS on a plaintext listener)"
	case isText(e.prefix):
		guess = fmt.Sprintf(" (looks like %q of another protocol)", e.prefix[:])
	}
	return e.cause.Error() + guess
}

// Unwrap returns the error about the size.
func (e *notKafkaError) Unwrap() error { return e.cause }

// isText reports whether the prefix is the beginning of a text protocol, like "GET ".
func isText(prefix [4]byte) bool {
	return !slices.ContainsFunc(prefix[:], func(b byte) bool { return b < ' ' || b > '~' })
}
