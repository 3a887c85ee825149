package sim

import (
	"iter"
	"net"
	"time"
)

// socket is the server side of a client connection, served by the real packages listener and conn. The
// connection's reader and writer are coroutines, so nothing else runs while one of them does. A socket has no
// deadlines, because they would use real time.
type socket struct {
	world    *world
	from     address
	requests []byte // have come, and wait for the reader
	replies  []byte // were written, and wait for the client
	reader   *coroutine
	writer   *coroutine
	told     func() // the client, when it has something to read
	over     bool
}

// socketBuffer is how much a socket takes that its client has not read.
const socketBuffer = 64 << 10

// coroutine is a goroutine that runs only while its caller waits for it.
type coroutine struct {
	resume func() (struct{}, bool) // until it pauses or has ended
	pause  func(struct{}) bool
}

// Run implements the runner of package conn.
func (s *socket) Run(run func()) {
	c := new(coroutine)
	c.resume, _ = iter.Pull(func(yield func(struct{}) bool) {
		c.pause = yield
		run()
	})
	if s.reader == nil {
		s.reader = c
		c.resume()
		return
	}
	s.writer = c
	s.world.wire.later(s.wake)
}

// wake lets the coroutines look again.
func (s *socket) wake() {
	for _, c := range []*coroutine{s.reader, s.writer} {
		if c != nil {
			c.resume()
		}
	}
}

func (s *socket) Read(to []byte) (int, error) {
	for len(s.requests) == 0 {
		if s.over {
			return 0, net.ErrClosed
		}
		s.reader.pause(struct{}{})
	}
	n := copy(to, s.requests)
	s.requests = s.requests[n:]
	return n, nil
}

func (s *socket) Write(data []byte) (written int, err error) {
	for written < len(data) {
		room := socketBuffer - len(s.replies)
		switch {
		case s.over:
			return written, net.ErrClosed
		case room == 0:
			s.writer.pause(struct{}{})
			continue
		}
		part := data[written:min(len(data), written+room)]
		if len(s.replies) == 0 {
			s.told()
		}
		s.replies = append(s.replies, part...)
		written += len(part)
	}
	return written, nil
}

// Close is what the node does. What it has written arrives all the same.
func (s *socket) Close() error {
	if !s.over {
		s.over = true
		s.told()
		s.world.scheduler.after(0, s.wake)
	}
	return nil
}

// cut ends the connection of a node that is off, and with it the coroutines.
func (s *socket) cut() {
	if !s.over {
		s.replies, s.over = nil, true
		s.told()
	}
	s.wake()
}

// send brings a request.
func (s *socket) send(request []byte) {
	if !s.over {
		s.requests = append(s.requests, request...)
		s.wake()
	}
}

// take gives the client at most so many bytes. There are none when the connection is over.
func (s *socket) take(most int) []byte {
	taken := s.replies[:min(len(s.replies), most)]
	s.replies = append([]byte(nil), s.replies[len(taken):]...)
	s.wake()
	return taken
}

func (s *socket) LocalAddr() net.Addr { return address("node:9092") }

func (s *socket) RemoteAddr() net.Addr { return s.from }

func (s *socket) SetDeadline(time.Time) error { return nil }

func (s *socket) SetReadDeadline(time.Time) error { return nil }

func (s *socket) SetWriteDeadline(time.Time) error { return nil }

// connect brings a client to the accept loop of a node; nil if there is none. The loop is a goroutine, so
// everybody waits until it has told its actor.
func (l *process) connect(to *listener, from string, told func()) *socket {
	if !to.accepts || to.done || l.frozen {
		return nil
	}
	s := &socket{world: l.node.world, from: address(from + ":1"), told: told}
	l.sockets = append(l.sockets, s)
	to.incoming <- s
	<-to.taken
	return s
}
