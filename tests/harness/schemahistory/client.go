package schemahistory

import (
	"fmt"
	"math/rand/v2"
)

// schemasPerSubject is how many consecutive schemas compete for the version numbers of one shared subject.
const schemasPerSubject = 20

// Client is a sequence of requests. The caller sends each one to any node, and then calls Complete or Fail.
// Only one goroutine may use a client.
type Client struct {
	history *History
	random  *rand.Rand // nil for an auditor
	queue   []Request
}

// Writer returns an endless client. It registers schemas, reads them back, and deletes a third of them.
func (h *History) Writer(random *rand.Rand) *Client { return &Client{history: h, random: random} }

// Next returns the request to send, or false if the client has ended or the history has a violation.
func (c *Client) Next() (Request, bool) {
	h := c.history
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.err != nil || len(c.queue) == 0 && c.random == nil:
		return Request{}, false
	case len(c.queue) > 0:
	case h.lastShared.Schema != "" && c.random.IntN(5) == 0: // Another client may be registering it right now.
		c.queue = []Request{h.lastShared}
	default:
		c.queue = []Request{h.newRegistration(c.random.IntN(3) == 0)}
	}
	return c.queue[0], true
}

// newRegistration returns a request for a new schema that is compatible with all others.
func (h *History) newRegistration(temporary bool) Request {
	const format = `{"type":"record","name":"Order","fields":[{"name":"f%d","type":"int","default":0}]}`
	h.lastSchema++
	q := Request{Operation: Register, Schema: fmt.Sprintf(format, h.lastSchema), temporary: temporary}
	if temporary {
		q.Subject = fmt.Sprint("temporary-", h.lastSchema)
	} else {
		q.Subject = fmt.Sprint("shared-", h.lastSchema/schemasPerSubject)
		h.lastShared = q
	}
	return q
}

// Fail records that the request got a server error or no response. The client repeats it, unless it registers
// a temporary subject: the first attempt could then take effect after the delete.
func (c *Client) Fail() {
	c.history.mu.Lock()
	defer c.history.mu.Unlock()
	c.history.counts.Failures++
	if q := &c.queue[0]; q.Operation == Register && q.temporary {
		c.queue = c.queue[1:]
	} else {
		q.repeated = true
	}
}

// Complete checks the response that the named node has given to the request. History.Err has the verdict.
func (c *Client) Complete(node string, r Response) {
	h, q := c.history, c.queue[0]
	c.queue = c.queue[1:]
	h.mu.Lock()
	defer h.mu.Unlock()
	if err := h.check(q, r); err != nil && h.err == nil {
		h.err = fmt.Errorf("%s in %s on %s: %w", q.Operation, q.Subject, node, err)
	}
	switch q.Operation {
	case Register:
		h.counts.Registrations++
		if q.ID = r.ID; q.temporary {
			c.queue = q.followedBy(Lookup, SoftDelete, PermanentDelete, LookupAfterDelete)
		} else {
			c.queue = q.followedBy(GetByID, Lookup)
			h.audit = append(h.audit, c.queue...)
		}
	case PermanentDelete:
		h.counts.PermanentDeletes++
		h.audit = append(h.audit, q.followedBy(LookupAfterDelete)...)
	case GetByID, Lookup, LookupAfterDelete:
		h.counts.Reads++
	}
}

// followedBy returns requests for other operations on the same schema.
func (q Request) followedBy(operations ...Operation) (requests []Request) {
	for _, operation := range operations {
		q.Operation, q.repeated = operation, false
		requests = append(requests, q)
	}
	return requests
}
