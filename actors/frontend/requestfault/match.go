package requestfault

import (
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// Armed reports whether s needs to see requests. s may be nil. It costs one atomic load.
func (s *Set) Armed() bool { return s != nil && (s.armed.Load() || s.OnRequest != nil) }

// Request is a request that is about to begin.
type Request struct {
	Node     int32
	ClientID string
	Body     kmsg.Request // with its version set
	Image    *image.Image // gives the names of topic ids
	// Partitions are those of a Fetch, ShareFetch or ShareAcknowledge request, including those that only its
	// session has.
	Partitions []request.Partition
}

// Hit is a fault that has fired on one request. It is immutable.
type Hit struct {
	Fault
	entry   *entry
	request Request
}

// Match counts a request, and returns the fault that hits it, or nil.
func (s *Set) Match(r Request) *Hit {
	if s.OnRequest != nil {
		s.OnRequest(kmsg.Key(r.Body.Key()))
	}
	var matches []*Hit
	for _, e := range s.candidates(kmsg.Key(r.Body.Key())) {
		if hit := (&Hit{Fault: e.Fault, entry: e, request: r}); hit.matches() && hit.hasEffect() {
			matches = append(matches, hit)
		}
	}
	if len(matches) == 0 {
		return nil
	}
	hit := s.count(matches)
	if hit != nil && s.OnFired != nil {
		s.OnFired(Fired{ID: hit.entry.ID, Node: r.Node, Key: hit.Key, ClientID: r.ClientID})
	}
	return hit
}

// Removed reports whether the fault has been removed from its Set since it fired.
func (h *Hit) Removed() bool { return h.entry.removed.Load() }

// matches reports whether the request passes the filters of the fault.
func (h *Hit) matches() bool {
	r := &h.request
	switch {
	case h.Node != nil && *h.Node != r.Node, h.ClientID != "" && h.ClientID != r.ClientID:
		return false
	case h.selects(h.root()):
		return true
	case hasSession(h.Key):
		return slices.ContainsFunc(r.Partitions, h.covers)
	case asksForAllTopics(r.Body):
		return r.Image.Topic(h.Topic) != nil
	}
	return h.selectsBelow(structOf(r.Body), reflect.TypeOf(r.Body.ResponseKind()).Elem(), h.root())
}

// hasEffect reports whether the client could notice the action.
func (h *Hit) hasEffect() bool {
	switch {
	case !h.request.isAnswered():
		return h.Action != DelayResponse
	case !h.Action.fails():
		return true
	case hasSession(h.Key):
		return h.failsSession() || len(h.request.Partitions) > 0
	case asksForAllTopics(h.request.Body):
		return h.failsMetadata() || h.request.Image.TopicCount() > 0
	}
	return h.carriesCode()
}

// isAnswered is false for a Produce request with acks=0.
func (r *Request) isAnswered() bool {
	produce, is := r.Body.(*kmsg.ProduceRequest)
	return !is || produce.Acks != 0
}

// Closes reports whether the connection ends with this request.
func (h *Hit) Closes() bool {
	if h.Action.fails() {
		return !h.request.isAnswered() || h.Key == kmsg.SASLHandshake || h.Key == kmsg.SASLAuthenticate
	}
	return h.Action == DropRequest || h.Action == DropResponse
}

// hasSession reports whether the requests of an API belong to a fetch session or a share session.
func hasSession(key kmsg.Key) bool {
	return key == kmsg.Fetch || key == kmsg.ShareFetch || key == kmsg.ShareAcknowledge
}

// firstFetchSessions is the first Fetch version whose response has a top-level error code (KIP-227).
const firstFetchSessions = 7

// failsSession reports whether clients expect the code at the top level of a response with a session.
func (h *Hit) failsSession() bool {
	switch h.Code {
	case protocol.FetchSessionIDNotFound, protocol.InvalidFetchSessionEpoch, protocol.FetchSessionTopicIDError:
		return h.Key == kmsg.Fetch && h.request.Body.GetVersion() >= firstFetchSessions
	case protocol.ShareSessionNotFound, protocol.InvalidShareSessionEpoch, protocol.ShareSessionLimitReached,
		protocol.GroupAuthorizationFailed, protocol.UnknownMemberID:
		return h.Key != kmsg.Fetch
	}
	return false
}

// covers reports whether the filters select a partition of a request with a session.
func (h *Hit) covers(p request.Partition) bool {
	at := h.root()
	at.topic, at.partition = h.topicName(p.Topic, p.TopicID), p.Index
	return h.selects(at)
}

// PartitionError returns the error that the actor of a request with a session has to give its partitions. It
// returns nil if there is none, or if h is nil.
func (h *Hit) PartitionError() *request.InjectedError {
	if h == nil || !h.Action.fails() || !hasSession(h.Key) || h.failsSession() {
		return nil
	}
	return &request.InjectedError{Code: h.Code, After: h.Action == FailAfter, Covers: h.covers}
}
