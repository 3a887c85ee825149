package share

import (
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// Request asks the actor to serve a ShareFetch or a ShareAcknowledge. The actor sends exactly one response to
// its parent.
type Request struct {
	Slot    uint64 // comes back with the response
	Request *protocol.Request
	Empty   bool // the client has used up its quota: it gets no records

	Injected *request.InjectedError // nil unless a test has asked for an error
	Reports  bool                   // The connection wants SessionChanged.
}

// SessionChanged tells the connection which partitions a share session fetches from now on, so that it can
// match requests with injected faults. An ended session has none. It arrives before the response.
type SessionChanged struct {
	Group, Member string
	Partitions    []request.Partition
}

// IsReply implements kit.Reply: the client may have gone meanwhile.
func (SessionChanged) IsReply() {}

// expired signals that the maximum wait of a request has passed.
type expired struct {
	pending uint64
}
