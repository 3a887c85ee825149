package serde

import (
	"context"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/schema/formats"
)

// maxSourceBytes bounds the texts of one schema and all its dependencies.
const maxSourceBytes = 64 << 20

// Parse fetches the direct and indirect references of a schema, and parses the schema. A reference that names
// no schema context is looked up in the context of subject.
func Parse(ctx context.Context, client *sr.Client, subject string, s sr.Schema) (schema.Schema, error) {
	parsed, _, err := parse(ctx, client, subject, s, schema.MaxLimits)
	return parsed, err
}

// ParseNew is like Parse, but refuses the mistakes that are tolerated only in registered schemas.
func ParseNew(ctx context.Context, client *sr.Client, subject string, s sr.Schema) (schema.Schema, error) {
	limits := schema.MaxLimits
	limits.Lenient = false
	parsed, _, err := parse(ctx, client, subject, s, limits)
	return parsed, err
}

// parse is like Parse, and also returns the bytes of all texts.
func parse(
	ctx context.Context, client *sr.Client, subject string, s sr.Schema, limits schema.Limits,
) (schema.Schema, int, error) {
	r := resolver{client: client, seen: map[sr.SchemaReference]bool{}, bytes: len(s.Schema)}
	if err := r.resolve(ctx, subject, s.References); err != nil {
		return nil, 0, err
	}
	source := schema.Source{Type: schema.Type(s.Type.String()), Text: s.Schema, Dependencies: r.dependencies}
	parsed, err := formats.Parse(source, limits)
	return parsed, r.bytes, err
}

// resolver collects the dependencies of one schema.
type resolver struct {
	client       *sr.Client
	seen         map[sr.SchemaReference]bool
	dependencies []schema.Dependency
	bytes        int
}

// resolve appends the schemas that a version of the subject parent refers to, each after its dependencies.
func (r *resolver) resolve(ctx context.Context, parent string, references []sr.SchemaReference) error {
	for _, reference := range references {
		if reference.Subject = Qualify(ContextOf(parent), reference.Subject); r.seen[reference] {
			continue
		}
		if r.seen[reference] = true; len(r.seen) > schema.MaxLimits.References || r.bytes > maxSourceBytes {
			return fmt.Errorf("%w: the schema has more than %d references, or they have more than %d MiB",
				schema.ErrLimit, schema.MaxLimits.References, maxSourceBytes>>20)
		}
		lookup := ctx
		if reference.Version != Latest { // Records outlive the soft deletion of their schemas.
			lookup = sr.WithParams(ctx, sr.ShowDeleted)
		}
		found, err := r.client.SchemaByVersion(lookup, reference.Subject, reference.Version)
		if err != nil {
			return fmt.Errorf("reference %q: %w: %w", reference.Name, ErrUnavailable, Explain(err))
		}
		r.bytes += len(found.Schema.Schema)
		if err := r.resolve(ctx, reference.Subject, found.References); err != nil {
			return err
		}
		r.dependencies = append(r.dependencies, schema.Dependency{Name: reference.Name, Text: found.Schema.Schema})
	}
	return nil
}

// ContextOf returns "staging" for the subject ":.staging:orders", and "" for the default schema context.
func ContextOf(subject string) string {
	rest, qualified := strings.CutPrefix(subject, ":.")
	if !qualified {
		return ""
	}
	name, _, _ := strings.Cut(rest, ":")
	return name
}

// Qualify returns the name of a subject in a schema context, unless the subject already names a context.
func Qualify(schemaContext, subject string) string {
	name := strings.TrimPrefix(strings.Trim(schemaContext, ": "), ".")
	if name == "" || strings.HasPrefix(subject, ":.") {
		return subject
	}
	return ":." + name + ":" + subject
}
