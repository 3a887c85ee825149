package schemas

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/schema/serde"
	"github.com/chronik-go/chronik/internal/show"
)

// Check tests whether a schema is compatible with a subject, and changes nothing.
type Check struct {
	Subject string
	Proposal
	Compatibility string // If it is not empty, this level applies in place of the subject's.
	AllowNew      bool   // Accept a subject without versions. By default it counts as a mistyped name.
}

// Verdict is the result of a Check.
type Verdict struct {
	Subject    string       `json:"subject"`
	Compatible bool         `json:"compatible"`
	Level      schema.Level `json:"compatibility,omitempty"` // empty if the user may not see it
	NewSubject bool         `json:"new_subject"`
	Reasons    []string     `json:"reasons"`
}

// Run returns nil only if the schema was checked and is compatible. The error lists the reasons otherwise.
func (c *Check) Run(s *ops.Session) error {
	result, err := c.Result(s)
	if err != nil {
		return err
	}
	switch name := show.Text(c.Subject); {
	case s.JSON:
		return errors.Join(result.Refusal(), s.Value(result))
	case !result.Compatible:
		return result.Refusal()
	case result.NewSubject:
		return s.Line("the schema is valid, and would be the first version of %s", name)
	case result.Level == schema.None:
		return s.Line("the schema is valid; it was not compared with %s, because the level is NONE", name)
	default:
		return s.Line("the schema is compatible with %s (%s)", name, cmp.Or(result.Level, "at its level"))
	}
}

// Refusal returns the reasons as an error, or nil if there are none.
func (r *Verdict) Refusal() error {
	if len(r.Reasons) == 0 {
		return nil
	}
	return fmt.Errorf("the schema is not compatible with %q (%s):\n  %s",
		r.Subject, cmp.Or(r.Level, "at its level"), strings.Join(r.Reasons, "\n  "))
}

// Result returns the verdict. An incompatible schema is no error.
func (c *Check) Result(s *ops.Session) (Verdict, error) {
	result, err := c.check(s)
	result.Compatible = err == nil && len(result.Reasons) == 0
	result.Reasons = append([]string{}, result.Reasons...)
	return result, err
}

func (c *Check) check(s *ops.Session) (result Verdict, err error) {
	ctx := s.Context
	if result.Level, err = parseLevel(c.Compatibility); err != nil {
		return result, err
	}
	subject, err := openSubject(s, c.Subject)
	if err != nil {
		return result, err
	}
	proposed, err := c.resolve(ctx, subject)
	if err != nil {
		return result, err
	}
	versions, err := subject.versions(ctx)
	switch result.Subject, result.NewSubject = c.Subject, serde.HasCode(err, sr.ErrSubjectNotFound); {
	case result.NewSubject && !c.AllowNew:
		return result, fmt.Errorf("nothing was checked: there is no subject %q; "+
			"give --allow-new if this schema is to be its first version", c.Subject)
	case err != nil && !result.NewSubject:
		return result, err
	case result.Level != "":
		result.Reasons, err = subject.checkLocally(ctx, proposed, result.Level, versions)
		return result, err
	}
	if !s.Lacks(acl.DescribeConfigs, acl.Subject(subject.name)) {
		if result.Level, err = subject.level(ctx); err != nil && !isDenied(err) {
			return result, err
		}
	}
	result.Reasons, err = subject.checkRemotely(c.withParams(ctx), proposed, result.Level, versions)
	return result, err
}

// checkRemotely asks the registry for the reasons to refuse a schema. The level is empty if it is unknown.
func (s *subject) checkRemotely(
	ctx context.Context, proposed sr.Schema, level schema.Level, versions []int,
) ([]string, error) {
	// Unlike /versions/latest, this route honours transitive levels. Not every registry has it.
	reasons, err := s.requestCheck(ctx, "/versions", proposed)
	switch {
	case !hasStatus(err, http.StatusNotFound, http.StatusMethodNotAllowed):
		return reasons, err
	case len(versions) == 0:
		return s.checkLocally(ctx, proposed, level, nil)
	case level == "":
		return nil, fmt.Errorf("nothing was checked: the user may not read the compatibility level of %q", s.name)
	}
	return checkVersions(level, versions, func(version int) ([]string, error) {
		return s.requestCheck(ctx, fmt.Sprint("/versions/", version), proposed)
	})
}

// requestCheck returns at least one reason unless the registry states that the schema is compatible.
func (s *subject) requestCheck(ctx context.Context, route string, proposed sr.Schema) ([]string, error) {
	var response struct {
		Compatible *bool    `json:"is_compatible"`
		Messages   []string `json:"messages"`
	}
	path := "/compatibility/subjects/" + url.PathEscape(s.name) + route
	switch err := s.client.Do(sr.WithParams(ctx, sr.Verbose), http.MethodPost, path, proposed, &response); {
	case err != nil:
		return nil, s.explain(err)
	case response.Compatible == nil:
		return nil, errors.New("nothing was checked: the response of the registry lacks is_compatible")
	case *response.Compatible:
		return nil, nil
	case len(response.Messages) == 0:
		return []string{"the registry gives no reason"}, nil
	}
	// The reasons are followed by entries that repeat the earlier version.
	if end := slices.IndexFunc(response.Messages, func(message string) bool {
		return strings.HasPrefix(message, "{oldSchemaVersion:")
	}); end > 0 {
		return response.Messages[:end], nil
	}
	return response.Messages, nil
}

// checkLocally applies this program's rules, because the API cannot check at a level that a subject does not
// have. An invalid schema is an error even if there are no versions.
func (s *subject) checkLocally(
	ctx context.Context, proposed sr.Schema, level schema.Level, versions []int,
) ([]string, error) {
	parsed, err := serde.ParseNew(ctx, s.client, s.name, proposed)
	if err != nil {
		return nil, fmt.Errorf("the %s schema cannot be used: %w", proposed.Type, err)
	}
	if level == schema.None {
		return nil, nil
	}
	return checkVersions(level, versions, func(version int) ([]string, error) {
		found, err := s.version(ctx, version)
		if err != nil {
			return nil, err
		}
		earlier, err := serde.Parse(ctx, s.client, s.name, found.Schema)
		if err != nil {
			return nil, err
		}
		return level.Check(parsed, earlier), nil
	})
}

// checkVersions collects the reasons of check for the latest version, or at a transitive level for all.
func checkVersions(level schema.Level, versions []int, check func(int) ([]string, error)) ([]string, error) {
	if !level.IsTransitive() {
		versions = versions[max(0, len(versions)-1):]
	}
	var all []string
	for _, version := range versions {
		reasons, err := check(version)
		if err != nil {
			return nil, fmt.Errorf("check against version %d: %w", version, err)
		}
		for _, reason := range reasons {
			all = append(all, fmt.Sprintf("version %d: %s", version, reason))
		}
	}
	return all, nil
}
