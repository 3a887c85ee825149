package catalog

import (
	"slices"
	"strings"
	"sync"

	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/schema/formats"
)

// A parsed schema takes about parsedFactor times the bytes of its text, and up to parsingFactor times while
// it is parsed, normalized and compared.
const parsedFactor, parsingFactor = 32, 128

// ParsingBytes estimates the memory that it takes to parse a text of a subject with its references, and to
// compare it with the latest version.
func (c *Catalog) ParsingBytes(subject, text string, references []Reference) int64 {
	r := resolver{catalog: c, limit: schema.MaxLimits.References}
	_, _ = r.resolve(ContextOf(subject), references, All) // The parser reports a missing reference.
	bytes := len(text)
	if latest := c.find(subject, Latest, Live); latest != nil {
		bytes = max(bytes, len(latest.Text()))
	}
	for _, dependency := range r.dependencies {
		bytes += len(dependency.Text)
	}
	return int64(bytes) * parsingFactor
}

// Parsed returns the schema with the ID, also if its versions are soft-deleted. It parses on first use.
func (c *Catalog) Parsed(context string, id schema.ID) (schema.Schema, error) {
	v := first(c.Usages(context, id))
	if v == nil {
		return nil, Errorf(CodeSchemaNotFound, "Schema %d not found", id)
	}
	return c.ParsedVersion(v)
}

// ParsedVersion returns the schema of a version, which may also be one that Register has just returned.
func (c *Catalog) ParsedVersion(v *Version) (schema.Schema, error) {
	parsed, err := c.parse(v)
	if err != nil {
		return nil, Errorf(CodeInvalidSchema, "The stored schema %d is invalid: %v", v.ID, err)
	}
	return parsed, nil
}

// AuthorizeReferences fails unless mayRead allows the subject of each direct and indirect reference of v.
func (c *Catalog) AuthorizeReferences(v *Version, mayRead func(subject string) bool) error {
	r := resolver{catalog: c, limit: schema.MaxLimits.References, mayRead: mayRead}
	_, err := r.resolve(v.context(), v.References, All)
	return err
}

func (c *Catalog) parse(v *Version) (schema.Schema, error) {
	if parse, found := c.cache.stored.get(v.Definition); found {
		return parse()
	}
	// A missing reference is not cached: after compaction, it can come later in the log than its referrer.
	r := resolver{catalog: c, limit: schema.MaxLimits.References}
	if _, err := r.resolve(v.context(), v.References, All); err != nil {
		return nil, err
	}
	source := schema.Source{Type: v.Type, Text: v.Text(), Dependencies: r.dependencies}
	textBytes := len(source.Text)
	for _, dependency := range source.Dependencies {
		textBytes += len(dependency.Text)
	}
	parse := sync.OnceValues(func() (schema.Schema, error) { return formats.Parse(source, schema.MaxLimits) })
	return c.cache.stored.add(v.Definition, parse, textBytes)()
}

// resolver collects the direct and indirect dependencies of one schema.
type resolver struct {
	catalog *Catalog
	limit   int
	mayRead func(subject string) bool // nil allows all

	names        map[string]bool
	dependencies []schema.Dependency
}

// resolve adds the dependencies, and returns the references with Latest replaced by a number. If several
// references have one name, the first that it reaches applies.
func (r *resolver) resolve(context string, references []Reference, filter Filter) ([]Reference, error) {
	if r.names == nil {
		r.names = map[string]bool{}
	}
	references = slices.Clone(references)
	for i, reference := range references {
		subject := Qualify(context, reference.Subject)
		if r.mayRead != nil && !r.mayRead(subject) {
			return nil, Errorf(CodeForbidden, "User is denied operation Read on Subject: %s", subject)
		}
		target := r.catalog.find(subject, reference.Version, Live)
		if target == nil {
			target = r.catalog.find(subject, reference.Version, filter)
		}
		if target == nil {
			return nil, Errorf(CodeInvalidSchema, "Invalid schema: No schema reference found for subject %.200q "+
				"and version %d", reference.Subject, reference.Version)
		}
		references[i].Version = target.Number
		if r.names[reference.Name] {
			continue
		}
		r.names[reference.Name] = true
		if max(len(r.names), len(references)) > r.limit {
			return nil, Errorf(CodeInvalidSchema,
				"Invalid schema: it exceeds the limit of %d direct and indirect references", r.limit)
		}
		if _, err := r.resolve(target.context(), target.References, All); err != nil {
			return nil, err
		}
		r.dependencies = append(r.dependencies, schema.Dependency{Name: reference.Name, Text: target.Text()})
	}
	return references, nil
}

func sortedReferences(references []Reference) []Reference {
	return slices.SortedStableFunc(slices.Values(references), func(a, b Reference) int {
		return strings.Compare(a.Name, b.Name)
	})
}
