package pages

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/schemas"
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

func addSchema(v *pageRequest) (ops.Change, error) {
	form := v.typedSchema()
	return &schemas.Add{Subject: form.Subject, Proposal: form.proposal()}, v.checkChangeableRegistry()
}

func toAddedSchema(_ *pageRequest, change ops.Change) string {
	added := change.(*schemas.Add).Added
	return fmt.Sprintf("/schemas/subjects/%s?version=%d", url.PathEscape(added.Subject), added.Version)
}

func toSchemaForm(v *pageRequest) string {
	return addSchemaPath + "?subject=" + url.QueryEscape(v.typedSchema().Subject)
}
