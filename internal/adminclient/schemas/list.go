package schemas

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/sr"
	"golang.org/x/sync/errgroup"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/schema/serde"
	"github.com/chronik-go/chronik/internal/show"
)

// concurrentLookups is how many subjects List requests at a time. For more subjects than that, it first asks
// for all of them in one request.
const concurrentLookups = 8

// List prints subjects with their latest versions.
type List struct {
	Patterns []string // Names, or patterns such as orders-*. None means all subjects.
	Deleted  bool     // Include soft-deleted subjects.
}

// listedSubject is a row of List. The pointers are nil if the user may not read the subject.
type listedSubject struct {
	Subject string         `json:"subject"`
	Type    *sr.SchemaType `json:"type"`
	Version *int           `json:"version"`
	ID      *int           `json:"id"`
	Deleted bool           `json:"deleted"`
}

// Run prints the list. A pattern that matches no subject is an error.
func (l *List) Run(s *ops.Session) error {
	if err := ops.CheckLineEnds(l.Patterns...); err != nil {
		return err
	}
	client, err := s.Registry()
	if err != nil {
		return err
	}
	rows, err := l.subjects(s.Context, client)
	if err != nil {
		return serde.Explain(err)
	}
	if err := addLatest(s.Context, client, rows); err != nil {
		return err
	}
	if slices.ContainsFunc(rows, func(row listedSubject) bool { return row.ID == nil }) {
		s.Note("Note: some versions are unknown: the user may not read their subjects, or they were just deleted")
	}
	if s.JSON {
		return s.Value(rows)
	}
	if len(rows) == 0 {
		return s.Line("there are no subjects that this user may see; schema add registers a schema")
	}
	table := s.Table("SUBJECT", "TYPE", "VERSION", "ID", "STATE")
	for _, row := range rows {
		if row.ID == nil {
			table.Row(row.Subject, "?", show.Right("?"), show.Right("?"), stateCell(s, row.Deleted))
		} else {
			table.Row(row.Subject, *row.Type, *row.Version, *row.ID, stateCell(s, row.Deleted))
		}
	}
	return table.End()
}

func stateCell(s *ops.Session, deleted bool) any {
	if deleted {
		return show.Marked("soft-deleted", s.Odd)
	}
	return "active"
}

// subjects returns the selected subjects by name, without their versions.
func (l *List) subjects(ctx context.Context, client *sr.Client) ([]listedSubject, error) {
	active, err := client.Subjects(ctx)
	names := active
	if err == nil && l.Deleted {
		names, err = client.Subjects(withDeleted(ctx, true))
	}
	if err != nil {
		return nil, err
	}
	slices.Sort(active)
	slices.Sort(names)
	if len(l.Patterns) > 0 {
		var unmatched []string
		if names, unmatched = ops.MatchNames(names, l.Patterns); len(unmatched) > 0 {
			return nil, fmt.Errorf("no subject matches %q", unmatched[0])
		}
	}
	rows := make([]listedSubject, len(names))
	for i, name := range names {
		_, isActive := slices.BinarySearch(active, name)
		rows[i] = listedSubject{Subject: name, Deleted: !isActive}
	}
	return rows, nil
}

// addLatest fills in the latest version of each row.
func addLatest(ctx context.Context, client *sr.Client, rows []listedSubject) error {
	latest := map[string]sr.SubjectSchema{}
	if len(rows) > concurrentLookups {
		// A registry may lack this route or truncate its result. The missing subjects are requested below.
		all, _ := client.AllSchemas(sr.WithParams(ctx, sr.LatestOnly))
		for _, one := range all {
			if one.Version > latest[one.Subject].Version {
				latest[one.Subject] = one
			}
		}
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(concurrentLookups)
	for i := range rows {
		group.Go(func() (err error) {
			row := &rows[i]
			found, known := latest[row.Subject]
			if !known {
				found, err = (&subject{row.Subject, client}).newest(ctx, row.Deleted)
			}
			if isDenied(err) || serde.HasCode(err, sr.ErrSubjectNotFound, sr.ErrVersionNotFound) {
				return nil
			}
			row.Type, row.Version, row.ID = new(found.Type), new(found.Version), new(found.ID)
			return err
		})
	}
	return group.Wait()
}

// newest returns the highest version. Registries do not resolve "latest" in a soft-deleted subject.
func (s *subject) newest(ctx context.Context, deleted bool) (sr.SubjectSchema, error) {
	if !deleted {
		return s.version(ctx, serde.Latest)
	}
	ctx = withDeleted(ctx, true)
	versions, err := s.versions(ctx)
	if err != nil {
		return sr.SubjectSchema{}, err
	}
	return s.version(ctx, slices.Max(versions))
}
