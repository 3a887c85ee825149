package rest

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/internal/schema"
)

// configUpdate is the request and the response of PUT /config, which name the level differently from GET.
type configUpdate struct {
	catalog.Config
	Compatibility schema.Level `json:"compatibility,omitempty"`
}

// withNulls is the body of a request, and the names of its fields that are null, which asks to unset them.
type withNulls[T any] struct {
	body  T
	nulls []string
}

// UnmarshalJSON implements json.Unmarshaler.
func (w *withNulls[T]) UnmarshalJSON(data []byte) error {
	var fields map[string]json.RawMessage
	err := cmp.Or(json.Unmarshal(data, &w.body), json.Unmarshal(data, &fields))
	maps.DeleteFunc(fields, func(_ string, value json.RawMessage) bool { return string(value) != "null" })
	w.nulls = slices.Collect(maps.Keys(fields))
	return err
}

type modeBody struct {
	Mode catalog.Mode `json:"mode,omitempty"`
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
	var update withNulls[configUpdate]
	err := q.decodeBody(&update)
	if err != nil {
		return nil, err
	}
	body, config, cleared := update.body, update.body.Config, update.nulls
	if slices.Contains(cleared, "compatibility") {
		cleared = append(cleared, "compatibilityLevel")
	}
	if policy := config.CompatibilityPolicy; policy != nil && !strings.EqualFold(*policy, "STRICT") {
		if body.CompatibilityPolicy = nil; body == (configUpdate{}) {
			return nil, unsupported("A compatibilityPolicy other than STRICT")
		}
		// The other fields apply, and the response names the policy that holds.
		body.CompatibilityPolicy, config.CompatibilityPolicy = new("STRICT"), nil
	}
	// A body without any known field is refused, because it is most likely a misspelling.
	isEmpty := body == configUpdate{} && len(cleared) == 0
	if config.Level = cmp.Or(body.Compatibility, body.Level); config.Level != "" || isEmpty {
		if config.Level, err = schema.ParseLevel(string(config.Level)); err != nil {
			return nil, catalog.Errorf(catalog.CodeInvalidLevel, "Invalid compatibility level. Valid values are "+
				"none, backward, forward, full, backward_transitive, forward_transitive, and full_transitive")
		}
	}
	body.Compatibility, body.Level = config.Level, ""
	return body, q.update("SetSchemaConfig", func(c *catalog.Catalog) ([]catalog.Record, error) {
		return c.UpdateConfig(q.subject, config, cleared)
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
	if mode := c.EffectiveMode(q.subject); q.inherits() || mode == catalog.ReadOnlyOverride {
		return modeBody{mode}, nil
	}
	if mode, found := c.Mode(q.subject); found {
		return modeBody{mode}, nil
	}
	return nil, catalog.Errorf(catalog.CodeModeNotFound,
		"Subject '%s' does not have subject-level mode configured", q.subject)
}

func (q *request) setMode() (any, error) {
	var update withNulls[modeBody]
	if err := q.decodeBody(&update); err != nil {
		return nil, err
	}
	if slices.Contains(update.nulls, "mode") {
		return map[string]any{"mode": nil},
			q.update("DeleteSchemaMode", func(c *catalog.Catalog) ([]catalog.Record, error) {
				return c.ClearMode(q.subject, false), nil
			})
	}
	mode, err := catalog.ParseMode(string(update.body.Mode))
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
		if old, _ = c.Mode(q.subject); old == "" && !q.flag("recursive") {
			return nil, catalog.Errorf(catalog.CodeSubjectNotFound, "Subject '%s' not found.", q.subject)
		}
		return c.ClearMode(q.subject, q.flag("recursive")), nil
	})
	return modeBody{old}, err
}
