package pages

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/internal/lazy"
	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/schema/serde"
)

// subjectShown is one version of a subject, with the list of all versions.
type subjectShown struct {
	Name, Compatibility, Topic string

	CanAdd       bool // The registry is the built-in one.
	Version, ID  int
	IsLatest     bool
	Schema       schemaShown
	Versions     list[versionRow]
	ReferencedBy list[schemaLink]
}

type versionRow struct {
	Version  int
	Previous int         // It is 0 for the first version.
	Schema   *schemaLink // It is nil until the version has been requested.
	Type     string
}

// subjectVersions gives the page the title and the tabs of the subject that the URL names. It returns the
// subject's versions in ascending order, of which there is at least one.
func (v *pageRequest) subjectVersions(comparing bool) (*sr.Client, []int, error) {
	subject := v.value("subject")
	client, err := v.registry()
	if err != nil {
		return nil, nil, err
	}
	versions, err := client.SubjectVersions(v.ctx, subject)
	switch {
	case serde.HasCode(err, sr.ErrSubjectNotFound), err == nil && len(versions) == 0:
		return nil, nil, notFound("There is no subject %s.", subject)
	case err != nil:
		return nil, nil, serde.Explain(err)
	}
	slices.Sort(versions)
	path := "/schemas/subjects/" + url.PathEscape(subject)
	v.title, v.tabs = subject, []entry{{"Versions", path, !comparing}, {"Compare", path + "/diff", comparing}}
	return client, versions, nil
}

func showSubject(v *pageRequest) (any, error) {
	client, versions, err := v.subjectVersions(false)
	if err != nil {
		return nil, err
	}
	name := v.value("subject")
	found, err := v.requestedVersion(client, "version", serde.Latest)
	if err != nil {
		return nil, err
	}
	shown := &subjectShown{
		Name: name, Topic: v.topicOfSubject(name), Version: found.Version, ID: found.ID,
		IsLatest: found.Version >= versions[len(versions)-1], Schema: schemaOf(found.Schema, serde.ContextOf(name)),
	}
	shown.CanAdd = v.checkChangeableRegistry() == nil
	shown.Compatibility, err = v.compatibility(client, name)
	v.noteMissing("The compatibility level", err)
	shown.ReferencedBy = tableOf(v, "referrers", v.referrers(client, name, found.Version))

	rows := make([]versionRow, len(versions))
	for i, version := range versions {
		if rows[i].Version = version; i > 0 {
			rows[i].Previous = versions[i-1]
		}
	}
	slices.Reverse(rows) // This is the default order, which leaves the sort little to do.
	shown.Versions = tableOf(v, "versions", rows,
		numberColumn("version", "Version", func(row versionRow) int { return row.Version }).byDefault(),
		plainNumberColumn[versionRow]("ID"), plainColumn[versionRow]("Changes"))
	fillRows(v, shown.Versions.Rows, func(row *versionRow) error { return v.fillVersion(client, name, row) })
	return shown, nil
}

// VersionURL returns the relative URL of a version, which keeps the page and the order of the table.
func (s *subjectShown) VersionURL(version int) string {
	return linkWith(s.Versions.query, "version", strconv.Itoa(version), "referrers-page")
}

// requestedVersion fetches the version of the page's subject that a URL parameter names, or else fallback.
func (v *pageRequest) requestedVersion(
	client *sr.Client, parameter string, fallback int,
) (found sr.SubjectSchema, err error) {
	version := fallback
	if text := v.query.Get(parameter); text != "" {
		if version, err = versionField("Version", text); err != nil {
			return found, err
		}
	}
	found, err = client.SchemaByVersion(v.ctx, v.value("subject"), version)
	if serde.HasCode(err, sr.ErrVersionNotFound) {
		return found, notFound("The subject has no version %d.", version)
	}
	return found, serde.Explain(err)
}

func (v *pageRequest) fillVersion(client *sr.Client, subject string, row *versionRow) error {
	found, err := client.SchemaByVersion(v.ctx, subject, row.Version)
	if err == nil {
		row.Version, row.Type = found.Version, typeName(found.Type)
		row.Schema = new(linkInContext(found.ID, subject))
	}
	return err
}

// referrers returns the schemas that refer to a version. Client.SchemaReferences would fetch each of them.
func (v *pageRequest) referrers(client *sr.Client, subject string, version int) (links []schemaLink) {
	var ids []int
	path := fmt.Sprintf("/subjects/%s/versions/%d/referencedby", url.PathEscape(subject), version)
	v.noteMissing("The references to this version", client.Do(v.ctx, http.MethodGet, path, nil, &ids))
	slices.Sort(ids)
	for _, id := range ids {
		links = append(links, linkInContext(id, subject))
	}
	return links
}

// schemaIDShown is the schema that a record names, with the versions that have it.
type schemaIDShown struct {
	Schema   schemaShown
	Versions list[sr.SubjectVersion]
	Deleted  bool
}

// guidPattern matches the text of a schema's GUID.
var guidPattern = lazy.Regexp(`^[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}$`)

func showSchemaID(v *pageRequest) (any, error) {
	id, err := strconv.ParseUint(v.value("id"), 10, 31)
	isGUID := guidPattern().MatchString(v.value("id"))
	if err != nil && !isGUID {
		return nil, notFound("There is no page %s.", v.path)
	}
	client, err := v.registry()
	if err != nil {
		return nil, err
	}
	subject := serde.Qualify(v.query.Get("context"), v.query.Get("subject"))
	if isGUID {
		at, err := serde.New(client).IDOfGUID(v.ctx, subject, v.value("id"))
		if err != nil {
			return nil, serde.Explain(err)
		}
		id, subject = uint64(at.ID), serde.Qualify(at.Context, "")
	}
	ctx := sr.WithParams(v.ctx, sr.Subject(subject))
	found, err := client.SchemaByID(ctx, int(id))
	if err != nil {
		return nil, serde.Explain(err)
	}
	v.title = fmt.Sprint("Schema ", id)
	versions, err := client.SchemaVersionsByID(ctx, int(id))
	v.noteMissing("The subjects", err)
	schemaContext, contextErr := serde.New(client).ContextOfID(v.ctx, subject, schema.ID(id))
	v.noteMissing("The schema context", contextErr)
	return &schemaIDShown{
		Schema: schemaOf(found, schemaContext), Deleted: err == nil && len(versions) == 0,
		Versions: tableOf(v, "versions", versions,
			textColumn("subject", "Subject", func(one sr.SubjectVersion) string { return one.Subject }).byDefault(),
			numberColumn("version", "Version", func(one sr.SubjectVersion) int { return one.Version })),
	}, nil
}
