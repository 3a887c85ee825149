package rest

import (
	"cmp"

	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/schema"
)

// configUpdate is the request and the response of PUT /config, which name the level differently from GET.
type configUpdate struct {
	catalog.Config
	Compatibility schema.Level `json:"compatibility,omitempty"`
	// Fields are never checked against reserved names, so a response has false if the request has any value.
	ValidateFields *bool `json:"validateFields,omitempty"`
}

type modeBody struct {
	Mode catalog.Mode `json:"mode"`
}

// inherits reports whether a GET includes the settings that the subject inherits.
func (q *request) inherits() bool { return catalog.IsScope(q.subject) || q.flag("defaultToGlobal") }

func (q *request) getConfig() (any, error) {
	c, err := q.sync()
	if err != nil {
		return nil, err
	}
	if q.inherits() {
		return c.EffectiveConfig(q.subject, q.Compatibility()), nil
	}
	if config, found := q.ownConfig(c); found {
		return config, nil
	}
	return nil, catalog.Errorf(catalog.CodeConfigNotFound,
		"Subject '%s' does not have subject-level compatibility configured", q.subject)
}

// ownConfig returns the subject's own settings. It fills in the level, which clients expect in every config.
func (q *request) ownConfig(c *catalog.Catalog) (catalog.Config, bool) {
	config, found := c.Config(q.subject)
	config.Level = c.EffectiveConfig(q.subject, q.Compatibility()).Level
	return config, found
}

func (q *request) setConfig() (any, error) {
	var body configUpdate
	err := q.decodeBody(&body)
	if err != nil {
		return nil, err
	}
	config := body.Config
	// A body without any known field is refused, because it is most likely a misspelling.
	if config.Level = cmp.Or(body.Compatibility, body.Level); config.Level != "" || body == (configUpdate{}) {
		if config.Level, err = schema.ParseLevel(string(config.Level)); err != nil {
			return nil, catalog.Errorf(catalog.CodeInvalidLevel, "Invalid compatibility level. Valid values are "+
				"none, backward, forward, full, backward_transitive, forward_transitive, and full_transitive")
		}
	}
	body.Compatibility, body.Level = config.Level, ""
	if body.ValidateFields != nil {
		body.ValidateFields = new(false)
	}
	return body, q.update("SetSchemaConfig", func(c *catalog.Catalog) ([]catalog.Record, error) {
		return c.SetConfig(q.subject, config)
	})
}

func (q *request) deleteConfig() (any, error) {
	var old catalog.Config
	err := q.update("DeleteSchemaConfig", func(c *catalog.Catalog) ([]catalog.Record, error) {
		old, _ = q.ownConfig(c)
		return c.DeleteConfig(q.subject)
	})
	return old, err
}

func (q *request) getMode() (any, error) {
	c, err := q.sync()
	if err != nil {
		return nil, err
	}
	mode := c.EffectiveMode(q.subject)
	if _, found := c.Mode(q.subject); found || q.inherits() || mode == catalog.ReadOnlyOverride {
		return modeBody{mode}, nil
	}
	return nil, catalog.Errorf(catalog.CodeModeNotFound,
		"Subject '%s' does not have subject-level mode configured", q.subject)
}

func (q *request) setMode() (any, error) {
	var body modeBody
	if err := q.decodeBody(&body); err != nil {
		return nil, err
	}
	mode, err := catalog.ParseMode(string(body.Mode))
	if err != nil {
		return nil, err
	}
	// Subjects share the IDs of their context. Whoever imports the highest ID leaves none for the others.
	if mode == catalog.Import {
		if err := q.authorize(""); err != nil {
			return nil, err
		}
	}
	return modeBody{mode}, q.update("SetSchemaMode", func(c *catalog.Catalog) ([]catalog.Record, error) {
		return c.SetMode(q.subject, mode, q.flag("force"))
	})
}

func (q *request) deleteMode() (any, error) {
	var old catalog.Mode
	err := q.update("DeleteSchemaMode", func(c *catalog.Catalog) ([]catalog.Record, error) {
		old, _ = c.Mode(q.subject)
		return c.DeleteMode(q.subject)
	})
	return modeBody{cmp.Or(old, catalog.ReadWrite)}, err
}
