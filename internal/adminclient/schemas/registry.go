package schemas

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/schema/serde"
	"github.com/chronik-go/chronik/internal/show"
)

// subject makes the requests about one subject. Its errors name the subject.
type subject struct {
	name   string
	client *sr.Client
}

// openSubject checks the name of a subject and finds the registry.
func openSubject(s *ops.Session, name string) (*subject, error) {
	if strings.TrimSpace(name) == "" || slices.Contains([]string{".", ".."}, name) {
		return nil, ops.Misuse("no subject is named; schema list shows the subjects")
	}
	if err := ops.CheckLineEnds(name); err != nil {
		return nil, err
	}
	client, err := s.Registry()
	return &subject{name, client}, err
}

// versions returns the version numbers in ascending order. There is at least one.
func (s *subject) versions(ctx context.Context) ([]int, error) {
	versions, err := s.client.SubjectVersions(ctx, s.name)
	if err == nil && len(versions) == 0 {
		err = &sr.ResponseError{ErrorCode: sr.ErrSubjectNotFound.Code, Message: "the subject has no versions"}
	}
	slices.Sort(versions)
	return versions, s.explain(err)
}

func (s *subject) version(ctx context.Context, version int) (sr.SubjectSchema, error) {
	found, err := s.client.SchemaByVersion(ctx, s.name, version)
	return found, s.explain(err)
}

func (s *subject) explain(err error) error {
	switch {
	case err == nil || s.name == sr.GlobalSubject:
		return serde.Explain(err)
	case serde.HasCode(err, sr.ErrSubjectNotFound):
		return fmt.Errorf("subject %q: %w; schema list shows the subjects", s.name, serde.Explain(err))
	case serde.HasCode(err, sr.ErrInvalidSchema) && strings.Contains(err.Error(), "reference"):
		return fmt.Errorf("subject %q: %w; --reference NAME=SUBJECT names a reference", s.name, serde.Explain(err))
	}
	return fmt.Errorf("subject %q: %w", s.name, serde.Explain(err))
}

func hasStatus(err error, statuses ...int) bool {
	refused, is := errors.AsType[*sr.ResponseError](err)
	return is && slices.Contains(statuses, refused.StatusCode)
}

// isDenied reports whether the user lacks the permission for a request.
func isDenied(err error) bool { return hasStatus(err, http.StatusForbidden) }

// withDeleted makes the requests of a context include soft-deleted versions, if include is set.
func withDeleted(ctx context.Context, include bool) context.Context {
	if include {
		return sr.WithParams(ctx, sr.ShowDeleted)
	}
	return ctx
}

// ParseVersion parses a version such as 3 or v3. It returns serde.Latest for "latest" and for no text.
func ParseVersion(text string) (int, error) {
	word := strings.ToLower(strings.TrimSpace(text))
	if text == "" || word == "latest" {
		return serde.Latest, nil
	}
	version, err := strconv.ParseInt(strings.TrimPrefix(word, "v"), 10, 32)
	if err != nil || version < 1 {
		return 0, ops.Misuse("the version %.40q is neither a number from 1 nor latest", text)
	}
	return int(version), nil
}

// formatVersions formats ascending numbers as in "1-4, 7".
func formatVersions(versions []int) string { return show.Ranges(versions, ", ") }
