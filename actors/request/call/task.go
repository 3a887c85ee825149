package call

import (
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
)

// Task is what one request does. The actor calls its methods one at a time.
type Task interface {
	// Start asks the first questions. It may read the disk. If it asks nothing, the task is done.
	Start(q *Questions)
	// Answer takes one reply and may ask further. The task is done when no question is open.
	Answer(q *Questions, reply any)
	// Response returns the answer to the client, at the end or at the deadline.
	Response() kmsg.Response
	// Deadline returns how long the task may take, measured from its start. Zero or less answers right after
	// Start, with the answers that are there by then.
	Deadline() time.Duration
}

// Ordered is a Task whose first questions must not be overtaken by those of the next request: the connection
// sends them in its own turn. If each actor sent its own, two commits of one client could swap.
type Ordered interface {
	Task
	// Send sends all first questions, with tokens from 1 on. It is called once. Start counts them with
	// Questions.Sent and may run at the same time, so neither changes what the other reads. Each question
	// gets an address of its own from Once.
	Send(replyTo kit.Address)
}

// Once returns an address that passes on the first reply alone. An actor that answers and then fails answers
// twice (see kit.Refusable), and the second reply would count for the one to another question.
func Once(replyTo kit.Address) kit.Address {
	var answered atomic.Bool
	return kit.AddressFor(replyTo.ID(), func(reply any) {
		if !answered.Swap(true) {
			replyTo.Tell(reply)
		}
	})
}

// Questions lets a task ask other actors. Each question brings one reply, so open questions are counted, not
// listed.
type Questions struct {
	self kit.Address
	last uint64
	open int
}

// Ask sends a question: build gets the address and the token that the reply must carry. It returns the
// token, by which the task recognizes the reply. Tokens start at 1.
func (q *Questions) Ask(to kit.Address, build func(replyTo kit.Address, token uint64) any) uint64 {
	q.last++
	q.open++
	to.Tell(build(Once(q.self), q.last))
	return q.last
}

// Expect counts a question that is no message, and returns where its reply has to go.
func (q *Questions) Expect() kit.Address {
	q.open++
	return Once(q.self)
}

// Sent counts questions that are asked by Send: their tokens are the next n ones.
func (q *Questions) Sent(n int) {
	q.last += uint64(n)
	q.open += n
}

// Open returns how many questions have not been answered.
func (q *Questions) Open() int { return q.open }
