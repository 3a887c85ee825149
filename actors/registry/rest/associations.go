package rest

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/actors/registry/catalog"
)

// anyResource stands for every name or namespace in the path of a request for associations.
const anyResource = "-"

func (q *request) listAssociationsOfSubject() (any, error) {
	return q.listAssociations("", func(a catalog.Association) bool { return a.Subject == q.subject })
}

func (q *request) listAssociationsOfID() (any, error) {
	return q.listAssociations("", func(a catalog.Association) bool { return a.ResourceID == q.resource })
}

func (q *request) listAssociationsOfName() (any, error) {
	name := q.resource
	if name == anyResource {
		name = ""
	}
	return q.listAssociations(name, func(a catalog.Association) bool {
		return q.namespace == anyResource || a.ResourceNamespace == q.namespace
	})
}

func (q *request) listAssociations(resourceName string, selects func(catalog.Association) bool) (any, error) {
	c, err := q.sync()
	if err != nil {
		return nil, err
	}
	matches := func(parameter, value string) bool {
		return q.query.Get(parameter) == "" || slices.Contains(q.query[parameter], value)
	}
	var associations []catalog.Association
	for a := range c.Associations(resourceName) {
		if selects(a) && a.ResourceType == cmp.Or(q.query.Get("resourceType"), "topic") &&
			matches("associationType", a.Type) && matches("lifecycle", a.Lifecycle) &&
			q.caller.May(Describe, a.Subject) {
			associations = append(associations, a)
		}
	}
	return page(q, associations), nil
}
