package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/chronik-go/chronik/protocol"
)

// Bounds of one change.
const (
	changeTimeout     = 20 * time.Second // below writeTimeout, so that the timeout can still be reported
	recoveriesTimeout = 5 * time.Second  // follows changeTimeout
	changeBytes       = 64 << 10
)

// Change is a request that changes the cluster. Its JSON is the body of its route. See actions.go.
type Change interface{ Action() Action }

// Action declares a Change for the listener, the audit log, the broker and the admin client.
type Action struct {
	Path  string // of the route, whose method is POST
	Audit AuditText
	// Request is what the broker submits to the controller. It is nil if the change is not the controller's.
	Request any
	// Standalone lets a node without a peer listener take the change: it can lose data too, and may have
	// several disks.
	Standalone bool
	// Preview has what can be said of the change without a look at the cluster.
	Preview Preview

	invalid     error  // what is wrong with the body; the response is then 400, and nothing is done or audited
	done        string // the message of the response after a success
	node        *int32 // the node that every response names; may be nil
	ignoresBody bool   // the route takes any body, or none
	// observe, which may be nil, adds to the preview what depends on the state of the cluster.
	observe func(*Options, *http.Request, *Preview)
	// perform, which may be nil, is called in place of Options.perform, to add what only the node knows.
	perform func(*Options, *http.Request) (int, Changed)
}

// ErrUnderWay is returned by Options.Change for a change that has begun and takes longer than a call can
// wait.
var ErrUnderWay = errors.New("under way")

// ErrStored is the ErrUnderWay of a change that the cluster completes without further requests.
var ErrStored = fmt.Errorf("%w", ErrUnderWay)

// Changed is the response to a change.
type Changed struct {
	Success  bool   `json:"success"` // the change was taken; see UnderWay
	UnderWay bool   `json:"under_way,omitempty"`
	Stored   bool   `json:"stored,omitempty"` // see ErrStored
	Message  string `json:"message"`
	NodeID   *int32 `json:"node_id,omitempty"`
}

// action returns the route of a change. The body is decoded into a copy of blank, so blank has the values of
// the keys that the body lacks. It must hold no pointer, slice or map, since requests would share that.
func action[C Change](blank C, needs Permission, summary string) Route {
	declared := blank.Action()
	decode := func(w http.ResponseWriter, r *http.Request) (Change, bool) {
		change := blank
		isValid := declared.ignoresBody || read(w, r, &change)
		return change, isValid
	}
	return changeRoute(declared.Path, decode, needs, summary)
}

// changeDecoder returns the change of a request, or responds with 400 and returns false.
type changeDecoder func(http.ResponseWriter, *http.Request) (Change, bool)

func changeRoute(path string, decode changeDecoder, needs Permission, summary string) Route {
	one := route("POST "+path, needs, func(o *Options, w http.ResponseWriter, r *http.Request) {
		if change, isValid := decode(w, r); isValid {
			o.answer(w, r, change)
		}
	}, summary).when(hasChanges)
	one.decode = decode
	return one
}

// read decodes the JSON body, or responds with 400 and returns false. Unknown keys are refused, since a
// misspelt "force" would otherwise be ignored.
func read(w http.ResponseWriter, r *http.Request, request any) bool {
	return readUpTo(w, r, request, changeBytes)
}

func readUpTo(w http.ResponseWriter, r *http.Request, request any, bytes int64) bool {
	decoder := json.NewDecoder(http.MaxBytesReader(w, r.Body, bytes))
	decoder.DisallowUnknownFields()
	err := decoder.Decode(request)
	if err == nil && decoder.Decode(&struct{}{}) != io.EOF {
		err = errors.New("unexpected data after the JSON object")
	}
	if err != nil {
		answer := Changed{Message: "cannot use the request body: " + err.Error()}
		writeJSON(w, http.StatusBadRequest, answer)
		return false
	}
	return true
}

// answer performs a change and writes the response.
func (o *Options) answer(w http.ResponseWriter, r *http.Request, change Change) {
	if state := r.URL.Query().Get(stateParameter); state != "" && change.Action().invalid == nil {
		if preview, err := o.preview(r, change); err != nil || preview.State != state {
			message := ErrStateChanged.Error()
			if err != nil {
				message += ": " + reasonOf(err)
			}
			writeJSON(w, http.StatusPreconditionFailed, Changed{Message: message})
			return
		}
	}
	perform := change.Action().perform
	if perform == nil {
		perform = func(o *Options, r *http.Request) (int, Changed) { return o.perform(r, change) }
	}
	status, answer := perform(o, r)
	writeJSON(w, status, answer)
}

// perform validates, makes and audits a change, and returns the response.
func (o *Options) perform(r *http.Request, change Change) (int, Changed) {
	action := change.Action()
	node := action.node
	if action.invalid != nil {
		return http.StatusBadRequest, Changed{Message: action.invalid.Error(), NodeID: node}
	}
	ctx, cancel := context.WithTimeout(r.Context(), changeTimeout)
	defer cancel()
	err := o.Change(ctx, change)
	o.Audit(auditCaller(r), action.Audit, err)
	switch {
	case err == nil:
		return http.StatusOK, Changed{Success: true, Message: action.done, NodeID: node}
	case errors.Is(err, ErrUnderWay):
		return http.StatusAccepted, Changed{
			Success: true, UnderWay: true, Stored: errors.Is(err, ErrStored), Message: err.Error(), NodeID: node,
		}
	case isUnanswered(err):
		return http.StatusGatewayTimeout, Changed{Message: UnknownOutcome + ": " + err.Error(), NodeID: node}
	}
	return http.StatusConflict, Changed{Message: reasonOf(err), NodeID: node}
}

// UnknownOutcome begins the message of a change that was submitted and not answered.
const UnknownOutcome = "no answer in time, so the change may or may not have been made; " +
	"check whether the cluster has a quorum"

// isUnanswered reports whether the controller may have made a change in spite of its error.
func isUnanswered(err error) bool {
	code := protocol.CodeOf(err)
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) ||
		code == protocol.RequestTimedOut || code == protocol.NotController
}

// reasonOf leaves Kafka's error code out of a refusal of the controller, since no Kafka request was made.
func reasonOf(err error) string {
	if refusal, is := err.(*protocol.Error); is && refusal.Message != "" {
		return refusal.Message
	}
	return err.Error()
}
