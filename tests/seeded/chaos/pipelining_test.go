package chaos

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// pipeliner is a client that pipelines requests on one connection. Unless the connection closes, each
// response must arrive once, in request order and in time.
type pipeliner struct {
	dial     func(context.Context) (net.Conn, error)
	wrong    func(format string, values ...any)
	deadline time.Duration // for each answer, and for each step of a slow client
	depth    int           // how many questions may be open
	slow     bool          // it takes what it is sent in small steps, with pauses
}

// question is a request with the check of its response.
type question struct {
	number  int32
	request kmsg.Request
	check   func(kmsg.Response)
}

// run asks what next returns until the context ends, over another connection whenever one has closed.
func (p *pipeliner) run(ctx context.Context, next func() question) {
	for ctx.Err() == nil {
		socket, err := p.dial(ctx)
		if err != nil {
			pause(ctx, 4*retryPause) // the listener is being built again
			continue
		}
		p.talk(ctx, socket, next)
	}
}

func pause(ctx context.Context, length time.Duration) {
	timer := time.NewTimer(length)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}

// talk asks over one connection until that closes.
func (p *pipeliner) talk(ctx context.Context, socket net.Conn, next func() question) {
	closing := context.AfterFunc(ctx, func() { _ = socket.Close() }) // nobody waits for an answer any more
	defer closing()
	open := make(chan question, p.depth)
	var listening sync.WaitGroup
	listening.Go(func() {
		p.listen(ctx, socket, open)
		_ = socket.Close() // it may be closed already
		for range open {   // the sender notices at its next request
		}
	})
	formatter, frame := kmsg.NewRequestFormatter(kmsg.FormatterClientID("pipe")), []byte(nil)
	for number := int32(1); ctx.Err() == nil; number++ {
		one := next()
		one.number = number
		open <- one
		frame = formatter.AppendRequest(frame[:0], one.request, number)
		if _, err := socket.Write(frame); err != nil {
			break
		}
	}
	close(open)
	listening.Wait()
}

// listen looks at the answers until the connection closes.
func (p *pipeliner) listen(ctx context.Context, socket net.Conn, open <-chan question) {
	from := io.Reader(socket)
	if p.slow {
		from = &slowReader{socket, ctx, p.deadline}
	}
	for one := range open {
		_ = socket.SetReadDeadline(time.Now().Add(p.deadline)) // it fails if the socket is closed, and so does reading
		frame, err := readFrame(from)
		if errors.Is(err, os.ErrDeadlineExceeded) {
			p.wrong("%T was not answered within %v", one.request, p.deadline)
		}
		if err != nil {
			return
		}
		if got := int32(binary.BigEndian.Uint32(frame)); got != one.number {
			p.wrong("the answer to request %d came where that to %d, %T, had to be", got, one.number, one.request)
			return
		}
		response, body := one.request.ResponseKind(), frame[4:]
		response.SetVersion(one.request.GetVersion())
		if response.IsFlexible() {
			body = body[1:] // the header has no tags
		}
		if err := response.ReadFrom(body); err != nil {
			p.wrong("the answer to %T cannot be read: %v", one.request, err)
			return
		}
		one.check(response)
	}
}

func readFrame(from io.Reader) ([]byte, error) {
	var length [4]byte
	if _, err := io.ReadFull(from, length[:]); err != nil {
		return nil, err
	}
	frame := make([]byte, binary.BigEndian.Uint32(length[:]))
	_, err := io.ReadFull(from, frame)
	return frame, err
}

// slowReader takes little at a time, and makes a pause after each step.
type slowReader struct {
	socket   net.Conn
	ctx      context.Context
	deadline time.Duration
}

func (s *slowReader) Read(into []byte) (int, error) {
	const step = 32 << 10
	pause(s.ctx, time.Millisecond)
	_ = s.socket.SetReadDeadline(time.Now().Add(s.deadline)) // the time is for each step
	return s.socket.Read(into[:min(step, len(into))])
}
