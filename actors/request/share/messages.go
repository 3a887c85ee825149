package share

import "github.com/chronik-go/chronik/protocol"

// Request asks the actor to serve a ShareFetch or a ShareAcknowledge. The actor sends exactly one response to
// its parent.
type Request struct {
	Slot    uint64 // comes back with the response
	Request *protocol.Request
	Empty   bool // the client has used up its quota: it gets no records
}

// expired signals that the maximum wait of a request has passed.
type expired struct {
	pending uint64
}
