package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"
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

	invalid     error  // what is wrong with the body; the response is then 400, and nothing is done or audited
	done        string // the message of the response after a success
	node        *int32 // the node that every response names; may be nil
	ignoresBody bool   // the route takes any body, or none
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
	handler := func(o *Options, w http.ResponseWriter, r *http.Request) {
		if change := blank; declared.ignoresBody || read(w, r, &change) {
			o.answer(w, r, change)
		}
	}
	return route("POST "+declared.Path, needs, handler, summary).when(hasChanges)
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
	case errors.Is(err, context.DeadlineExceeded):
		message := "no answer in time; ask again: " + err.Error()
		return http.StatusGatewayTimeout, Changed{Message: message, NodeID: node}
	}
	return http.StatusConflict, Changed{Message: err.Error(), NodeID: node}
}
