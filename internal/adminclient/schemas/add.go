package schemas

import (
	"cmp"
	"context"
	"fmt"
	"net/http"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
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

	Added Added // It is set when the plan has been applied.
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
func (a *Add) Run(s *ops.Session) error { return s.Perform(a, false) }

// Plan refuses a new schema that the registry finds invalid or incompatible.
func (a *Add) Plan(s *ops.Session) (*ops.Plan, error) {
	level, err := parseLevel(a.Compatibility)
	if err != nil {
		return nil, err
	}
	subject, err := openSubject(s, a.Subject)
	if err != nil {
		return nil, err
	}
	proposed, err := a.resolve(s.Context, subject)
	if err != nil {
		return nil, err
	}
	found, err := subject.client.LookupSchema(a.withParams(s.Context), subject.name, proposed)
	isNew := serde.HasCode(err, sr.ErrSubjectNotFound, sr.ErrSchemaNotFound)
	if err != nil && !isNew {
		return nil, subject.explain(err)
	}
	// Confluent's lookup also searches other schema contexts. Only registering shows whether it has done so.
	isNew = isNew || serde.ContextOf(found.Subject) != serde.ContextOf(subject.name)
	plan := &ops.Plan{
		Question: "Add a version to " + a.Subject + "?", Verb: "Add",
		Facts: []string{fmt.Sprintf("The schema is version %d already.", found.Version)},
	}
	if isNew {
		if err := a.addVerdict(s, plan, level); err != nil {
			return nil, err
		}
	}
	plan.Send = func() error {
		if err := a.send(s, subject, proposed, level, found, isNew); err != nil {
			return err
		}
		outcome := "is already"
		if a.Added.Created {
			outcome = "was added as"
		}
		plan.Done = fmt.Sprintf("the %s schema %s version %d of %s, with id %d",
			a.Added.Type, outcome, a.Added.Version, a.Subject, a.Added.ID)
		if s.JSON {
			return s.Value(a.Added)
		}
		return s.Line("%s", show.Text(plan.Done))
	}
	return plan, nil
}

// addVerdict checks a new schema for its plan. The API cannot set a level and register a schema
// atomically, so with a level the check must succeed. Without one, the registration has the last word on what
// could not be checked.
func (a *Add) addVerdict(s *ops.Session, plan *ops.Plan, level schema.Level) error {
	check := Check{Subject: a.Subject, Proposal: a.Proposal, Compatibility: a.Compatibility, AllowNew: true}
	verdict, err := check.Result(s)
	plan.State = show.Digest(verdict.NewSubject, verdict.Level)
	switch {
	case err != nil && (level != "" || hasStatus(err, http.StatusUnprocessableEntity)):
		return err
	case err != nil:
		plan.Facts = []string{"The schema could not be checked in advance: " + err.Error()}
	case !verdict.Compatible:
		return verdict.Refusal()
	case verdict.NewSubject:
		plan.Question = "Create the subject " + a.Subject + "?"
		plan.Facts = []string{"The schema is valid. There is no such subject, so it becomes the first version."}
	case verdict.Level == schema.None:
		plan.Facts = []string{"The schema is valid. It was not compared with the subject, because the level is " +
			"NONE: consumers may be unable to read its records."}
	default:
		plan.Facts = []string{
			fmt.Sprintf("The schema is compatible with the subject (%s).", cmp.Or(verdict.Level, "at its level")),
		}
	}
	plan.Facts = append(plan.Facts, "Producers that use the latest version will write with it.")
	if s.Lacks(acl.Write, acl.Subject(a.Subject)) {
		plan.Facts = append(plan.Facts, "You cannot add it: that takes the permission WRITE on the subject.")
	}
	return nil
}

// send sets the level, and registers the schema if it is new. found is the result of its lookup.
func (a *Add) send(
	s *ops.Session, subject *subject, proposed sr.Schema, level schema.Level, found sr.SubjectSchema, isNew bool,
) (err error) {
	if level != "" {
		if err := subject.setLevel(s.Context, level); err != nil {
			return err
		}
		s.Note("the compatibility level of %s is now %s", show.Text(subject.name), level)
	}
	if foundIn := found.Subject; isNew {
		if found, err = subject.register(a.withParams(s.Context), proposed); err != nil {
			return err
		}
		isNew = foundIn == "" || foundIn != found.Subject
	}
	a.Added = Added{a.Subject, found.Version, found.ID, proposed.Type, isNew}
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
