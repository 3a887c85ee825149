package schemas

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/schema/serde"
	"github.com/chronik-go/chronik/internal/show"
)

// Add registers a schema under a subject. Repeating it changes nothing.
type Add struct {
	Subject string
	Proposal
	Compatibility string // If it is not empty, the subject gets this level, which the schema has to satisfy.
}

// Added is the version that a subject has of a schema.
type Added struct {
	Subject string        `json:"subject"`
	Version int           `json:"version"`
	ID      int           `json:"id"`
	Type    sr.SchemaType `json:"type"`
	Created bool          `json:"created"` // false if the subject had the schema already
}

// Run registers the schema and prints its version and id.
func (a *Add) Run(s *ops.Session) error {
	added, err := a.Result(s)
	switch {
	case err != nil:
		return err
	case s.JSON:
		return s.Value(added)
	}
	outcome := "is already"
	if added.Created {
		outcome = "was added as"
	}
	return s.Line("the %s schema %s version %d of %s, with id %d",
		added.Type, outcome, added.Version, show.Text(a.Subject), added.ID)
}

// Result registers the schema.
func (a *Add) Result(s *ops.Session) (added Added, err error) {
	level, err := parseLevel(a.Compatibility)
	if err != nil {
		return added, err
	}
	subject, err := openSubject(s, a.Subject)
	if err != nil {
		return added, err
	}
	proposed, err := a.resolve(s.Context, subject)
	if err != nil {
		return added, err
	}
	ctx := a.withParams(s.Context)
	found, err := subject.client.LookupSchema(ctx, subject.name, proposed)
	isNew := serde.HasCode(err, sr.ErrSubjectNotFound, sr.ErrSchemaNotFound)
	if err != nil && !isNew {
		return added, subject.explain(err)
	}
	// Confluent's lookup also searches other schema contexts. Only registering shows whether it has done so.
	foundIn := found.Subject
	isNew = isNew || serde.ContextOf(foundIn) != serde.ContextOf(subject.name)
	if level != "" {
		if err := changeLevel(s, subject, proposed, level, isNew); err != nil {
			return added, err
		}
	}
	if isNew {
		if found, err = subject.register(ctx, proposed); err != nil {
			return added, err
		}
		isNew = foundIn == "" || foundIn != found.Subject
	}
	return Added{a.Subject, found.Version, found.ID, proposed.Type, isNew}, nil
}

// changeLevel sets the level of a subject. The API cannot set it and register a schema atomically, so a new
// schema is checked first: an invalid or incompatible one must not leave the subject with another level.
func changeLevel(s *ops.Session, subject *subject, proposed sr.Schema, level schema.Level, isNew bool) error {
	if isNew {
		versions, err := subject.versions(s.Context)
		if err != nil && !serde.HasCode(err, sr.ErrSubjectNotFound) {
			return err
		}
		result := Verdict{Subject: subject.name, Level: level}
		if result.Reasons, err = subject.checkLocally(s.Context, proposed, level, versions); err != nil {
			return err
		}
		if len(result.Reasons) > 0 {
			return result.Refusal()
		}
	}
	if err := subject.setLevel(s.Context, level); err != nil {
		return err
	}
	s.Note("the compatibility level of %s is now %s", show.Text(subject.name), level)
	return nil
}

func (s *subject) register(ctx context.Context, proposed sr.Schema) (found sr.SubjectSchema, err error) {
	const assignedByRegistry = -1
	id, err := s.client.RegisterSchema(ctx, s.name, proposed, assignedByRegistry, assignedByRegistry)
	if err != nil {
		return found, s.explain(err)
	}
	if found, err = s.client.LookupSchema(ctx, s.name, proposed); err != nil {
		err = fmt.Errorf("the schema was added with id %d, but its version is unknown: %w", id, s.explain(err))
	}
	return found, err
}
