package pages

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/schemas"
	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/schema/serde"
)

const addSchemaPath = "/schemas/add"

// schemaForm is the form that adds a version to a subject.
type schemaForm struct {
	Subject, Type, Text, References string
	Normalize                       bool
}

// checkChangeableRegistry returns an error unless the console may change the registry. All users reach an
// external registry with one account, so neither their ACLs nor the audit log would apply to a change.
func (v *pageRequest) checkChangeableRegistry() error {
	if _, err := v.registry(); err != nil || v.registryName() == console.BuiltInRegistry {
		return err
	}
	return misuse("The console does not change an external registry, which has its own permissions. " +
		"Use chronik-server schema add.")
}

func (v *pageRequest) typedSchema() *schemaForm {
	return &schemaForm{
		Subject: strings.TrimSpace(v.form.Get("subject")), Type: v.form.Get("type"),
		Text: typed(v.form.Get("schema")), References: typed(v.form.Get("references")),
		Normalize: v.form.Has("normalize"),
	}
}

func (f *schemaForm) proposal() schemas.Proposal {
	references := linesIn(f.References)
	return schemas.Proposal{Text: f.Text, Type: f.Type, References: references, Normalize: f.Normalize}
}

// showSchemaForm fills the form with what was typed, or else with the latest version of the URL's subject.
func showSchemaForm(v *pageRequest) (any, error) {
	if err := v.checkChangeableRegistry(); err != nil {
		return nil, err
	}
	if v.form.Has("schema") {
		return v.typedSchema(), nil
	}
	form := &schemaForm{Subject: v.query.Get("subject")}
	if form.Subject == "" || !v.maySubject(acl.Read, form.Subject) {
		return form, nil
	}
	client, err := v.registry()
	if err != nil {
		return nil, err
	}
	latest, err := client.SchemaByVersion(v.ctx, form.Subject, serde.Latest)
	if err != nil {
		if registryStatus(err) != http.StatusNotFound {
			v.noteMissing("The latest version", err)
		}
		return form, nil
	}
	form.Type, form.Text = strings.ToLower(latest.Type.String()), prettySchema(latest.Schema)
	for _, reference := range latest.References {
		form.References += schemas.FormatReference(reference) + "\n"
	}
	return form, nil
}

// planSchema shows the verdict of the registry. An incompatible schema leads back to the form.
func planSchema(v *pageRequest) (*plan, error) {
	if err := v.checkChangeableRegistry(); err != nil {
		return nil, err
	}
	form := v.typedSchema()
	check := &schemas.Check{Subject: form.Subject, Proposal: form.proposal(), AllowNew: true}
	verdict, err := resultOf(v, check.Result)
	if err != nil {
		return nil, schemaFormError(err)
	}
	if !verdict.Compatible {
		return nil, misuse("%v", verdict.Refusal())
	}
	p := &plan{
		Title: "Add a version to " + form.Subject + "?", Button: "Add",
		Seen: fmt.Sprint(verdict.NewSubject, verdict.Level),
		Back: addSchemaPath + "?subject=" + url.QueryEscape(form.Subject),
	}
	switch {
	case verdict.NewSubject:
		p.Title = "Create the subject " + form.Subject + "?"
		p.Sentences = []string{"The schema is valid. There is no such subject, so it becomes the first version."}
	case verdict.Level == schema.None:
		p.Sentences = []string{"The schema is valid. It was not compared with the subject, because the level is " +
			"NONE: consumers may be unable to read its records."}
	default:
		level := cmp.Or(verdict.Level, "at its level")
		p.Sentences = []string{fmt.Sprintf("The schema is compatible with the subject (%s).", level)}
	}
	p.Sentences = append(p.Sentences, "Producers that use the latest version will write with it.")
	if !v.maySubject(acl.Write, form.Subject) {
		p.Sentences = append(p.Sentences, "You cannot add it: that takes the permission WRITE on the subject.")
	}
	return p, nil
}

// schemaFormError words an error of the schema commands for the form.
func schemaFormError(err error) error {
	switch registryStatus(err) {
	case 0, http.StatusConflict, http.StatusUnprocessableEntity:
		text := strings.NewReplacer(
			"give --type avro, protobuf or json", "choose its format", "; schema list shows the subjects", "",
			"--reference NAME=SUBJECT names", "a line NAME=SUBJECT under References names",
		).Replace(err.Error())
		if text != err.Error() || registryStatus(err) != 0 {
			return misuse("%s", text)
		}
	}
	return err
}

func addSchema(v *pageRequest) (flash, to string, err error) {
	form := v.typedSchema()
	added, err := resultOf(v, (&schemas.Add{Subject: form.Subject, Proposal: form.proposal()}).Result)
	if err != nil {
		return "", "", schemaFormError(err)
	}
	flash = fmt.Sprintf("The schema was added as version %d, with ID %d.", added.Version, added.ID)
	if !added.Created {
		flash = fmt.Sprintf("The schema is version %d already. Nothing was changed.", added.Version)
	}
	to = fmt.Sprintf("/schemas/subjects/%s?version=%d", url.PathEscape(form.Subject), added.Version)
	return flash, to, nil
}
