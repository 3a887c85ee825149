package history

import "github.com/chronik-go/chronik/actors/kit"

// Read asks for this node's share of a chart or of the summary. A Reader sends it, and gets answered.
type Read struct {
	selection selection
	replyTo   kit.Address
}

// Refuse implements kit.Request.
func (m Read) Refuse(err error) { m.replyTo.Tell(answered{err: err}) }

// answered is the reply to Read.
type answered struct {
	report *report
	err    error
}

// tick starts a sample.
type tick struct{}

// sampled is the result of the background task. As a message it is empty, and says that Actor.result is set.
type sampled struct {
	measurement *measurement
	err         error
}

// IsReply implements kit.Reply: the actor may have stopped meanwhile.
func (sampled) IsReply() {}
