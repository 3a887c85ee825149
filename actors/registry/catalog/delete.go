package catalog

import (
	"iter"
	"slices"

	"github.com/chronik-go/chronik/internal/schema"
)

// DeleteVersion deletes one version and returns its number. Only a soft-deleted version can be deleted
// permanently. While the subject has live versions, Latest is one of them.
func (c *Catalog) DeleteVersion(subject string, number int32, permanent bool) ([]Record, int32, error) {
	filter := All
	if number == Latest && (!permanent || c.HasSubject(subject, Live)) {
		filter = Live
	}
	v, err := c.Version(subject, number, filter)
	switch {
	case err != nil:
		return nil, 0, err
	case permanent && !v.Deleted:
		return nil, 0, Errorf(CodeVersionNotSoftDeleted,
			"Subject '%s' Version %d was not deleted first before being permanently deleted", subject, v.Number)
	case !permanent && v.Deleted:
		return nil, 0, Errorf(CodeVersionSoftDeleted,
			"Subject '%s' Version %d was soft deleted. Set permanent=true to delete permanently", subject, v.Number)
	}
	records, err := c.deleteVersions([]*Version{v}, permanent, v.softDeleted().record())
	return records, v.Number, err
}

// DeleteSubject deletes all versions of a subject and returns their numbers. Only a subject without live
// versions can be deleted permanently.
func (c *Catalog) DeleteSubject(subject string, permanent bool) ([]Record, []int32, error) {
	all, err := c.Versions(subject, All)
	switch isLive := c.HasSubject(subject, Live); {
	case err != nil:
		return nil, nil, err
	case permanent && isLive:
		return nil, nil, Errorf(CodeSubjectNotSoftDeleted,
			"Subject '%s' was not deleted first before being permanently deleted", subject)
	case !permanent && !isLive:
		return nil, nil, Errorf(CodeSubjectSoftDeleted,
			"Subject '%s' was soft deleted.Set permanent=true to delete permanently", subject)
	}
	var versions []*Version
	var numbers []int32
	for _, v := range all {
		if permanent || !v.Deleted {
			versions, numbers = append(versions, v), append(numbers, v.Number)
		}
	}
	// Compaction keeps only the last DELETE_SUBJECT record, so it has to cover what earlier ones deleted.
	value := deleteSubjectValue{subject, all[len(all)-1].Number}
	soft := key{kind: kindDeleteSubject, subject: subject}.record(value)
	records, err := c.deleteVersions(versions, permanent, soft)
	return records, numbers, err
}

// DeleteContext removes a context that has no versions from the list of contexts. Its IDs stay reserved.
func (c *Catalog) DeleteContext(context string) ([]Record, error) {
	context = canonicalContext(context)
	scope := Qualify(context, "")
	switch {
	case !isValidName(scope):
		return nil, invalidSubject(scope)
	case context == DefaultContext:
		return nil, Errorf(CodeNotPermitted, "The default context cannot be deleted")
	case first(c.WithPrefix(scope, All)) != nil:
		return nil, Errorf(CodeContextNotEmpty, "The specified context '%s' is not empty.", context)
	}
	if err := c.checkWritable(scope); err != nil {
		return nil, err
	}
	return c.withRepairs(c.tombstones(key{kind: kindContext, subject: context}.String())...), nil
}

// deleteVersions deletes versions of one subject. soft is the record that soft-deletes them.
func (c *Catalog) deleteVersions(versions []*Version, permanent bool, soft Record) ([]Record, error) {
	subject := versions[0].Subject
	if err := c.checkWritable(subject); err != nil {
		return nil, err
	}
	selected := selection{}
	for _, v := range versions {
		selected[v] = true
	}
	// A soft-deleted schema can still be read by its ID, so its references have to stay.
	referrers, records := Live, []Record{soft}
	if permanent {
		referrers, records = All, c.permanentDeletion(versions, selected)
	}
	for _, v := range versions {
		if !selected.covers(slices.Values(c.Referrers(v, referrers))) {
			return nil, Errorf(CodeReferenceExists, "One or more references exist to the schema "+
				"{magic=1,keytype=SCHEMA,subject=%s,version=%d}.", subject, v.Number)
		}
	}
	if selected.covers(c.live.newestFirst(subject)) {
		if _, found := c.configs.get(subject); found {
			records = append(records, c.tombstones(key{kind: kindConfig, subject: subject}.String())...)
		}
		// The mode outlasts a soft deletion, because it may be what allows the permanent one.
		if _, found := c.modes.get(subject); found && permanent && selected.covers(c.deleted.newestFirst(subject)) {
			records = append(records, c.tombstones(key{kind: kindMode, subject: subject}.String())...)
		}
	}
	return c.withRepairs(records...), nil
}

// permanentDeletion returns the tombstones of versions, and reserves the IDs that no other version has.
func (c *Catalog) permanentDeletion(versions []*Version, selected selection) (records []Record) {
	seen := map[schema.ID]bool{}
	for _, v := range versions {
		if !seen[v.ID] && selected.covers(c.Usages(v.context(), v.ID)) {
			records = append(records, c.reservationOf(v).record())
		}
		seen[v.ID] = true
		records = append(records, c.tombstones(v.key().String())...)
	}
	return records
}

// selection is the set of versions that one change deletes.
type selection map[*Version]bool

func (s selection) covers(versions iter.Seq[*Version]) bool {
	for v := range versions {
		if !s[v] {
			return false
		}
	}
	return true
}
