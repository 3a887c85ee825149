package interbroker

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
)

// Ask sends a Kafka request to a broker. It is answered with Answered, exactly once and within Timeout. The
// caller must not modify the request afterwards.
type Ask struct {
	Node    int32
	Request kmsg.Request  // with its version set
	Timeout time.Duration // 0: link.DefaultTimeout
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m Ask) Refuse(err error) { m.ReplyTo.Tell(Answered{Token: m.Token, Err: err}) }

// Call sends a request to the actor as a kit.Call, whose outcome goes to m.ReplyTo.
func Call(actor kit.Address, m Ask) {
	actor.Call(m.ReplyTo, 0, func(replyTo kit.Address) kit.Request {
		m.ReplyTo = replyTo
		return m
	})
}

// Answered answers Ask. If there is no response, Err is an error of package link, or of kit. Unless
// it is link.ErrDown or link.ErrBusy, the other broker may have executed the request.
type Answered struct {
	Token    uint64
	Response kmsg.Response // belongs to the receiver
	Err      error
}

// IsReply implements kit.Reply.
func (Answered) IsReply() {}

// Handled carries the response to a request that Options.Handle did not answer at once.
type Handled struct {
	Number   uint64
	Response kmsg.Response
}

// IsReply implements kit.Reply.
func (Handled) IsReply() {}

// expire is the timer message that fails the requests whose deadline has passed.
type expire struct{}

// ended fails a request whose child has terminated, unless its response has arrived.
type ended struct{ number uint64 }
