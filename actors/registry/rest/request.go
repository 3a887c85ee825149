package rest

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"golang.org/x/sync/semaphore"

	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/internal/schema"
)

// request is the state of one HTTP request.
type request struct {
	*handler
	writer http.ResponseWriter
	http   *http.Request
	caller Caller
	action Action

	context string // from the prefix /contexts/NAME, or empty
	subject string // qualified; the context's own name if the path has no subject
	id      schema.ID
	guid    catalog.GUID
	version int32 // 0 if the path has none

	namespace, resource string // of an association

	query         url.Values
	offset, limit int // a negative limit means none

	holdsLargeBody bool
	heldBytes      int64 // of handler.parserBytes
}

var actionNames = [...]string{"Describe", "Read", "Write", "Delete", "DescribeConfigs", "AlterConfigs"}

func (q *request) serve() (any, error) {
	defer func() {
		if q.holdsLargeBody {
			q.largeBodies.Release(1)
		}
		q.parserBytes.Release(q.heldBytes)
	}()
	r, err := q.findRoute()
	if err != nil {
		return nil, err
	}
	if err := q.parseQuery(); err != nil {
		return nil, err
	}
	if q.action = r.action; q.action != filtered {
		if err := q.authorize(q.subject); err != nil {
			return nil, err
		}
	}
	return r.serve(q)
}

func (q *request) parseQuery() (err error) {
	if q.query, err = url.ParseQuery(q.http.URL.RawQuery); err != nil {
		return catalog.Errorf(http.StatusBadRequest, "The query is malformed: %v", err)
	}
	q.limit = -1
	for name, values := range q.query {
		value := strings.ToLower(strings.TrimSpace(values[0]))
		if value == "" {
			continue
		}
		switch name {
		case "offset":
			q.offset, err = strconv.Atoi(value)
		case "limit":
			q.limit, err = strconv.Atoi(value)
		case "defaultToGlobal", "deleted", "deletedAsNegative", "deletedOnly", "fetchMaxId", "force",
			"aliases", "includeSubjects", "latestOnly", "normalize", "permanent", "recursive", "verbose":
			var isSet bool
			isSet, err = strconv.ParseBool(value)
			values[0] = strconv.FormatBool(isSet)
		}
		if err != nil || q.offset < 0 {
			return catalog.Errorf(http.StatusBadRequest, "The parameter %s cannot be %.40q", name, value)
		}
	}
	return q.checkParameters()
}

// format returns the parameter format in lower case.
func (q *request) format() string { return strings.ToLower(strings.TrimSpace(q.query.Get("format"))) }

// flag returns a boolean parameter, which parseQuery has checked.
func (q *request) flag(name string) bool { return q.query.Get(name) == "true" }

func (q *request) filter() catalog.Filter {
	switch {
	case q.flag("deletedOnly"):
		return catalog.SoftDeleted
	case q.flag("deleted") || q.flag("deletedAsNegative"):
		return catalog.All
	}
	return catalog.Live
}

// page applies offset and limit. The result is not nil, so that it is an array in JSON.
func page[T any](q *request, items []T) []T {
	if q.offset >= len(items) {
		return []T{}
	}
	items = items[q.offset:]
	if q.limit >= 0 && q.limit < len(items) {
		return items[:q.limit]
	}
	return items
}

// authorize checks the route's action. A refusal names the subject of the path, never the target of an alias.
func (q *request) authorize(subject string) error {
	resource := "Subject: " + q.subject
	if catalog.IsScope(subject) {
		subject, resource = "", "the registry"
	}
	if q.caller.Authorize(q.action, subject) {
		return nil
	}
	return catalog.Errorf(catalog.CodeForbidden, "User is denied operation %s on %s",
		actionNames[q.action], resource)
}

func (q *request) sync() (*catalog.Catalog, error) {
	ctx, cancel := context.WithTimeout(q.http.Context(), waitTimeout)
	defer cancel()
	return q.Store.Sync(ctx)
}

// syncSubject returns a synced catalog. If the subject is an alias, it authorizes the request for the target
// too, and replaces the subject with it.
func (q *request) syncSubject() (*catalog.Catalog, error) {
	c, err := q.sync()
	if err != nil {
		return nil, err
	}
	if target := c.ResolveAlias(q.subject); target != q.subject {
		if err := q.authorize(target); err != nil {
			return nil, err
		}
		q.subject = target
	}
	return c, nil
}

// update writes a change, and audits its outcome under the name action.
func (q *request) update(action string, change func(*catalog.Catalog) ([]catalog.Record, error)) error {
	ctx, cancel := context.WithTimeout(q.http.Context(), waitTimeout)
	defer cancel()
	err := q.Store.Update(ctx, func(c *catalog.Catalog) ([]catalog.Record, error) {
		records, err := change(c)
		if err == nil && len(records) > 0 && q.Admit != nil && q.http.Method != http.MethodDelete {
			err = q.Admit(records, q.action == Write)
		}
		return records, err
	})
	q.caller.Changed(action, q.subject, err)
	return err
}

// reserve waits until the request may take so much memory for parsing. The request holds that memory until it
// ends, because its proposal keeps the parsed schema. It reserves only once, so that it never waits for more
// while it holds some.
func (q *request) reserve(bytes int64) error {
	if bytes = min(bytes, q.ParserBytes); q.heldBytes > 0 || bytes == 0 {
		return nil
	}
	err := q.acquire(q.parserBytes, bytes)
	if err == nil {
		q.heldBytes = bytes
	}
	return err
}

// withParser runs work, which parses schemas and does not wait, within the bound on concurrent parsers.
func (q *request) withParser(work func() error) error {
	if err := q.acquire(q.parsers, 1); err != nil {
		return err
	}
	defer q.parsers.Release(1)
	return work()
}

func (q *request) acquire(slots *semaphore.Weighted, count int64) error {
	ctx, cancel := context.WithTimeout(q.http.Context(), waitTimeout)
	defer cancel()
	if err := slots.Acquire(ctx, count); err != nil {
		return fmt.Errorf("the registry is busy with other schemas: %w", err)
	}
	return nil
}
