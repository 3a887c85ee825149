package catalog

import (
	"iter"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/internal/schema"
)

// Catalog is an immutable snapshot of the registry. It is safe for concurrent use. Unless a method says
// otherwise, it takes subjects as Qualify spells them, and its errors are of type *Error.
type Catalog struct {
	live, deleted versionSet
	byID          index // every version, by subjectIDHash
	byContent     *contentIndex
	byGUID        *contentIndex
	referrers     index // every version, by the versionHash of each of its references

	configs  table[Config]
	modes    table[Mode]
	contexts table[struct{}]  // those that have a CONTEXT record
	maxIDs   table[schema.ID] // by context

	highestID    schema.ID          // of all contexts
	idFloor      schema.ID          // New IDs are higher.
	associations table[Association] // in the order of their resources' names

	reservations table[reservation] // by reservationName
	unwritten    table[struct{}]    // the reservations that have no record yet
	spellings    table[struct{}]    // see spellingRow
	orphans      table[struct{}]    // deleted keys for which a value would survive compaction

	counts       Counts
	versionBytes int64   // see Builder.charge
	cache        *caches // shared by all snapshots of a Builder
}

// Counts are the sizes of a catalog.
type Counts struct {
	Subjects int // that have a live version
	Versions int // that are live
	Schemas  int // IDs that can be looked up, which includes those of soft-deleted versions
}

// Counts returns the sizes of the catalog.
func (c *Catalog) Counts() Counts { return c.counts }

// Bytes returns the memory of the catalog, without its caches.
func (c *Catalog) Bytes() int64 {
	return c.versionBytes + c.configs.size() + c.modes.size() + c.contexts.size() + c.maxIDs.size() +
		c.associations.size() + c.reservations.size() + c.unwritten.size() + c.spellings.size() + c.orphans.size()
}

// HasID reports whether a live version of the subject has the ID. It does not allocate.
func (c *Catalog) HasID(subject string, id schema.ID) bool {
	return c.VersionWithID(Qualify(DefaultContext, subject), id, Live) != nil
}

// VersionWithID returns the highest version of the subject that has the ID, or nil.
func (c *Catalog) VersionWithID(subject string, id schema.ID, filter Filter) (found *Version) {
	hash := subjectIDHash(subject, id)
	c.byID.scan(hash, hash, func(v *Version) bool {
		if v.Subject == subject && filter.Accepts(v) {
			found = v
		}
		return true
	})
	return found
}

// Usages yields the versions that have the ID, including soft-deleted ones, in no particular order.
func (c *Catalog) Usages(context string, id schema.ID) iter.Seq[*Version] {
	return func(yield func(*Version) bool) {
		context := canonicalContext(context)
		hash := idHash(context, id)
		c.byID.scan(hash, hash|subjectBits, func(v *Version) bool { return v.context() != context || yield(v) })
	}
}

// VersionsOf returns the versions that have the ID, ordered by subject and number.
func (c *Catalog) VersionsOf(context string, id schema.ID, filter Filter) []*Version {
	versions := slices.SortedFunc(c.Usages(context, id), compareVersions)
	return slices.DeleteFunc(versions, func(v *Version) bool { return !filter.Accepts(v) })
}

// SubjectsOf returns the sorted, qualified subjects in which a live version has the ID.
func (c *Catalog) SubjectsOf(context string, id schema.ID) []string {
	var subjects []string
	for _, v := range c.VersionsOf(context, id, Live) {
		subjects = append(subjects, v.Subject)
	}
	return slices.Compact(subjects)
}

// MaxID returns the highest ID that was ever used in the context, or 0.
func (c *Catalog) MaxID(context string) schema.ID {
	id, _ := c.maxIDs.get(canonicalContext(context))
	return id
}

// HighestID returns the highest ID that was ever used in any context, or 0.
func (c *Catalog) HighestID() schema.ID { return c.highestID }

// IDFloor returns the ID above which the new IDs of all contexts begin.
func (c *Catalog) IDFloor() schema.ID { return c.idFloor }

// Version returns one version of a subject. The number may be Latest.
func (c *Catalog) Version(subject string, number int32, filter Filter) (*Version, error) {
	if v := c.find(subject, number, filter); v != nil {
		return v, nil
	}
	if !c.HasSubject(subject, filter) {
		return nil, subjectNotFound(subject)
	}
	return nil, versionNotFound(number)
}

// HasSubject reports whether the filter selects any version of the subject.
func (c *Catalog) HasSubject(subject string, filter Filter) bool {
	return c.find(subject, Latest, filter) != nil
}

// Versions returns the versions of a subject in ascending order. It fails if the subject does not exist.
func (c *Catalog) Versions(subject string, filter Filter) ([]*Version, error) {
	if !c.HasSubject(subject, filter|Live) {
		return nil, subjectNotFound(subject)
	}
	var versions []*Version
	for _, set := range c.sets(filter) {
		versions = slices.AppendSeq(versions, set.newestFirst(subject))
	}
	slices.SortFunc(versions, compareVersions)
	return versions, nil
}

// List returns the versions of the subjects that begin with prefix, ordered by subject and number. The prefix
// selects one context, unless its qualifier is AnyContext.
func (c *Catalog) List(prefix string, filter Filter) []*Version {
	return slices.SortedFunc(c.WithPrefix(prefix, filter), compareVersions)
}

// WithPrefix yields the versions that List returns, in no particular order.
func (c *Catalog) WithPrefix(prefix string, filter Filter) iter.Seq[*Version] {
	context, namePrefix := SplitSubject(prefix)
	if context == AnyContext {
		prefix = ""
	}
	return func(yield func(*Version) bool) {
		for _, set := range c.sets(filter) {
			for v := range set.from(prefix) {
				if !strings.HasPrefix(v.Subject, prefix) {
					break
				}
				own, name := SplitSubject(v.Subject)
				if (own == context || context == AnyContext) && strings.HasPrefix(name, namePrefix) && !yield(v) {
					return
				}
			}
		}
	}
}

// Contexts returns the sorted names of all contexts, beginning with DefaultContext.
func (c *Catalog) Contexts() []string {
	names := []string{DefaultContext}
	for name := range c.contexts.from("") {
		names = append(names, name)
	}
	// Not every registry writes CONTEXT records.
	for name := range c.maxIDs.from("") {
		if name != DefaultContext && first(c.WithPrefix(Qualify(name, ""), All)) != nil {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Referrers returns the versions that refer directly to target.
func (c *Catalog) Referrers(target *Version, filter Filter) (versions []*Version) {
	hash := versionHash(target.Subject, target.Number)
	c.referrers.scan(hash, hash, func(v *Version) bool {
		if filter.Accepts(v) && slices.ContainsFunc(v.References, func(r Reference) bool {
			return r.Version == target.Number && Qualify(v.context(), r.Subject) == target.Subject
		}) {
			versions = append(versions, v)
		}
		return true
	})
	return versions
}

func (c *Catalog) find(subject string, number int32, filter Filter) (found *Version) {
	for _, set := range c.sets(filter) {
		if v := set.find(subject, number); v != nil && (found == nil || v.Number > found.Number) {
			found = v
		}
	}
	return found
}

func (c *Catalog) sets(filter Filter) []versionSet {
	switch filter {
	case Live:
		return []versionSet{c.live}
	case SoftDeleted:
		return []versionSet{c.deleted}
	}
	return []versionSet{c.live, c.deleted}
}
