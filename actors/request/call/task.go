package call

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
)

// Task is the logic of one request. The actor calls its methods one at a time.
type Task interface {
	// Start sends the first queries and may read the disk. If it sends none, the task is done.
	Start(q *Questions)
	// Answer handles one reply and may send further queries. The task is done when no reply is pending.
	Answer(q *Questions, reply any)
	// Response returns the response for the client. It is called when the task is done or its deadline has
	// passed.
	Response() kmsg.Response
	// Deadline returns how long the task may take, measured from its start. With zero or less, the response
	// is built right after Start.
	Deadline() time.Duration
}

// Ordered is a Task whose first queries must not be overtaken by those of the next request. The connection
// therefore sends them itself. If each call actor sent its own, two offset commits of one client could be
// reordered.
type Ordered interface {
	Task
	// Send sends the first queries, with tokens starting at 1, and is called once. Start counts those queries
	// with Questions.Sent and may run concurrently, so neither method may write what the other reads. Each
	// query is a kit.Call.
	Send(replyTo kit.Address)
}

// Questions sends the queries of a task to other actors. Each query gets exactly one reply, so a counter is
// enough to track the pending ones.
type Questions struct {
	self  kit.Address
	last  uint64
	open  int
	calls []*kit.Call
	delay time.Duration // of a call of After, until the actor starts the timer
}

// Ask sends the message that build returns to the actor to. build gets the reply address and the token that
// the reply must carry. Ask returns the token, by which the task recognizes the reply. Tokens start at 1.
func (q *Questions) Ask(to kit.Address, build func(replyTo kit.Address, token uint64) kit.Request) uint64 {
	q.last++
	q.open++
	token := q.last
	q.calls = append(q.calls, to.Call(q.self, 0, func(replyTo kit.Address) kit.Request {
		return build(replyTo, token)
	}))
	return token
}

// cancel releases the actors that have not replied from their calls.
func (q *Questions) cancel() {
	for _, call := range q.calls {
		call.Cancel()
	}
}

// Expect registers a pending reply that comes from elsewhere, such as a callback, and returns the address to
// send it to, once.
func (q *Questions) Expect() kit.Address {
	q.open++
	return q.self
}

// Elapsed is the reply to After.
type Elapsed struct{}

// After makes the task receive Elapsed after a positive delay. Task.Answer may call it once per reply.
func (q *Questions) After(delay time.Duration) {
	q.open++
	q.delay = delay
}

// Sent registers n queries that Ordered.Send sends. They have the first n tokens.
func (q *Questions) Sent(n int) {
	q.last += uint64(n)
	q.open += n
}

// Open returns the number of pending replies.
func (q *Questions) Open() int { return q.open }
