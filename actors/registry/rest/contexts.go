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

func (q *request) deleteContext() (any, error) {
	return nil, q.update("DeleteSchemaContext", func(c *catalog.Catalog) ([]catalog.Record, error) {
		return c.DeleteContext(q.context)
	})
}
