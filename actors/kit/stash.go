package kit

// Stash is a bounded FIFO queue for messages that an actor cannot handle yet. An actor that has a Stash calls
// Refuse when it receives Stopping, unless all its requests are Calls.
type Stash struct {
	limit    int
	messages []any
}

// NewStash returns an empty Stash that holds at most limit messages.
func NewStash(limit int) *Stash { return &Stash{limit: limit} }

// Add stashes a message and reports whether there was room. If not, the actor has to respond to the message
// itself.
func (p *Stash) Add(message any) bool {
	if len(p.messages) >= p.limit {
		return false
	}
	p.messages = append(p.messages, message)
	return true
}

// Take empties the stash and returns its messages, oldest first. Messages that are added while the actor
// handles these are returned by the next Take.
func (p *Stash) Take() []any {
	messages := p.messages
	p.messages = nil
	return messages
}

// Refuse empties the stash and refuses its Requests with err. Other messages are dropped.
func (p *Stash) Refuse(err error) {
	for _, message := range p.Take() {
		if message, ok := message.(Request); ok {
			message.Refuse(err)
		}
	}
}

// Len returns the number of stashed messages.
func (p *Stash) Len() int { return len(p.messages) }
