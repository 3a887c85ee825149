package catalog

import (
	"crypto/sha256"
	"iter"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/schema/formats"
)

// maxComparedVersions is how many of a subject's newest versions a search parses if Catalog.byContent has no
// match. That finds stored texts with other words, such as comments or qualified names.
const maxComparedVersions = 256

// forms holds the digests of a schema's canonical and normalized text.
type forms struct {
	canonical, normalized digest
	resolved              *forms // of a stored Avro schema with its references inlined, or nil
	// sortedKeys is set for a stored text with sorted keys, and descriptor for Protobuf. See isRespelled.
	sortedKeys, descriptor digest
	compiled               digest // See compiledForm.
}

// digest is the hash of a text. It is zero for none.
type digest [sha256.Size]byte

func digestOf(text string) digest {
	if text == "" {
		return digest{}
	}
	return sha256.Sum256([]byte(text))
}

// printed has the texts of a parsed schema, and their digests.
type printed struct {
	canonical, normalized string
	forms                 forms
}

func printedOf(parsed schema.Schema) printed {
	canonical, normalized := parsed.Canonical(), parsed.Normalized()
	return printed{canonical, normalized, forms{
		canonical: digestOf(canonical), normalized: digestOf(normalized), compiled: compiledForm(parsed),
	}}
}

// formsOf returns nil if the stored text cannot be parsed.
func (c *Catalog) formsOf(v *Version) *forms {
	if v.forms.Load() == nil {
		if parsed, err := c.parse(v); err == nil {
			f := printedOf(parsed).forms
			if len(v.References) > 0 {
				f.resolved = resolvedForms(parsed)
			}
			if file, ok := parsed.(interface{ NormalizedDescriptor() (string, error) }); ok {
				text, _ := file.NormalizedDescriptor() // Without it, the other forms still find the version.
				f.descriptor = digestOf(text)
			} else if formats.HasSortedKeys(v.Text()) {
				f.sortedKeys = digestOf(formats.SortKeys(parsed))
			}
			v.forms.Store(&f)
		}
	}
	return v.forms.Load()
}

// resolvedForms returns nil if the references of the schema cannot be inlined.
func resolvedForms(parsed schema.Schema) *forms {
	resolvable, ok := parsed.(interface{ Resolved() (string, error) })
	if !ok {
		return nil
	}
	text, err := resolvable.Resolved()
	if err == nil {
		parsed, err = formats.Parse(schema.Source{Type: parsed.Type(), Text: text}, schema.MaxLimits)
	}
	if err != nil {
		return nil
	}
	return new(printedOf(parsed).forms)
}

// isRespelling reports whether two stored versions have the same schema. Karapace can format a schema anew
// when it writes an ID again.
func (c *Catalog) isRespelling(a, b *Version) bool {
	if a.Type != b.Type || a.Text() == b.Text() {
		return a.Type == b.Type
	}
	if formsA, formsB := c.formsOf(a), c.formsOf(b); formsA != nil && formsB != nil {
		return formsA.normalized == formsB.normalized
	}
	return contentKeyOf(a) == contentKeyOf(b)
}

// Lookup returns the version of the proposal's subject that has its schema. A proposal without a contract
// matches any contract.
func (c *Catalog) Lookup(p *Proposal, filter Filter) (*Version, error) {
	if !c.HasSubject(p.Subject, filter) {
		return nil, subjectNotFound(p.Subject)
	}
	n, err := c.prepare(p, true)
	if err != nil {
		if v := c.findVerbatim(p, filter); v != nil {
			return v, nil
		}
		return nil, err
	}
	accepts := func(stored Contract) bool {
		return p.Contract == Contract{} || p.Contract.matches(stored) || n.definition.Contract().matches(stored)
	}
	if v := n.findInSubject(filter, accepts); v != nil {
		return v, nil
	}
	switch v := n.findRenumbered(filter, accepts); {
	case v == nil:
		return nil, Errorf(CodeSchemaNotFound, "Schema not found")
	case v.hasExactIndexes:
		return nil, Errorf(CodeSchemaNotFound, "Schema not found: version %d gives other indexes to the messages "+
			"that follow a map field or a group. Register the schema as this client sends it", v.Number)
	default:
		return v, nil
	}
}

// findVerbatim finds a version without parsing. Producers can thus keep using a schema that another registry
// accepted and that the parser or the limits of this one refuse.
func (c *Catalog) findVerbatim(p *Proposal, filter Filter) *Version {
	for _, id := range c.byContent.idsLike(ContextOf(p.Subject), p.Text) {
		v := c.VersionWithID(p.Subject, id, filter)
		if v != nil && v.equal(&Definition{
			Type: p.Type, text: storedText{literal: p.Text}, References: p.References, contract: &p.Contract,
		}) {
			return v
		}
	}
	return nil
}

// findInSubject returns a version of the subject that has the schema and an accepted contract, or nil.
func (n *candidate) findInSubject(filter Filter, accepts func(Contract) bool) (found *Version) {
	for _, id := range n.catalog.byContent.idsLike(n.context, n.texts.all()...) {
		v := n.catalog.VersionWithID(n.Subject, id, filter)
		if v != nil && (found == nil || n.prefers(v, found)) && (n.hasSchema(v) || n.isRespelled(v)) &&
			accepts(v.Contract()) {
			found = v
		}
	}
	if found != nil {
		return n.remember(found)
	}
	for v := range n.newestVersions(filter) {
		if (n.hasSchema(v) || n.isRespelled(v) || n.inlines(v)) && accepts(v.Contract()) {
			return n.remember(v)
		}
	}
	return nil
}

// newestVersions yields the versions of the subject that a search may parse.
func (n *candidate) newestVersions(filter Filter) iter.Seq[*Version] {
	return func(yield func(*Version) bool) {
		for _, set := range n.catalog.sets(filter) {
			compared := 0
			for v := range set.newestFirst(n.Subject) {
				if !yield(v) {
					return
				}
				if compared++; compared == maxComparedVersions {
					break
				}
			}
		}
	}
}

// prefers orders two matching versions: one with the exact text comes first, and then the newer one.
func (n *candidate) prefers(a, b *Version) bool {
	if isExact := a.Text() == n.definition.Text(); isExact != (b.Text() == n.definition.Text()) {
		return isExact
	}
	return a.Number > b.Number
}

// findInContext returns a version of any subject whose ID a new version can share, or nil.
func (n *candidate) findInContext() *Version {
	if v := n.findInSubject(SoftDeleted, n.hasContract); v != nil && n.hasSchema(v) {
		return v
	}
	for _, id := range n.catalog.byContent.idsLike(n.context, n.texts.all()...) {
		if v := first(n.catalog.Usages(n.context, id)); v != nil && n.hasSchema(v) && n.hasContract(v.Contract()) {
			return v
		}
	}
	return nil
}

func (n *candidate) hasContract(stored Contract) bool { return stored.equal(n.definition.Contract()) }

// hasSchema reports whether v has the candidate's type, references and text, apart from spelling.
func (n *candidate) hasSchema(v *Version) bool {
	if v.Type != n.definition.Type || !n.hasReferences(v.References) {
		return false
	}
	if v.Text() == n.definition.Text() {
		return true
	}
	return n.hasForms(n.catalog.formsOf(v))
}

// isRespelled reports whether v and the candidate differ only in what a registry has changed. Karapace sorts
// the keys of the text that it stores, and a served Protobuf descriptor has its map entries last.
func (n *candidate) isRespelled(v *Version) bool {
	if v.Type != n.definition.Type || !n.hasReferences(v.References) {
		return false
	}
	stored := n.catalog.formsOf(v)
	return stored != nil && (stored.sortedKeys != digest{} && stored.sortedKeys == n.sortedKeys() ||
		n.isDescriptor() && stored.descriptor == n.forms.normalized)
}

// inlines reports whether the candidate is v with its references inlined. That is how a serializer sends the
// schema of a generated Avro class.
func (n *candidate) inlines(v *Version) bool {
	if v.Type != schema.Avro || n.definition.Type != v.Type || len(v.References) == 0 || len(n.References) > 0 {
		return false
	}
	stored := n.catalog.formsOf(v)
	return stored != nil && n.hasForms(stored.resolved)
}

func (n *candidate) hasForms(stored *forms) bool {
	return stored != nil && (stored.canonical == n.forms.canonical ||
		stored.normalized == n.forms.normalized && (n.normalizes || n.isDescriptor()))
}

// isDescriptor reports whether the client sent a Protobuf descriptor in base64. A descriptor has lost the
// spelling of its .proto file, so only the normalized texts can show that the two are the same schema.
func (n *candidate) isDescriptor() bool {
	return n.source.Type == schema.Protobuf && !strings.ContainsAny(n.source.Text, ";{")
}

func (n *candidate) hasReferences(stored []Reference) bool {
	if n.normalizes && len(stored) > 1 {
		stored = slices.Compact(sortedReferences(stored))
	}
	return slices.EqualFunc(stored, n.definition.References, func(a, b Reference) bool {
		a.Subject, b.Subject = Qualify(n.context, a.Subject), Qualify(n.context, b.Subject)
		return a == b
	})
}
