package catalog

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/schema/formats"
)

// maxAnnotationBytes bounds the JSON of a schema's references, metadata and rules together.
const maxAnnotationBytes = 256 << 10

// Proposal is a schema that a client wants to register, look up or check. It caches the results of parsing
// and of compatibility checks, so that a second attempt on a newer snapshot is cheap. Only one goroutine may
// use it at a time.
type Proposal struct {
	Subject    string
	Type       schema.Type
	Text       string // may be empty if there is a Contract, and then means the text of the latest version
	References []Reference
	Contract   Contract
	ID         *schema.ID // required in mode Import
	GUID       *GUID      // nil for that of the content; only mode Import accepts another
	Version    int32      // 0 or less for the next one
	Normalize  bool
	Force      bool // registers the schema even if it is incompatible

	Limits       schema.Limits
	DefaultLevel schema.Level
	// MayRead is asked about the subject of each direct and indirect reference. nil allows all.
	MayRead func(subject string) bool

	source     schema.Source
	parsedFrom digest // see sourceDigest
	parsed     func() schema.Schema
	texts      proposalTexts
	forms      forms
	sortedKeys func() digest
	verdicts   map[comparison][]string
}

// proposalTexts are the texts under which the schema of a proposal may be stored.
type proposalTexts struct{ given, canonical, normalized string }

func (t proposalTexts) all() []string { return []string{t.given, t.canonical, t.normalized} }

// candidate is a proposal as one snapshot interprets it.
type candidate struct {
	*Proposal
	catalog    *Catalog
	context    string
	config     Config
	normalizes bool
	isNumbered bool        // whether a new version gets versionProperty
	definition *Definition // what a new version would store
}

// prepare parses a proposal. A schema that already exists, in this registry or in one that is imported, is
// parsed leniently and may refer to soft-deleted versions.
func (c *Catalog) prepare(p *Proposal, isExisting bool) (*candidate, error) {
	config := c.EffectiveConfig(p.Subject, p.DefaultLevel)
	d := &Definition{Type: p.Type, text: storedText{literal: p.Text}, References: p.References}
	contract := p.Contract
	if latest := c.find(p.Subject, Latest, Live); latest != nil && p.ID == nil {
		if d.Text() == "" && contract != (Contract{}) {
			d.Type, d.text.literal, d.References = latest.Type, latest.Text(), latest.References
		}
		contract.Metadata = cmp.Or(contract.Metadata, latest.Contract().Metadata)
		contract.RuleSet = cmp.Or(contract.RuleSet, latest.Contract().RuleSet)
	}
	isNumbered := contract.Property(versionProperty) != ""
	if p.ID == nil {
		contract = config.complete(contract).withVersion(p.Contract.Property(versionProperty))
	}
	if !contract.equal(Contract{}) {
		d.contract = &contract
	}
	err := cmp.Or(d.validate(p.Limits), p.Contract.RuleSet.validate())
	if err != nil {
		return nil, err
	}
	context := ContextOf(p.Subject)
	normalizes := p.Normalize || config.Normalize != nil && *config.Normalize
	if normalizes {
		d.References = slices.Compact(sortedReferences(d.References))
	}
	filter := Live
	if isExisting {
		filter = All
	}
	r := resolver{catalog: c, limit: p.Limits.References, mayRead: p.MayRead}
	if d.References, err = r.resolve(context, d.References, filter); err != nil {
		return nil, err
	}
	limits := p.Limits
	limits.Lenient = isExisting || config.ValidateNewSchemas != nil && !*config.ValidateNewSchemas
	source := schema.Source{Type: d.Type, Text: d.Text(), Dependencies: r.dependencies}
	// The config normalize does not change how a client counts, and an imported ID has its records already.
	source.SkipsMapEntries = p.Normalize && p.ID == nil
	if err := p.parse(c.cache, source, limits); err != nil {
		return nil, err
	}
	d.hasExactIndexes = p.forms.compiled != digest{}
	if d.text.literal = p.texts.canonical; normalizes {
		d.text.literal = p.texts.normalized
	}
	return &candidate{
		Proposal: p, catalog: c, context: context, config: config,
		normalizes: normalizes, isNumbered: isNumbered, definition: d,
	}, nil
}

func (d *Definition) validate(limits schema.Limits) error {
	switch {
	case strings.TrimSpace(d.Text()) == "":
		return Errorf(CodeInvalidSchema, "Empty schema")
	case len(d.Text()) > limits.Bytes:
		return Errorf(CodeSchemaTooLarge, "Schema is too large: its %d bytes exceed the limit of %d",
			len(d.Text()), limits.Bytes)
	case len(mustMarshal([]any{d.References, d.contract})) > maxAnnotationBytes:
		return Errorf(CodeSchemaTooLarge, "Schema is too large: its references, metadata and rules exceed the "+
			"limit of %d bytes", maxAnnotationBytes)
	}
	byName := map[string]Reference{}
	for _, r := range d.References {
		if r.Name == "" || IsScope(r.Subject) {
			return Errorf(CodeInvalidSchema, "Invalid schema: each reference needs a name and a subject")
		}
		if other, found := byName[r.Name]; found && other != r {
			return Errorf(CodeInvalidSchema, "Invalid schema: two references have the name %.200q", r.Name)
		}
		byName[r.Name] = r
	}
	return nil
}

// remember saves the next proposal of this schema the parsing, and returns v, which has the schema.
func (n *candidate) remember(v *Version) *Version {
	texts := printed{n.texts.canonical, n.texts.normalized, n.forms}
	n.catalog.cache.proposed.add(n.parsedFrom, texts, len(texts.canonical)+len(texts.normalized))
	return v
}

// parse checks a source. One that is remembered is parsed only when it is compared.
func (p *Proposal) parse(cache *caches, source schema.Source, limits schema.Limits) error {
	key := sourceDigest(source, limits)
	if key == p.parsedFrom {
		return nil
	}
	parse := sync.OnceValues(func() (schema.Schema, error) { return formats.Parse(source, limits) })
	texts, found := cache.proposed.get(key)
	if !found {
		parsed, err := parse()
		if err != nil {
			return Errorf(CodeInvalidSchema, "Invalid schema of type %s: %v", source.Type, err)
		}
		texts = printedOf(parsed)
	}
	p.source, p.parsedFrom, p.forms, p.verdicts = source, key, texts.forms, map[comparison][]string{}
	p.texts = proposalTexts{given: source.Text, canonical: texts.canonical, normalized: texts.normalized}
	p.parsed = func() schema.Schema {
		parsed, err := parse()
		if err != nil {
			panic(fmt.Sprintf("BUG: got %v from a schema that the parser has accepted before", err))
		}
		return parsed
	}
	p.sortedKeys = sync.OnceValue(func() digest { return digestOf(formats.SortKeys(p.parsed())) })
	return nil
}

// sourceDigest identifies all that the result of the parser depends on.
func sourceDigest(source schema.Source, limits schema.Limits) digest {
	hash := sha256.New()
	fmt.Fprintln(hash, source.Type, source.SkipsMapEntries, limits, len(source.Text), source.Text)
	for _, d := range source.Dependencies {
		fmt.Fprintln(hash, len(d.Name), d.Name, len(d.Text), d.Text)
	}
	return digest(hash.Sum(nil))
}
