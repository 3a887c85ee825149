package catalog

import (
	"cmp"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/chronik-go/chronik/internal/schema"
)

// Latest is the version number that stands for the highest version of a subject.
const Latest int32 = -1

// Version is one version of a subject. It must not be modified.
type Version struct {
	Subject string // as Qualify spells it
	Number  int32
	ID      schema.ID
	Deleted bool // soft-deleted
	// Timestamp is that of the version's record in milliseconds, or 0 if it has none or is not written yet.
	Timestamp int64
	*Definition
}

// Definition is what an ID stands for. Versions with the same ID and text share one.
type Definition struct {
	Type       schema.Type
	References []Reference
	text       storedText
	contract   *Contract // nil if it is empty
	// hasExactIndexes is set for a Protobuf text whose ID only clients with the same message indexes get. See
	// numbering.go.
	hasExactIndexes bool
	// forms is set when the text is first compared with a proposal, so that it is parsed only once for that.
	forms atomic.Pointer[forms]
	guid  atomic.Pointer[GUID] // nil until it is needed, unless the record has one
}

// Reference names a version that a schema depends on. A subject without a qualifier is in the context of the
// referring schema.
type Reference struct {
	Name    string `json:"name"`
	Subject string `json:"subject"`
	Version int32  `json:"version"`
}

// Text returns the text of the schema.
func (d *Definition) Text() string { return d.text.String() }

// Contract returns the metadata and rules of the schema.
func (d *Definition) Contract() Contract {
	if d.contract == nil {
		return Contract{}
	}
	return *d.contract
}

// ExplicitType returns the value of the field schemaType, which records and responses omit for Avro.
func (d *Definition) ExplicitType() schema.Type {
	if d.Type == schema.Avro {
		return ""
	}
	return d.Type
}

func (d *Definition) equal(other *Definition) bool {
	return d.Type == other.Type && d.Text() == other.Text() && slices.Equal(d.References, other.References) &&
		d.Contract().equal(other.Contract())
}

func (v *Version) context() string { return ContextOf(v.Subject) }

func (v *Version) key() key { return key{kind: kindSchema, subject: v.Subject, version: v.Number} }

func (v *Version) softDeleted() *Version {
	deleted := *v
	deleted.Deleted = true
	return &deleted
}

func compareVersions(a, b *Version) int {
	if order := strings.Compare(a.Subject, b.Subject); order != 0 {
		return order
	}
	return cmp.Compare(a.Number, b.Number)
}

// Filter selects versions by whether they are soft-deleted.
type Filter uint8

// The filters.
const (
	Live Filter = 1 << iota
	SoftDeleted
	All = Live | SoftDeleted
)

// Accepts reports whether the filter selects v.
func (f Filter) Accepts(v *Version) bool {
	if v.Deleted {
		return f&SoftDeleted != 0
	}
	return f&Live != 0
}
