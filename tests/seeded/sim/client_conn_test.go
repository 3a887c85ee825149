package sim

import (
	"encoding/binary"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// line is a client's Kafka connection. It pipelines requests and may read slowly. Each response must arrive
// exactly once and in request order.
type line struct {
	caller
	socket  *socket
	process *process      // at its other end
	pause   time.Duration // mean time before it reads again from its socket
	polls   []poll        // that were not answered, oldest first
	arrived []byte        // of the next reply
	reading bool
	sent    int32
	ended   func() // hears that the connection is over
}

// poll is a request that waits for its reply.
type poll struct {
	number  int32
	request kmsg.Request
	answer  func(kmsg.Response)
}

// dial connects to a node, and returns false if that takes nobody.
func (l *line) dial(id int32) bool {
	if at := l.world.nodes[id-1].process; at != nil {
		return l.dialAt(at, at.listener)
	}
	return l.socket != nil
}

// dialAt is like dial for one listener of a process.
func (l *line) dialAt(at *process, to *listener) bool {
	if l.socket = at.connect(to, l.name, l.listen); l.socket != nil {
		l.process = at
	}
	return l.socket != nil
}

// hangUp ends the connection.
func (l *line) hangUp() {
	if l.socket != nil {
		l.socket.cut()
	}
}

func (l *line) send(r kmsg.Request, answer func(kmsg.Response)) {
	l.sent++
	l.polls = append(l.polls, poll{l.sent, r, answer})
	if number := l.sent; l.world.options.hangs { // In other runs a missing response fails the final check.
		l.world.scheduler.after(requestTimeout, func() {
			if len(l.polls) > 0 && l.polls[0].number <= number && l.process.injector.hasStruck() {
				l.hangUp()
			}
		})
	}
	l.socket.send(kmsg.NewRequestFormatter().AppendRequest(nil, r, l.sent))
}

// listen reads from the socket some time after it has heard that there is something.
func (l *line) listen() {
	if !l.reading {
		l.reading = true
		l.world.scheduler.after(l.world.wire.delay()+l.world.scheduler.about(l.pause), l.read)
	}
}

func (l *line) read() {
	l.reading = false
	taken := l.socket.take(1 + l.world.scheduler.random.IntN(socketBuffer))
	if len(taken) == 0 && l.socket.over {
		l.socket, l.process, l.polls, l.arrived = nil, nil, nil, nil
		l.ended()
		return
	}
	l.arrived = append(l.arrived, taken...)
	for len(l.arrived) >= 4 {
		size := 4 + int(binary.BigEndian.Uint32(l.arrived))
		if len(l.arrived) < size {
			break
		}
		l.answered(l.arrived[4:size])
		l.arrived = l.arrived[size:]
	}
	if l.socket.over || len(l.socket.replies) > 0 {
		l.listen()
	}
}

// answered looks at a reply: it belongs to the oldest request.
func (l *line) answered(reply []byte) {
	w := l.world
	if len(l.polls) == 0 {
		w.violate("%s gets a reply that it has not asked for", l.name)
		return
	}
	one := l.polls[0]
	l.polls = l.polls[1:]
	response := one.request.ResponseKind()
	if number := int32(binary.BigEndian.Uint32(reply)); number != one.number {
		w.violate("%s gets reply %d, want the one to request %d", l.name, number, one.number)
		return
	}
	body := reply[4:]
	if response.IsFlexible() && response.Key() != int16(kmsg.ApiVersions) && len(body) > 0 {
		body = body[1:] // the header has tags, none of them
	}
	if err := response.ReadFrom(body); err != nil {
		w.violate("%s gets a reply that cannot be read: %v", l.name, err)
		return
	}
	one.answer(response)
}
