package rest

import (
	"net/http"
	"slices"

	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/internal/schema"
)

// subjectPrefix returns the prefix of a listing. Without any, all contexts are listed.
func (q *request) subjectPrefix() string {
	prefix := q.query.Get("subjectPrefix")
	if q.context == "" && !q.query.Has("subjectPrefix") {
		return catalog.Qualify(catalog.AnyContext, "")
	}
	if context, name := catalog.SplitSubject(prefix); context == catalog.AnyContext && q.context != "" {
		prefix = name
	}
	return catalog.Qualify(q.context, prefix)
}

// permitted removes the versions for whose subject the caller lacks a permission.
func (q *request) permitted(action Action, versions []*catalog.Version) []*catalog.Version {
	subject, isAllowed := "", false
	return slices.DeleteFunc(versions, func(v *catalog.Version) bool {
		if v.Subject != subject {
			subject, isAllowed = v.Subject, q.caller.May(action, v.Subject)
		}
		return !isAllowed
	})
}

// subjectsOf returns the distinct subjects of sorted versions.
func subjectsOf(versions []*catalog.Version) (subjects []string) {
	for i, v := range versions {
		if i == 0 || v.Subject != versions[i-1].Subject {
			subjects = append(subjects, v.Subject)
		}
	}
	return subjects
}

func (q *request) listSubjects() (any, error) {
	c, err := q.sync()
	if err != nil {
		return nil, err
	}
	subjects := subjectsOf(q.permitted(Describe, c.List(q.subjectPrefix(), q.filter())))
	if q.filter() == catalog.SoftDeleted {
		subjects = slices.DeleteFunc(subjects, func(s string) bool { return c.HasSubject(s, catalog.Live) })
	}
	return page(q, subjects), nil
}

func (q *request) listVersions() (any, error) {
	c, err := q.syncSubject()
	if err != nil {
		return nil, err
	}
	versions, err := c.Versions(q.subject, q.filter())
	numbers := make([]int32, len(versions))
	for i, v := range versions {
		if numbers[i] = v.Number; v.Deleted && q.flag("deletedAsNegative") {
			numbers[i] = -v.Number
		}
	}
	return page(q, numbers), err
}

func (q *request) getVersion() (any, error) { return q.schemaByVersion() }

func (q *request) getVersionText() (any, error) {
	body, err := q.schemaByVersion()
	return rawText(body.Schema), err
}

func (q *request) schemaByVersion() (schemaBody, error) {
	c, v, err := q.syncVersion(q.filter())
	if err != nil {
		return schemaBody{}, err
	}
	return q.formatted(c, v)
}

func (q *request) syncVersion(filter catalog.Filter) (*catalog.Catalog, *catalog.Version, error) {
	c, err := q.syncSubject()
	if err != nil {
		return nil, nil, err
	}
	v, err := c.Version(q.subject, q.version, filter)
	return c, v, err
}

func (q *request) getVersionByMetadata() (any, error) {
	keys, values := q.query["key"], q.query["value"]
	if len(keys) != len(values) {
		return nil, catalog.Errorf(http.StatusBadRequest, "Each parameter key needs a parameter value")
	}
	c, err := q.syncSubject()
	if err != nil {
		return nil, err
	}
	versions, err := c.Versions(q.subject, q.filter())
	if err != nil {
		return nil, err
	}
	for _, v := range slices.Backward(versions) {
		hasProperty := func(key, value string) bool { return v.Contract().Property(key) == value }
		if slices.EqualFunc(keys, values, hasProperty) {
			return q.formatted(c, v)
		}
	}
	return nil, catalog.Errorf(catalog.CodeSchemaNotFound, "Schema not found")
}

func (q *request) listReferrers() (any, error) {
	targets := catalog.All
	if q.version == catalog.Latest {
		targets = q.filter()
	}
	c, target, err := q.syncVersion(targets)
	if err != nil {
		return nil, err
	}
	var ids []schema.ID
	for _, v := range q.permitted(Read, c.Referrers(target, q.filter())) {
		ids = append(ids, v.ID)
	}
	slices.Sort(ids)
	return page(q, slices.Compact(ids)), nil
}

func (q *request) deleteSubject() (any, error) {
	var numbers []int32
	err := q.delete("DeleteSubject", func(c *catalog.Catalog) (records []catalog.Record, err error) {
		records, numbers, err = c.DeleteSubject(q.subject, q.flag("permanent"))
		return records, err
	})
	return numbers, err
}

func (q *request) deleteVersion() (any, error) {
	// If the store calls the function again, "latest" must not move on to a second version.
	number := q.version
	err := q.delete("DeleteSchemaVersion", func(c *catalog.Catalog) (records []catalog.Record, err error) {
		records, number, err = c.DeleteVersion(q.subject, number, q.flag("permanent"))
		return records, err
	})
	return number, err
}

func (q *request) delete(action string, change func(*catalog.Catalog) ([]catalog.Record, error)) error {
	if _, err := q.syncSubject(); err != nil {
		return err
	}
	if q.flag("permanent") {
		action += "Permanently"
	}
	return q.update(action, change)
}
