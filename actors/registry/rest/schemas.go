package rest

import (
	"cmp"
	"io"
	"iter"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/internal/schema"
)

// schemaBody is a schema in a request or a response.
type schemaBody struct {
	Subject    string              `json:"subject,omitempty"`
	Version    int32               `json:"version,omitempty"`
	ID         *schema.ID          `json:"id,omitempty"`
	GUID       string              `json:"guid,omitempty"`
	Type       schema.Type         `json:"schemaType,omitempty"`
	References []catalog.Reference `json:"references,omitempty"`
	catalog.Contract
	Schema    string    `json:"schema"`
	Timestamp int64     `json:"ts,omitempty"`
	Deleted   bool      `json:"deleted,omitempty"`
	MaxID     schema.ID `json:"maxId,omitempty"`
	Aliases   []string  `json:"aliases,omitempty"`
	Subjects  []string  `json:"subjects,omitempty"` // Karapace's REST proxy asks for them
}

func bodyOf(v *catalog.Version) schemaBody {
	return schemaBody{
		Subject: v.Subject, Version: v.Number, ID: &v.ID, GUID: v.GUID().String(), Type: v.ExplicitType(),
		References: v.References, Contract: v.Contract(), Schema: v.Text(), Timestamp: v.Timestamp,
		Deleted: v.Deleted,
	}
}

// formatted applies the parameters format and referenceFormat. A format that the schema's type does not have
// is ignored.
func (q *request) formatted(c *catalog.Catalog, v *catalog.Version) (schemaBody, error) {
	body := bodyOf(v)
	if q.query.Get("referenceFormat") == "qualified" {
		body.References = slices.Clone(body.References)
		for i, r := range body.References {
			body.References[i].Subject = catalog.Qualify(catalog.ContextOf(v.Subject), r.Subject)
		}
	}
	format := q.format()
	applies := v.Type == schema.Protobuf && format == "serialized" ||
		v.Type == schema.Avro && format == "resolved"
	if !applies {
		return body, nil
	}
	if err := q.reserve(c.ParsingBytes(v.Subject, v.Text(), v.References)); err != nil {
		return body, err
	}
	err := q.withParser(func() error {
		parsed, err := c.ParsedVersion(v)
		switch parsed := parsed.(type) {
		case interface{ Serialized() (string, error) }:
			body.Schema, err = parsed.Serialized()
		case interface{ Resolved() (string, error) }:
			// The resolved text contains the referenced schemas.
			if err = c.AuthorizeReferences(v, q.referenceAuthorizer()); err == nil {
				body.Schema, err = parsed.Resolved()
			}
		}
		return err
	})
	return body, err
}

func (q *request) getSchema() (any, error) { return q.schemaByID() }

func (q *request) getSchemaText() (any, error) {
	body, err := q.schemaByID()
	return rawText(body.Schema), err
}

func (q *request) schemaByID() (schemaBody, error) {
	var v *catalog.Version
	c, err := q.Store.Current()
	if err == nil && !q.flag("fetchMaxId") && !q.flag("includeSubjects") {
		if context, isCertain := q.contextOfID(c); isCertain {
			v, _ = q.firstReadable(q.usagesOfID(c, context))
		}
	}
	if v == nil {
		if c, v, err = q.syncID(); err != nil {
			return schemaBody{}, err
		}
	}
	body, err := q.formatted(c, v)
	if body.ID = nil; !q.query.Has("subject") && q.context == "" {
		body.Subject, body.Version, body.Deleted = "", 0, false
	}
	if q.flag("includeSubjects") {
		body.Subjects = subjectsOf(q.permitted(Read, c.VersionsOf(catalog.ContextOf(v.Subject), q.id, q.filter())))
	}
	if q.flag("fetchMaxId") {
		body.MaxID = c.MaxID(catalog.ContextOf(v.Subject))
	}
	return body, err
}

// contextOfID returns the context in which to look for the ID. A deserializer passes its subject without
// knowing the context, so an unqualified subject selects the first context in which that subject has the ID.
// The result is not certain if a newer catalog may select another context.
func (q *request) contextOfID(c *catalog.Catalog) (context string, isCertain bool) {
	given := q.query.Get("subject")
	subject := c.ResolveAlias(catalog.Qualify(q.context, given))
	context, name := catalog.SplitSubject(subject)
	if name == "" || name != given || q.context != "" || c.VersionWithID(subject, q.id, catalog.All) != nil {
		return context, true
	}
	for _, other := range c.Contexts() {
		if c.VersionWithID(catalog.Qualify(other, name), q.id, catalog.All) != nil {
			return other, false
		}
	}
	return context, false
}

// usagesOfID yields the versions that have the ID, beginning with that of the parameter subject.
func (q *request) usagesOfID(c *catalog.Catalog, context string) iter.Seq[*catalog.Version] {
	subject := c.ResolveAlias(catalog.Qualify(context, q.query.Get("subject")))
	own := cmp.Or(c.VersionWithID(subject, q.id, catalog.Live), c.VersionWithID(subject, q.id, catalog.All))
	return func(yield func(*catalog.Version) bool) {
		if own == nil || yield(own) {
			c.Usages(context, q.id)(yield)
		}
	}
}

// firstReadable returns a version that the caller may read, or else one that it may not read.
func (q *request) firstReadable(versions iter.Seq[*catalog.Version]) (readable, denied *catalog.Version) {
	for v := range versions {
		if q.caller.May(Read, v.Subject) {
			return v, nil
		}
		denied = v
	}
	return nil, denied
}

// syncID returns a synced catalog and a readable version that has the ID.
func (q *request) syncID() (*catalog.Catalog, *catalog.Version, error) {
	c, err := q.sync()
	if err != nil {
		return nil, nil, err
	}
	context, _ := q.contextOfID(c)
	v, err := q.authorizeSchema(q.id, q.usagesOfID(c, context))
	return c, v, err
}

// authorizeSchema returns a readable one of the versions with an ID or a GUID. A refusal names no subject.
func (q *request) authorizeSchema(id any, versions iter.Seq[*catalog.Version]) (*catalog.Version, error) {
	v := cmp.Or(q.firstReadable(versions))
	if v == nil {
		return nil, catalog.Errorf(catalog.CodeSchemaNotFound, "Schema %v not found", id)
	}
	if !q.caller.Authorize(Read, v.Subject) {
		return nil, catalog.Errorf(catalog.CodeForbidden, "User is denied operation Read on schema %v", id)
	}
	return v, nil
}

// versionsOfID needs Read on each subject, because it tells which schema the subject has.
func (q *request) versionsOfID() ([]*catalog.Version, error) {
	c, v, err := q.syncID()
	if err != nil {
		return nil, err
	}
	return q.permitted(Read, c.VersionsOf(catalog.ContextOf(v.Subject), q.id, q.filter())), nil
}

func (q *request) listSubjectsOfID() (any, error) {
	versions, err := q.versionsOfID()
	return page(q, subjectsOf(versions)), err
}

func (q *request) listVersionsOfID() (any, error) {
	type subjectVersion struct {
		Subject string `json:"subject"`
		Version int32  `json:"version"`
	}
	versions, err := q.versionsOfID()
	var pairs []subjectVersion
	for _, v := range versions {
		pairs = append(pairs, subjectVersion{v.Subject, v.Number})
	}
	return page(q, pairs), err
}

func (q *request) listTypes() (any, error) {
	return []schema.Type{schema.JSON, schema.Protobuf, schema.Avro}, nil
}

func (q *request) listSchemas() (any, error) {
	if err := q.refuseParameters("resourceType", "associationType", "lifecycle"); err != nil {
		return nil, err
	}
	c, err := q.sync()
	if err != nil {
		return nil, err
	}
	prefix := catalog.Qualify(q.context, "")
	if q.query.Has("subjectPrefix") {
		prefix = q.subjectPrefix()
	}
	list := schemaList{versions: c.List(prefix, q.filter())}
	if q.flag("aliases") {
		q.addAliases(c, prefix, &list)
	}
	versions := q.permitted(Read, list.versions)
	if q.flag("latestOnly") {
		slices.Reverse(versions)
		versions = slices.CompactFunc(versions, func(a, b *catalog.Version) bool { return a.Subject == b.Subject })
		slices.Reverse(versions)
	}
	if ruleType := q.query.Get("ruleType"); ruleType != "" {
		versions = slices.DeleteFunc(versions, func(v *catalog.Version) bool {
			return !v.Contract().HasRuleOfType(ruleType)
		})
	}
	list.versions = page(q, versions)
	return list, nil
}

// addAliases adds the readable aliases that begin with prefix, and the versions of their targets.
func (q *request) addAliases(c *catalog.Catalog, prefix string, list *schemaList) {
	listed := subjectsOf(list.versions)
	list.aliases = c.Aliases(prefix)
	isDenied := func(alias string) bool { return !q.caller.May(Read, alias) }
	for _, target := range slices.Sorted(maps.Keys(list.aliases)) {
		list.aliases[target] = slices.DeleteFunc(list.aliases[target], isDenied)
		if _, found := slices.BinarySearch(listed, target); !found && len(list.aliases[target]) > 0 {
			versions, _ := c.Versions(target, q.filter()) // The target of an alias need not exist.
			list.versions = append(list.versions, versions...)
		}
	}
}

// schemaList is a response that is encoded one element at a time, because it may hold the whole registry.
type schemaList struct {
	versions []*catalog.Version
	aliases  map[string][]string // by subject
}

func (l schemaList) writeTo(w io.Writer) error {
	if len(l.versions) == 0 {
		return writeJSON(w, []schemaBody{})
	}
	separator := "["
	for _, v := range l.versions {
		if _, err := io.WriteString(w, separator); err != nil {
			return err
		}
		body := bodyOf(v)
		body.Aliases = l.aliases[v.Subject]
		if err := writeJSON(w, body); err != nil {
			return err
		}
		separator = ","
	}
	_, err := io.WriteString(w, "]")
	return err
}
