package schemas

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/schema/serde"
	"github.com/chronik-go/chronik/internal/show"
)

// Compatibility prints the compatibility level that applies to a subject, after an optional change.
type Compatibility struct {
	Subject string // If it is empty, the operation is about the registry's default.
	Set     string // The new level, if any.
	Reset   bool   // Delete the subject's own configuration, so that the default applies.
}

// Run makes the change and prints the level.
func (c *Compatibility) Run(s *ops.Session) error {
	level, err := parseLevel(c.Set)
	if err != nil {
		return err
	}
	target := &subject{name: sr.GlobalSubject}
	if c.Subject == "" {
		target.client, err = s.Registry()
	} else {
		target, err = openSubject(s, c.Subject)
	}
	if err != nil {
		return err
	}
	if level, err = c.apply(s.Context, target, level); err != nil {
		return err
	}
	if c.Subject != "" && !strings.HasSuffix(c.Subject, ":") { // ":.name:" stands for a whole schema context.
		if _, err := target.versions(s.Context); hasStatus(err, http.StatusNotFound) {
			s.Note("Note: subject %s has no versions", show.Text(c.Subject))
		}
	}
	if s.JSON {
		return s.Value(struct {
			Subject string       `json:"subject,omitempty"`
			Level   schema.Level `json:"compatibility"`
		}{c.Subject, level})
	}
	table := s.Table("SUBJECT", "COMPATIBILITY")
	table.Row(cmp.Or(c.Subject, "(default)"), level)
	return table.End()
}

// apply returns the level after the change.
func (c *Compatibility) apply(ctx context.Context, to *subject, level schema.Level) (schema.Level, error) {
	if level != "" {
		return level, to.setLevel(ctx, level)
	}
	if c.Reset {
		err := to.client.ResetCompatibility(ctx, to.name)[0].Err
		if err != nil && !isUnconfigured(err) {
			return "", to.explain(err)
		}
	}
	return to.level(ctx)
}

func isUnconfigured(err error) bool {
	return serde.HasCode(err, sr.ErrSubjectNotFound, sr.ErrSubjectLevelCompatibilityNotConfigured)
}

// parseLevel also accepts a hyphen for the underscore. It returns "" for no text.
func parseLevel(text string) (schema.Level, error) {
	if text == "" {
		return "", nil
	}
	level, err := schema.ParseLevel(strings.ReplaceAll(text, "-", "_"))
	if err != nil {
		return "", ops.Misuse("%v", err)
	}
	return level, nil
}

// level returns the subject's own level, or else the default. An alias has the level of its target.
func (s *subject) level(ctx context.Context) (schema.Level, error) {
	found := s.client.Compatibility(sr.WithParams(ctx, sr.DefaultToGlobal), s.name)[0]
	if found.Alias != "" {
		target := serde.Qualify(serde.ContextOf(s.name), found.Alias)
		found = s.client.Compatibility(sr.WithParams(ctx, sr.DefaultToGlobal), target)[0]
	}
	if isUnconfigured(found.Err) || found.Err == nil && found.Level == 0 { // The parameter was ignored.
		found = s.client.Compatibility(ctx)[0]
	}
	if found.Err == nil && found.Level == 0 {
		found.Err = errors.New("the response of the registry lacks compatibilityLevel")
	}
	return schema.Level(found.Level.String()), s.explain(found.Err)
}

func (s *subject) setLevel(ctx context.Context, level schema.Level) error {
	if err := s.refuseAlias(ctx); err != nil {
		return err
	}
	var request sr.SetCompatibility
	if err := request.Level.UnmarshalText([]byte(level)); err != nil {
		return err
	}
	return s.explain(s.client.SetCompatibility(ctx, request, s.name)[0].Err)
}

// refuseAlias fails if the subject is known to be an alias. A level of an alias has no effect, and deleting
// an alias deletes its target.
func (s *subject) refuseAlias(ctx context.Context) error {
	// An error usually means that the subject has no config, or that the user may not read it.
	if target := s.client.Compatibility(ctx, s.name)[0].Alias; target != "" && s.name != sr.GlobalSubject {
		return fmt.Errorf("nothing was changed: %q is an alias of %q; name that subject, or remove the alias with "+
			"schema compatibility --reset", s.name, target)
	}
	return nil
}
