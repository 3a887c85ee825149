package pages

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/sr"
	"golang.org/x/sync/errgroup"

	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/schema/formats"
	"github.com/chronik-go/chronik/internal/schema/serde"
)

func (v *pageRequest) registryName() string { return v.host.Registry.Name() }

func (v *pageRequest) hasRegistry() bool { return v.registryName() != console.NoRegistry }

// registry returns the user's client for the schema registry.
func (v *pageRequest) registry() (*sr.Client, error) {
	if !v.hasRegistry() {
		return nil, notFound("This node has no schema registry. The page Schemas says how to turn one on.")
	}
	return v.host.Registry.Client(v.who)
}

// maySubject reports whether the registry would allow an operation. Pages skip optional requests that it
// would refuse, because each refusal is audited.
func (v *pageRequest) maySubject(operation acl.Operation, subject string) bool {
	return v.registryName() != console.BuiltInRegistry || v.host.May(v.who, operation, acl.Subject(subject))
}

// registryStatus returns the HTTP status with which a registry has refused a request, or 0 for other errors.
func registryStatus(err error) int {
	if refused, is := errors.AsType[*sr.ResponseError](err); is {
		return refused.StatusCode
	}
	return 0
}

// compatibility returns the level that applies to a subject, or "" if the user may not see it.
func (v *pageRequest) compatibility(client *sr.Client, subject string) (string, error) {
	if !v.maySubject(acl.DescribeConfigs, subject) {
		return "", nil
	}
	found := client.Compatibility(sr.WithParams(v.ctx, sr.DefaultToGlobal), subject)[0]
	if registryStatus(found.Err) == http.StatusNotFound { // Some registries ignore defaultToGlobal.
		found = client.Compatibility(v.ctx)[0]
	}
	return found.Level.String(), found.Err
}

// maxRegistryRequests limits the concurrent requests of one page.
const maxRegistryRequests = 8

// fillRows calls fill for all rows concurrently. The first error becomes a note.
func fillRows[T any](v *pageRequest, rows []T, fill func(*T) error) {
	var all errgroup.Group
	all.SetLimit(maxRegistryRequests)
	for i := range rows {
		all.Go(func() (err error) {
			defer logPanic(&v.host.Log)
			err = errors.New("the log of this node says why") // A panic leaves this result.
			return fill(&rows[i])
		})
	}
	v.noteMissing("Some details", all.Wait())
}

// noteMissing notes why a part of the page could not be read from the registry, unless err is nil.
func (v *pageRequest) noteMissing(part string, err error) {
	if err != nil {
		v.note(part + " could not be read. " + sentence(serde.Explain(err)))
	}
}

// schemaLink is a link to the schema that has an ID or a GUID.
type schemaLink struct {
	ID      string
	subject string // It selects the schema context, as serde.Subjects describes.
}

// linkInContext returns the link to an ID in the schema context of a subject.
func linkInContext(id int, subject string) schemaLink {
	return schemaLink{strconv.Itoa(id), serde.Qualify(serde.ContextOf(subject), "")}
}

// Label returns the ID, or the first group of the GUID.
func (l schemaLink) Label() string {
	label, _, _ := strings.Cut(l.ID, "-")
	return cmp.Or(label, l.ID)
}

// URL returns the address of the schema's page.
func (l schemaLink) URL() string {
	path := "/schemas/ids/" + l.ID
	switch schemaContext := serde.ContextOf(l.subject); {
	case schemaContext != "":
		return path + "?context=" + url.QueryEscape(schemaContext)
	case l.subject != "":
		return path + "?subject=" + url.QueryEscape(l.subject)
	}
	return path
}

// schemaShown is what the template "schema" needs.
type schemaShown struct {
	Type       string
	Text       string
	Cut        bool
	References []sr.SchemaReference
}

// maxShownSchema limits the bytes of a schema or a difference on a page.
const maxShownSchema = 1 << 20

func schemaOf(s sr.Schema, schemaContext string) schemaShown {
	shown := schemaShown{Type: typeName(s.Type)}
	shown.Text, shown.Cut = truncateSchema(prettySchema(s))
	for _, reference := range s.References {
		reference.Subject = serde.Qualify(schemaContext, reference.Subject)
		shown.References = append(shown.References, reference)
	}
	return shown
}

func prettySchema(s sr.Schema) string {
	return typed(formats.Pretty(schema.Type(s.Type.String()), s.Schema))
}

func truncateSchema(text string) (shown string, cut bool) {
	if len(text) <= maxShownSchema {
		return text, false
	}
	return string(trimRune([]byte(text[:maxShownSchema]))), true
}

func typeName(t sr.SchemaType) string {
	switch t {
	case sr.TypeProtobuf:
		return "Protobuf"
	case sr.TypeJSON:
		return "JSON Schema"
	}
	return "Avro"
}
