package link

import "errors"

var (
	// ErrDown says that the link is down and nothing was sent: ask again when it is up.
	ErrDown = errors.New("link to the node is down")
	// ErrLost says that the link went down after the call was passed to it: it is unknown whether the node
	// has carried it out.
	ErrLost = errors.New("link to the node went down during the call")
	// ErrTimeout says that no answer came in time: it is unknown whether the node has carried out the call.
	ErrTimeout = errors.New("node has not answered in time")
	// ErrBusy says that too much is under way already and nothing was sent: ask again later.
	ErrBusy = errors.New("too much is waiting to be sent to the node")
	// ErrTooOld says that the node lacks the service of a Method, because it runs the previous release.
	ErrTooOld = errors.New("node runs an older version")

	// errSilent ends the session of a peer that does not answer but has not closed the connection: it may be
	// frozen or cut off.
	errSilent = errors.New("peer is silent")
)

// UnknownService begins the text with which a node refuses a call for a service that it lacks.
const UnknownService = "unknown service"

// tooOldError is a refusal that also matches ErrTooOld. It keeps the text of the refusal.
type tooOldError struct{ error }

func (e tooOldError) Unwrap() []error { return []error{e.error, ErrTooOld} }

// RemoteError is the error that the other node returned for a call or a request for data.
type RemoteError struct{ Text string }

// Error implements error.
func (e RemoteError) Error() string { return e.Text }
