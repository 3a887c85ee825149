package rest

import (
	"cmp"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/internal/schema"
)

func (q *request) getSchemaByGUID() (any, error) {
	var v *catalog.Version
	c, err := q.Store.Current()
	if err == nil {
		v, _ = q.firstReadable(c.UsagesOfGUID(q.context, q.guid))
	}
	if v == nil {
		if c, v, err = q.syncGUID(); err != nil {
			return nil, err
		}
	}
	body, err := q.formatted(c, v)
	body.Subject, body.Version, body.ID, body.Deleted = "", 0, nil, false
	return body, err
}

// syncGUID returns a synced catalog and a readable version that has the GUID.
func (q *request) syncGUID() (*catalog.Catalog, *catalog.Version, error) {
	c, err := q.sync()
	if err != nil {
		return nil, nil, err
	}
	v, err := q.authorizeSchema(q.guid, c.UsagesOfGUID(q.context, q.guid))
	return c, v, err
}

func (q *request) listIDsOfGUID() (any, error) {
	type contextID struct {
		Context string    `json:"context"`
		ID      schema.ID `json:"id"`
	}
	c, _, err := q.syncGUID()
	if err != nil {
		return nil, err
	}
	var ids []contextID
	for _, v := range q.permitted(Read, slices.Collect(c.UsagesOfGUID(q.context, q.guid))) {
		ids = append(ids, contextID{catalog.ContextOf(v.Subject), v.ID})
	}
	slices.SortFunc(ids, func(a, b contextID) int {
		return cmp.Or(strings.Compare(a.Context, b.Context), cmp.Compare(a.ID, b.ID))
	})
	return page(q, slices.Compact(ids)), nil
}
