package rest

import (
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/registry/catalog"
)

func (q *request) listContexts() (any, error) {
	c, err := q.sync()
	if err != nil {
		return nil, err
	}
	prefix := "." + strings.TrimPrefix(q.query.Get("contextPrefix"), ".")
	return page(q, slices.DeleteFunc(c.Contexts(), func(context string) bool {
		return !strings.HasPrefix(context, prefix) || !q.maySeeContext(c, context)
	})), nil
}

func (q *request) maySeeContext(c *catalog.Catalog, context string) bool {
	if context == catalog.DefaultContext || q.caller.May(DescribeConfig, "") {
		return true
	}
	for v := range c.WithPrefix(catalog.Qualify(context, ""), catalog.All) {
		if q.caller.May(Describe, v.Subject) {
			return true
		}
	}
	return false
}

// searchContexts calls find for the request's subject. If that subject is unqualified and does not exist, it
// tries the readable subjects of the same name in other contexts. A deserializer that got a schema of another
// context by its ID asks for the version and the references in this way.
func (q *request) searchContexts(
	c *catalog.Catalog, find func(subject string) (*catalog.Version, error),
) (*catalog.Version, error) {
	v, err := find(q.subject)
	isQualified := q.context != "" || catalog.ContextOf(q.subject) != catalog.DefaultContext
	if err == nil || isQualified || c.HasSubject(q.subject, catalog.All) {
		return v, err
	}
	for _, context := range c.Contexts() {
		subject := catalog.Qualify(context, q.subject)
		if c.HasSubject(subject, catalog.All) && q.caller.May(Read, subject) {
			if v, err := find(subject); err == nil {
				return v, nil
			}
		}
	}
	return nil, err
}

func (q *request) deleteContext() (any, error) {
	return nil, q.update("DeleteSchemaContext", func(c *catalog.Catalog) ([]catalog.Record, error) {
		return c.DeleteContext(q.context)
	})
}
