package catalog

import (
	"cmp"
	"crypto/md5"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"unicode/utf16"

	"github.com/cespare/xxhash/v2"
)

// GUID identifies a schema in all contexts and registries. A record can carry it in a header.
type GUID [md5.Size]byte

// ParseGUID reads 32 hexadecimal digits, with or without the hyphens of a UUID.
func ParseGUID(text string) (guid GUID, ok bool) {
	data, err := hex.DecodeString(strings.ReplaceAll(text, "-", ""))
	if err != nil || len(data) != len(guid) {
		return guid, false
	}
	return GUID(data), true
}

// String returns the GUID in the form of a UUID.
func (g GUID) String() string {
	return fmt.Sprintf("%x-%x-%x-%x-%x", g[:4], g[4:6], g[6:8], g[8:10], g[10:])
}

// GUID returns the GUID that was stored with the schema, or else the one that follows from its content.
func (d *Definition) GUID() GUID {
	if d.guid.Load() == nil {
		d.guid.Store(new(d.computeGUID()))
	}
	return *d.guid.Load()
}

// computeGUID hashes what Confluent's registry hashes, so that both give a schema the same GUID.
func (d *Definition) computeGUID() GUID {
	var buffer [usualTextBytes]byte
	data := d.text.rebuild(buffer[:0])
	for _, r := range d.References {
		data = binary.BigEndian.AppendUint32(append(append(data, r.Name...), r.Subject...), uint32(r.Version))
	}
	if m := d.Contract().Metadata; m != nil {
		data = append(data, 1)
		for _, path := range javaSorted(maps.Keys(m.Tags)) {
			data = append(data, path+strings.Join(javaSorted(slices.Values(m.Tags[path])), "")...)
		}
		for _, name := range javaSorted(maps.Keys(m.Properties)) {
			data = append(append(data, name...), m.Properties[name]...)
		}
		data = append(data, strings.Join(javaSorted(slices.Values(m.Sensitive)), "")...)
	}
	if s := d.Contract().RuleSet; s != nil {
		data = append(data, 1)
		for _, r := range slices.Concat(s.MigrationRules, s.DomainRules, s.EncodingRules) {
			data = append(data, r.hashedText()...)
		}
		data = append(data, s.EnableAt...)
	}
	return md5.Sum(data)
}

func (r Rule) hashedText() string {
	text := func(value any) string {
		if value == nil {
			return ""
		}
		return fmt.Sprint(value)
	}
	parts := []string{
		text(r["name"]), text(r["doc"]), cmp.Or(text(r["kind"]), "TRANSFORM"),
		cmp.Or(text(r["mode"]), "WRITEREAD"), text(r["type"]),
	}
	var tags []string
	list, _ := r["tags"].([]any)
	for _, tag := range list {
		tags = append(tags, text(tag))
	}
	parts = append(parts, javaSorted(slices.Values(tags))...)
	parameters, _ := r["params"].(map[string]any)
	for _, name := range javaSorted(maps.Keys(parameters)) {
		parts = append(parts, name, text(parameters[name]))
	}
	parts = append(parts, text(r["expr"]), text(r["onSuccess"]), text(r["onFailure"]))
	if text(r["disabled"]) == "true" {
		parts = append(parts, "\x01")
	}
	return strings.Join(parts, "")
}

// javaSorted returns the distinct texts in the order of a Java TreeSet, which compares UTF-16.
func javaSorted(texts iter.Seq[string]) []string {
	return slices.Compact(slices.SortedFunc(texts, func(a, b string) int {
		return slices.Compare(utf16.Encode([]rune(a)), utf16.Encode([]rune(b)))
	}))
}

func guidHash(context string, guid GUID) uint64 {
	return xxhash.Sum64String(context) ^ xxhash.Sum64(guid[:])
}

func guidKeyOf(v *Version) contentKey { return contentKey{guidHash(v.context(), v.GUID()), v.ID} }

// VersionWithGUID returns a version of the subject that has the GUID, or nil.
func (c *Catalog) VersionWithGUID(subject string, guid GUID, filter Filter) *Version {
	for _, id := range c.byGUID.idsWith(guidHash(ContextOf(subject), guid)) {
		if v := c.VersionWithID(subject, id, filter); v != nil && c.idHasGUID(v, guid) {
			return v
		}
	}
	return nil
}

// idHasGUID reports whether any version with the ID of v has the GUID. Their texts can differ in spelling.
func (c *Catalog) idHasGUID(v *Version, guid GUID) bool {
	if v.GUID() == guid {
		return true
	}
	for other := range c.Usages(v.context(), v.ID) {
		if other.GUID() == guid {
			return true
		}
	}
	return false
}

// UsagesOfGUID yields the versions that have the GUID, including soft-deleted ones. Those of the preferred
// context come first, then those of DefaultContext, and then those of the others by name.
func (c *Catalog) UsagesOfGUID(preferredContext string, guid GUID) iter.Seq[*Version] {
	return func(yield func(*Version) bool) {
		search := func(context string) bool {
			for _, id := range c.byGUID.idsWith(guidHash(context, guid)) {
				for v := range c.Usages(context, id) {
					if v.GUID() == guid && !yield(v) {
						return false
					}
				}
			}
			return true
		}
		preferred := canonicalContext(preferredContext)
		if !search(preferred) {
			return
		}
		for context := range c.maxIDs.from("") {
			if context != preferred && !search(context) {
				return
			}
		}
	}
}

// storedGUID returns the field md5 of a record. Like Confluent's, it is left out if the content implies it.
func (d *Definition) storedGUID() []byte {
	if guid := d.GUID(); guid != d.computeGUID() {
		return guid[:]
	}
	return nil
}

// assignGUID makes sure that the GUID of a new version stands for no other schema.
func (n *candidate) assignGUID(v *Version) error {
	isNew := v.Definition == n.definition
	switch {
	case n.GUID != nil && isNew && n.ID != nil:
		v.guid.Store(n.GUID)
	case n.GUID != nil && *n.GUID != v.GUID():
		return Errorf(CodeNotPermitted, "The schema has the GUID %s, not %s. Only a new schema in mode IMPORT "+
			"can be given another one", v.GUID(), n.GUID)
	}
	if !isNew || !n.isGUIDTaken(v.GUID()) {
		return nil
	}
	if n.GUID != nil {
		return Errorf(CodeNotPermitted, "The GUID %s already belongs to a different schema", n.GUID)
	}
	// Confluent's hash covers neither the type nor what the references stand for, which depends on the context.
	data := fmt.Appendf(nil, "%s %s", v.GUID(), v.Type)
	for _, dependency := range n.source.Dependencies {
		data = append(data, dependency.Text...)
	}
	v.guid.Store(new(GUID(md5.Sum(data))))
	return nil
}

func (n *candidate) isGUIDTaken(guid GUID) bool {
	other := first(n.catalog.UsagesOfGUID(n.context, guid))
	if other == nil {
		return false
	}
	r := resolver{catalog: n.catalog, limit: n.Limits.References}
	if _, err := r.resolve(other.context(), other.References, All); err != nil {
		return true
	}
	return other.Type != n.definition.Type || !slices.Equal(r.dependencies, n.source.Dependencies) ||
		other.Text() != n.definition.Text() && !n.hasForms(n.catalog.formsOf(other))
}
