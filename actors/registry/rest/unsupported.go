package rest

import (
	"encoding/json"
	"strings"

	"github.com/chronik-go/chronik/actors/registry/catalog"
)

// unsupported refuses a part of Confluent's API. Ignoring it would report a false success.
func unsupported(what string) error {
	return catalog.Errorf(catalog.CodeNotPermitted, "%s is not supported by this registry", what)
}

// tagEdits are the fields of a request that ask the registry to edit the tags in the text of a schema.
type tagEdits struct {
	Add       []json.RawMessage `json:"schemaTagsToAdd"`
	Remove    []json.RawMessage `json:"schemaTagsToRemove"`
	Propagate bool              `json:"propagateSchemaTags"`
}

// check refuses the edits unless they would change nothing.
func (e tagEdits) check(c *catalog.Catalog, subject string) error {
	switch {
	case len(e.Add) > 0:
		return tagsUnsupported("The field schemaTagsToAdd")
	case len(e.Remove) > 0:
		return tagsUnsupported("The field schemaTagsToRemove")
	case !e.Propagate:
		return nil
	}
	latest, err := c.Version(subject, catalog.Latest, catalog.Live)
	if err == nil && mayHaveTags(latest.Text()) {
		return tagsUnsupported("The field propagateSchemaTags")
	}
	return nil
}

// mayHaveTags looks for the property of Avro and JSON Schema, and for options such as confluent.field_meta.
func mayHaveTags(text string) bool {
	return strings.Contains(text, "confluent:tags") ||
		strings.Contains(text, "_meta") && strings.Contains(text, "tags")
}

func tagsUnsupported(what string) error {
	return catalog.Errorf(catalog.CodeNotPermitted,
		"%v. Register a schema that has the tags in its text or in metadata.tags", unsupported(what))
}

func (q *request) editTags() (any, error) { return nil, tagsUnsupported("Editing tags") }

// refuseParameters fails if the request has one of the parameters.
func (q *request) refuseParameters(names ...string) error {
	for _, name := range names {
		if q.query.Get(name) != "" {
			return unsupported("The parameter " + name)
		}
	}
	return nil
}

// checkParameters refuses what no route supports.
func (q *request) checkParameters() error {
	if q.format() == "logical" {
		return unsupported("The format logical")
	}
	return q.refuseParameters("findTags")
}
