package catalog

import "github.com/chronik-go/chronik/internal/schema"

// Two spellings of a Protobuf file can number its messages differently, and then get different IDs. Other
// registries and release 0.3.0 give them one ID, and their clients still ask for it. Most of these clients
// write top-level messages, whose indexes are the same in all spellings. So a version without
// Definition.hasExactIndexes is still found by the other spellings, where they cannot get their own.

// compiledForm returns what all spellings of a Protobuf file have in common. It is zero unless they can
// number the messages differently.
func compiledForm(parsed schema.Schema) digest {
	file, ok := parsed.(interface{ NormalizedAsCompiled() (string, error) })
	if !ok {
		return digest{}
	}
	text, _ := file.NormalizedAsCompiled() // Without it, the other forms still find the version.
	return digestOf(text)
}

// findRenumbered returns a version of the subject that is another spelling of the candidate's Protobuf file,
// or nil. It prefers one without exact indexes.
func (n *candidate) findRenumbered(filter Filter, accepts func(Contract) bool) (found *Version) {
	if n.forms.compiled == (digest{}) || !n.normalizes && !n.isDescriptor() {
		return nil
	}
	for v := range n.newestVersions(filter) {
		if v.Type != schema.Protobuf || !n.hasReferences(v.References) || !accepts(v.Contract()) {
			continue
		}
		if stored := n.catalog.formsOf(v); stored != nil && stored.compiled == n.forms.compiled {
			if found = v; !v.hasExactIndexes {
				break
			}
		}
	}
	return found
}

// canSupersede reports whether the candidate can become the version after v. If v is not the latest, that
// would take the subject back to an old schema.
func (n *candidate) canSupersede(v *Version) bool {
	c := n.catalog
	return c.find(n.Subject, Latest, Live) == v && c.checkWritable(n.Subject) == nil &&
		c.EffectiveMode(n.Subject) != Import
}
