package catalog

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/internal/schema"
)

// Register adds the proposal to its subject and returns the version. If the subject already has the schema,
// Register returns that version and no records, in any mode.
func (c *Catalog) Register(p *Proposal) ([]Record, *Version, error) {
	if IsScope(p.Subject) || !isValidName(p.Subject) || strings.HasPrefix(p.Subject, globalScope) {
		return nil, nil, invalidSubject(p.Subject)
	}
	isImport := c.EffectiveMode(p.Subject) == Import
	n, err := c.prepare(p, isImport)
	if err != nil {
		// The subject may have the schema from a registry with other rules. If not, the first error is reported.
		if v, _ := c.Lookup(p, Live); p.isSatisfiedBy(v) {
			return nil, v, nil
		}
		return nil, nil, err
	}
	if v := n.findRegistered(); p.isSatisfiedBy(v) {
		return nil, v, nil
	}
	if err := c.checkWritable(p.Subject); err != nil {
		return nil, nil, err
	}
	v := &Version{Subject: p.Subject, Number: 1, Definition: n.definition}
	if latest := c.find(p.Subject, Latest, All); latest != nil {
		v.Number = latest.Number + 1
	}
	if isImport {
		err = n.assignImported(v)
	} else {
		err = n.assignNext(v)
	}
	if err == nil {
		err = n.assignGUID(v)
	}
	switch {
	case err != nil:
		return nil, nil, err
	case v.Number < 0 || v.ID < 0: // An increment overflowed.
		return nil, nil, Errorf(CodeNotPermitted, "The next id or version would exceed %d", math.MaxInt32)
	case len(v.Text()) > schema.MaxLimits.Bytes:
		return nil, nil, Errorf(CodeSchemaTooLarge,
			"Schema is too large: once formatted, it exceeds the limit of %d bytes", schema.MaxLimits.Bytes)
	}
	records := c.withRepairs()
	if _, found := c.contexts.get(n.context); !found && n.context != DefaultContext {
		value := map[string]string{"tenant": "default", "context": n.context}
		records = append(records, key{kind: kindContext, subject: n.context}.record(value))
	}
	return append(records, v.record()), v, nil
}

// isSatisfiedBy reports whether v exists and has the ID, the GUID and the number that the proposal asks for.
func (p *Proposal) isSatisfiedBy(v *Version) bool {
	return v != nil && (p.ID == nil || *p.ID == v.ID) && (p.Version <= 0 || p.Version == v.Number) &&
		(p.GUID == nil || *p.GUID == v.GUID())
}

// findRegistered returns the live version that makes a new one unnecessary, or nil.
func (n *candidate) findRegistered() *Version {
	// A producer that knows nothing of contracts must not add its old schema again with an inherited contract.
	acceptsAny := n.config.complete(n.Contract) == Contract{}
	accepts := func(stored Contract) bool { return acceptsAny || n.definition.Contract().matches(stored) }
	var v *Version
	switch {
	case n.Version > 0:
		v = n.catalog.find(n.Subject, n.Version, Live)
	case n.ID != nil:
		v = n.catalog.VersionWithID(n.Subject, *n.ID, Live)
	default:
		if v = n.findInSubject(Live, accepts); v != nil {
			return v
		}
		if v = n.findRenumbered(Live, accepts); v != nil && !v.hasExactIndexes && !n.canSupersede(v) {
			return v
		}
		return nil
	}
	if v != nil && n.hasSchema(v) && accepts(v.Contract()) {
		return v
	}
	return nil
}

// assignNext checks compatibility, and gives v the ID that its schema already has or else a new one.
func (n *candidate) assignNext(v *Version) error {
	if n.ID != nil {
		return Errorf(CodeNotPermitted, "Subject %s is not in import mode", n.Subject)
	}
	// Confluent's registry removes versions to which soft-deleted ones still refer. Using such a number again
	// would change the meaning of the referring ID.
	for len(n.catalog.Referrers(v, All)) > 0 {
		v.Number++
	}
	if n.Version > 0 && n.Version != v.Number {
		return Errorf(CodeInvalidSchema, "Version is not one more than previous version")
	}
	if reasons := n.checkHistory(); len(reasons) > 0 && !n.Force {
		return Errorf(CodeIncompatible, "Schema being registered is incompatible with an earlier schema for "+
			"subject %q, details: [%s]", n.Subject, strings.Join(reasons, "; "))
	}
	if n.isNumbered {
		n.definition.contract = new(n.definition.Contract().withVersion(strconv.Itoa(int(v.Number))))
	}
	if same := n.findInContext(); same != nil {
		v.ID, v.Definition = same.ID, same.Definition
	} else {
		v.ID = max(n.catalog.MaxID(n.context), n.catalog.idFloor) + 1
	}
	return nil
}

// assignImported gives v the ID and the number that the client chose, unless either has another meaning.
func (n *candidate) assignImported(v *Version) error {
	if n.ID == nil {
		return Errorf(CodeNotPermitted, "Subject %s is not in read-write mode", n.Subject)
	}
	c := n.catalog
	if v.ID = *n.ID; n.Version > 0 {
		v.Number = n.Version
	}
	isAvailable := true
	if owner := first(c.Usages(n.context, v.ID)); owner != nil {
		isAvailable = n.hasSchema(owner) && n.hasContract(owner.Contract())
		v.Definition = owner.Definition
	} else if reserved, found := c.reservations.get(reservationName(n.context, v.ID)); found {
		isAvailable = slices.ContainsFunc(n.texts.all(), func(text string) bool {
			return c.digest(n.context, v.Type, text, v.References) == reserved.Digest
		})
	}
	if !isAvailable {
		return Errorf(CodeNotPermitted, "Overwrite new schema with id %d is not permitted.", v.ID)
	}
	if old := c.find(v.Subject, v.Number, All); old != nil && old.ID != v.ID {
		return Errorf(CodeNotPermitted, "Version %d of subject %s already has the id %d",
			v.Number, v.Subject, old.ID)
	}
	return nil
}
