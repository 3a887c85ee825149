package schemas

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/schema/formats"
	"github.com/chronik-go/chronik/internal/schema/serde"
	"github.com/chronik-go/chronik/internal/show"
)

// Show prints a version of a subject, or the schema that has an id.
type Show struct {
	Subject  string // With ID, it is optional and only selects the schema context.
	Version  string // The default is the latest.
	ID       *int
	Deleted  bool // Include soft-deleted versions.
	TextOnly bool // Print only the schema.
}

// shownSchema is the result of Show. A lookup by id has UsedBy in place of the fields of a subject.
type shownSchema struct {
	Subject       string              `json:"subject,omitempty"`
	Version       int                 `json:"version,omitempty"`
	Versions      []int               `json:"versions,omitempty"`
	Compatibility schema.Level        `json:"compatibility,omitempty"` // empty if the user may not see it
	UsedBy        []sr.SubjectVersion `json:"used_by,omitzero"`

	ID         int                  `json:"id"`
	Type       sr.SchemaType        `json:"type"`
	References []sr.SchemaReference `json:"references"`
	Schema     string               `json:"schema"`
}

// Run prints the schema.
func (c *Show) Run(s *ops.Session) error {
	if c.TextOnly && s.JSON {
		return ops.Misuse("--text and --json are both formats: give one of them")
	}
	find := c.byVersion
	if c.ID != nil {
		find = c.byID
	}
	var shown shownSchema
	found, err := find(s, &shown)
	if err != nil {
		return err
	}
	shown.Type, shown.Schema = found.Type, found.Schema
	if shown.References = append([]sr.SchemaReference{}, found.References...); s.JSON {
		return s.Value(shown)
	}
	if !c.TextOnly {
		if err := shown.printHeading(s); err != nil {
			return err
		}
	}
	text := pretty(found)
	if s.Terminal() || !c.TextOnly { // In a file, escapes would change the schema.
		text = show.Lines(text)
	}
	return s.Line("%s", text)
}

func (c *Show) byVersion(s *ops.Session, shown *shownSchema) (none sr.Schema, err error) {
	if shown.Version, err = ParseVersion(c.Version); err != nil {
		return none, err
	}
	subject, err := openSubject(s, c.Subject)
	if err != nil {
		return none, err
	}
	ctx := withDeleted(s.Context, c.Deleted)
	if shown.Versions, err = subject.versions(ctx); err != nil {
		return none, err
	}
	if shown.Version == serde.Latest {
		shown.Version = slices.Max(shown.Versions)
	}
	if !c.TextOnly {
		if shown.Compatibility, err = subject.level(s.Context); err != nil && !isDenied(err) {
			return none, err
		}
	}
	found, err := subject.version(ctx, shown.Version)
	shown.Subject, shown.ID = cmp.Or(found.Subject, c.Subject), found.ID
	return found.Schema, err
}

func (c *Show) byID(s *ops.Session, shown *shownSchema) (found sr.Schema, err error) {
	if c.Version != "" {
		return found, ops.Misuse("--id and a version both select the schema: give one of them")
	}
	client, err := s.Registry()
	if err != nil {
		return found, err
	}
	ctx := sr.WithParams(s.Context, sr.Subject(c.Subject))
	shown.ID = *c.ID
	if found, err = client.SchemaByID(ctx, shown.ID); err == nil {
		shown.UsedBy, err = client.SchemaVersionsByID(withDeleted(ctx, c.Deleted), shown.ID)
	}
	if err != nil {
		return found, fmt.Errorf("schema %d: %w", shown.ID, serde.Explain(err))
	}
	return found, nil
}

// printHeading prints all but the text of the schema, and an empty line.
func (v *shownSchema) printHeading(s *ops.Session) error {
	var b strings.Builder
	field := func(name string, value any) { fmt.Fprintf(&b, "%-15s%s\n", name, show.Text(fmt.Sprint(value))) }
	if v.Subject != "" {
		field("subject", v.Subject)
		field("version", fmt.Sprintf("%d (of %s)", v.Version, formatVersions(v.Versions)))
		field("compatibility", cmp.Or(v.Compatibility, "?"))
	}
	field("id", v.ID)
	field("type", v.Type)
	for _, one := range v.UsedBy {
		field("used by", fmt.Sprintf("%s version %d", one.Subject, one.Version))
	}
	for _, one := range v.References {
		field("reference", FormatReference(one))
	}
	return s.Line("%s", b.String())
}

// pretty returns the indented text of a schema, without a final line end.
func pretty(s sr.Schema) string {
	return strings.TrimRight(formats.Pretty(schema.Type(s.Type.String()), s.Schema), "\n")
}
