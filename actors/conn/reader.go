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
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api"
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
	// maxTrust is the memory that a client gets at once after it has sent as much before.
	maxTrust = 16 << 20
	// readStep is how much must arrive within MaxStall: a large request over a slow line makes progress.
	readStep = 1 << 20
	// growth is by how much the buffer of a large request grows whenever it is full.
	growth = 4
)

// reader is the goroutine that reads the requests of one connection. It takes memory from the broker's budget
// before it allocates, and waits there: then TCP slows this client down, and nobody else.
//
// A client that announces a hundred megabytes and then sends slowly must not hold a hundred megabytes of the
// budget. So a large request gets its memory in steps, the next one when the last is full: a client holds at
// most four times what it has sent. A client that has already sent requests of some size gets that much at
// once, up to maxTrust, so that normal producers cause no copying. A client that sends less than readStep of
// a longer request within MaxStall is disconnected.
type reader struct {
	socket   net.Conn
	to       kit.Address
	memory   memory
	large    memory          // for large requests that are no Produce, and for large answers
	strange  memory          // for large requests before the login
	credits  chan struct{}   // filled by one per request in flight
	stop     context.Context // done when the connection closes
	settings *Settings
	metrics  *Metrics
	env      *request.Env
	throttle *throttle
	door     *Door
	gate     gate
	until    time.Time // when the client must have come in; zero: it has
	refused  bool      // the client was turned away

	head      [headSize]byte
	from, end int // head[from:end] has arrived and was not used
	trust     int // largest request so far, up to maxTrust
	deadline  time.Time
}

// run reads until the connection ends and says why.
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
	if err := r.enter(); err != nil {
		return err
	}
	for !r.refused {
		select {
		case r.credits <- struct{}{}:
		case <-r.stop.Done():
			return net.ErrClosed
		}
		if err := r.next(); err != nil {
			<-r.credits
			if way, refusal := r.gate.unheard(); refusal != nil {
				r.metrics.loggedIn(r.door.Name, way, refusal)
				r.to.Tell(gaveUp{way: way, refusal: refusal})
			}
			return err
		}
	}
	return r.ignore()
}

// enter makes the TLS handshake if the listener has one. From here on the client has MaxLogin to come in.
func (r *reader) enter() error {
	r.gate = newGate(r.door.Logins, r.socket.RemoteAddr(), time.Now)
	s, encrypted := r.socket.(*secured)
	if r.gate.state != inside {
		raw := descriptor(r.socket)
		if encrypted {
			raw = s.wire.raw
		}
		r.gate.left = func() bool { return hasLeft(raw) }
	}
	if encrypted || r.gate.state != inside {
		r.until = time.Now().Add(r.settings.MaxLogin)
	}
	if encrypted {
		if err := r.secure(s); err != nil {
			return err
		}
	}
	if r.gate.state == inside {
		r.until = time.Time{}
	}
	return nil
}

// secure makes the TLS handshake. If there are no logins, the certificate says who the client is.
func (r *reader) secure(s *secured) error {
	if err := s.SetDeadline(r.until); err != nil {
		return err
	}
	err := r.gate.awaitHandshake(r.stop)
	if err == nil {
		err = s.Handshake()
	}
	r.metrics.shakenHands(r.door.Name, err)
	if err != nil {
		if !s.wire.answered {
			r.gate.maybeRepay()
		}
		if errors.Is(err, errTooManyHandshakes) {
			Reset(s.wire.Conn)
		}
		if bad, is := errors.AsType[*tls.CertificateVerificationError](err); is {
			r.noteCertificate(bad.UnverifiedCertificates[0], bad.Err)
		}
		return insecure(err)
	}
	if err := s.SetDeadline(time.Time{}); err != nil || r.door.Owner == nil || r.door.Logins != nil {
		return err
	}
	var shown *x509.Certificate
	if all := s.ConnectionState().PeerCertificates; len(all) > 0 {
		shown = all[0]
	}
	principal, err := r.door.Owner(shown)
	if err != nil {
		r.noteCertificate(shown, err)
		return fmt.Errorf("%w: %w", errInsecure, err)
	}
	r.throttle.identify(principal)
	r.to.Tell(identified{who: login.Identity{Principal: principal}, way: certificateWay})
	return nil
}

// noteCertificate records that a client was turned away for its certificate, by the name in that.
func (r *reader) noteCertificate(shown *x509.Certificate, reason error) {
	client := request.Client{Host: HostOf(r.socket.RemoteAddr()), Listener: r.door.Name}
	if r.door.Owner != nil {
		client.Principal, _ = r.door.Owner(shown) // without a rule for it there is none
	}
	r.env.RecordFailedLogin(client, certificateWay, reason.Error())
}

// ignore reads what a client sends after it was turned away. If nobody did, the kernel would reset the
// connection, and the client might not get the answer.
func (r *reader) ignore() error {
	for {
		if err := r.allow(r.settings.MaxStall, r.settings.MaxStall/8); err != nil {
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
	r.throttle.arrived(&m)
	r.to.Tell(m)
	return nil
}

// take makes a message of a frame: of a request for the actor, or of an answer that the gate has given.
func (r *reader) take(frame []byte, held *cost) (received, error) {
	passes, err := r.gate.passes(frame)
	switch {
	case err != nil:
		return received{}, err
	case passes:
		return r.open(frame, held)
	}
	begun := r.env.Now()
	until, cancel := context.WithTimeout(r.stop, r.settings.MaxLogin)
	defer cancel()
	v := r.gate.take(until, frame)
	r.refused = v.refusal != nil
	if v.who != nil {
		r.until = time.Time{}
		r.throttle.identify(v.who.Principal)
		r.to.Tell(identified{who: *v.who, validity: v.validity, way: v.way})
	}
	if v.way != "" {
		r.metrics.loggedIn(r.door.Name, v.way, v.refusal)
	}
	greeting := &greeting{answer: v.answer, refusal: v.refusal, way: v.way, took: r.env.Now().Sub(begun)}
	return received{request: &protocol.Request{Header: v.header}, cost: held, greeting: greeting}, nil
}

// open decodes a request. What that takes is counted before, and so is its answer: a few bytes can ask for
// all there is.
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
	room := api.Room(r.env, m.request, checked.Decoded)
	if room > r.settings.MaxAnswerBytes {
		m.err = fmt.Errorf("%w: about %d bytes, and there are %d", errTooMuch, room, r.settings.MaxAnswerBytes)
		return m, nil
	}
	return m, held.expect(room, &r.large)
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
	if r.gate.state != inside {
		limit = min(limit, maxLoginBytes)
	}
	size, err := protocol.FrameSize(prefix, limit)
	if err != nil {
		return nil, nil, &strangerError{prefix: prefix, cause: err}
	}
	r.from += len(prefix)
	return r.body(size)
}

// awaitPrefix reads until the size of a request has arrived. Between requests there is time; a connection
// with requests in flight is not idle however long they take.
func (r *reader) awaitPrefix() error {
	for {
		err := r.await(4, r.settings.MaxIdle, r.settings.MaxIdle/8)
		waits := r.end > r.from || len(r.credits) < 2 || !r.until.IsZero()
		if !errors.Is(err, os.ErrDeadlineExceeded) || waits {
			return err
		}
	}
}

// await reads until so many bytes are in the head.
func (r *reader) await(bytes int, patience, slack time.Duration) error {
	for r.end-r.from < bytes {
		if r.from > 0 {
			r.end = copy(r.head[:], r.head[r.from:r.end])
			r.from = 0
		}
		if err := r.allow(patience, slack); err != nil {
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

// keyBytes is the length of the API key and version at the start of a request.
const keyBytes = 2

// body reads a request of known size.
func (r *reader) body(size int) ([]byte, *cost, error) {
	if r.gate.state != inside {
		return r.bodyOfStranger(size)
	}
	from := &r.memory
	if size > small {
		if err := r.await(keyBytes, r.settings.MaxStall, 0); err != nil {
			return nil, nil, late(err, errStalled)
		}
		if binary.BigEndian.Uint16(r.head[r.from:]) != uint16(kmsg.Produce) {
			from = &r.large
		}
	}
	held, err := from.begin(min(size, max(firstStep, r.trust), int(from.broker.Total())))
	if err != nil {
		return nil, nil, err
	}
	frame, err := r.fillFrame(held, int(held.broker), size)
	if err != nil {
		held.release()
		return nil, nil, err
	}
	r.trust = min(max(r.trust, size), maxTrust)
	return frame, held, nil
}

// bodyOfStranger reads a request before the login. Those of usual size need nothing of any budget, so that
// strangers cannot keep others from logging in; larger ones have a budget of their own.
func (r *reader) bodyOfStranger(size int) ([]byte, *cost, error) {
	held := &cost{from: &r.strange}
	frame, err := r.fillFrame(held, min(size, firstStep), size)
	if err != nil {
		held.release()
		return nil, nil, err
	}
	return frame, held, nil
}

// fillFrame reads into a buffer that grows with the data that has arrived. Its first bytes are held already.
func (r *reader) fillFrame(held *cost, first, size int) ([]byte, error) {
	frame := kit.Buffer(first)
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
		larger := kit.Buffer(next)
		copy(larger, frame)
		frame = larger
	}
}

// fill reads all of buf.
func (r *reader) fill(buf []byte) error {
	for len(buf) > 0 {
		part := buf[:min(len(buf), readStep)]
		buf = buf[len(part):]
		if err := r.allow(r.settings.MaxStall, 0); err != nil {
			return err
		}
		for got := 0; got < len(part); {
			n, err := r.socket.Read(part[got:])
			got += n
			if err != nil && got < len(part) {
				return late(err, errStalled)
			}
		}
	}
	return nil
}

// allow sets the read deadline, unless the present one is within slack of the wanted: a timer is not moved
// for every request of a busy connection.
func (r *reader) allow(patience, slack time.Duration) error {
	wanted := time.Now().Add(patience)
	if !r.until.IsZero() && wanted.After(r.until) {
		wanted = r.until
	}
	if slack > 0 && !r.deadline.After(wanted) && wanted.Sub(r.deadline) < slack {
		return nil
	}
	r.deadline = wanted
	return r.socket.SetReadDeadline(wanted)
}

// beside lets f wait for one thing while the reader waits for another and then for f.
func beside(f func() bool) <-chan bool {
	done := make(chan bool, 1)
	go func() { done <- f() }()
	return done
}

// errTooMuch refuses a request whose answer would take all memory.
var errTooMuch = errors.New("the answer to a request takes more memory than there is")

// errReader says that the reader's goroutine panicked.
var errReader = errors.New("reader failed")

// strangerError says that the peer does not speak Kafka, or sends impossible sizes.
type strangerError struct {
	prefix [4]byte
	cause  error
}

// Error implements error. It names the protocols that usually connect to a wrong port, since an operator
// wants to know that.
func (e *strangerError) Error() string {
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
func (e *strangerError) Unwrap() error { return e.cause }

// isText tells whether the prefix is the beginning of a text protocol, like "GET ".
func isText(prefix [4]byte) bool {
	for _, b := range prefix {
		if b < ' ' || b > '~' {
			return false
		}
	}
	return binary.BigEndian.Uint32(prefix[:]) != 0
}
