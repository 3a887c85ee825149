package schemahistory

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	"github.com/chronik-go/chronik/actors/registry/catalog"
)

// Operation is the kind of a request.
type Operation string

// The operations. Both lookups search a subject by content, including its soft-deleted versions.
const (
	Register          Operation = "register"
	GetByID           Operation = "get by id"
	Lookup            Operation = "look up"
	SoftDelete        Operation = "soft delete"
	PermanentDelete   Operation = "permanent delete"
	LookupAfterDelete Operation = "look up after the delete"
)

// Request is an operation on an Avro schema in a subject.
type Request struct {
	Operation       Operation
	Subject, Schema string
	ID              int // 0 until the registration is acknowledged

	temporary bool // The client is going to delete the subject.
	repeated  bool // An earlier attempt may have taken effect.
}

// Response has the fields of a REST response that are checked. Those that an operation lacks are zero.
type Response struct {
	ID        int    `json:"id"`
	Version   int    `json:"version"`
	Schema    string `json:"schema"`
	ErrorCode int    `json:"error_code"` // of a refusal; a server error is no Response
}

// Counts are the numbers of acknowledged requests, and of requests without a response.
type Counts struct{ Registrations, PermanentDeletes, Reads, Failures int }

// History is what all clients of one cluster have been told. It is safe for concurrent use.
type History struct {
	mu         sync.Mutex
	lastSchema int
	lastShared Request // the newest registration in a shared subject
	facts      map[string]any
	audit      []Request
	counts     Counts
	err        error
}

// New returns an empty history.
func New() *History { return &History{facts: map[string]any{}} }

// Err returns the first violation, or nil.
func (h *History) Err() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.err
}

// Counts returns the counts so far.
func (h *History) Counts() Counts {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.counts
}

// Auditor returns a client that reads all acknowledged writes again, and then registers a new schema.
func (h *History) Auditor() *Client {
	h.mu.Lock()
	defer h.mu.Unlock()
	return &Client{history: h, queue: append(slices.Clone(h.audit), h.newRegistration(false))}
}

// check returns the rule that a response breaks, or nil.
func (h *History) check(q Request, r Response) error {
	switch {
	case q.Operation == LookupAfterDelete && r.ErrorCode == 0:
		return fmt.Errorf("the acknowledged delete of id %d is missing", q.ID)
	case q.expectsRefusal(r.ErrorCode):
		return nil
	case r.ErrorCode/100 == 404:
		return fmt.Errorf("an acknowledged write of id %d is missing (error code %d)", q.ID, r.ErrorCode)
	case r.ErrorCode != 0:
		return fmt.Errorf("a valid request is refused with error code %d", r.ErrorCode)
	case q.Operation == Register:
		return h.bindID(r.ID, q.Schema)
	case q.Operation == GetByID:
		return h.bindID(q.ID, r.Schema)
	case q.Operation == Lookup:
		return cmp.Or(h.bindID(r.ID, q.Schema), h.bindID(r.ID, r.Schema),
			h.bind(fmt.Sprintf("the version of id %d", r.ID), r.Version),
			h.bind(fmt.Sprintf("the id of version %d of %s", r.Version, q.Subject), r.ID))
	}
	return nil
}

func (q Request) expectsRefusal(code int) bool {
	switch code {
	case catalog.CodeSubjectSoftDeleted:
		return q.Operation == SoftDelete && q.repeated
	case catalog.CodeSubjectNotFound:
		return q.Operation == LookupAfterDelete || q.Operation == PermanentDelete && q.repeated
	}
	return false
}

func (h *History) bindID(id int, schema string) error {
	return cmp.Or(h.bind(fmt.Sprintf("the schema of id %d", id), schema), h.bind("the id of "+schema, id))
}

// bind records a value that must never change.
func (h *History) bind(name string, value any) error {
	if old, known := h.facts[name]; known && old != value {
		return fmt.Errorf("%s has changed from %v to %v", name, old, value)
	}
	h.facts[name] = value
	return nil
}
