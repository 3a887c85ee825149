package schemas

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/schema/serde"
	"github.com/chronik-go/chronik/internal/show"
)

// Delete deletes a subject or one of its versions.
type Delete struct {
	Subject   string
	Version   string // If it is empty, all versions are deleted.
	Permanent bool   // Without it the deletion is soft, and the schemas can still be fetched by id.
	Yes       bool   // Skip the confirmation.
}

type deletion struct {
	Subject   string `json:"subject"`
	Versions  []int  `json:"versions"`
	Permanent bool   `json:"permanent"`
}

// Run names the versions, asks, and deletes them.
func (d *Delete) Run(s *ops.Session) error { return s.Perform(d, d.Yes) }

// Plan implements ops.Change.
func (d *Delete) Plan(s *ops.Session) (*ops.Plan, error) {
	subject, err := openSubject(s, d.Subject)
	if err != nil {
		return nil, err
	}
	if err := subject.refuseAlias(s.Context); err != nil {
		return nil, err
	}
	versions, anyActive, err := d.chosen(s.Context, subject)
	if err != nil {
		return nil, err
	}
	question := "Soft-delete %s? Records stay readable."
	if d.Permanent {
		question = "Permanently delete %s? Records may become unreadable for good."
	}
	return &ops.Plan{
		Question: fmt.Sprintf(question, d.describe(versions)), Final: true, State: show.Digest(versions, anyActive),
		Send: func() error { return d.send(s, subject, versions, anyActive) },
	}, nil
}

func (d *Delete) send(s *ops.Session, subject *subject, versions []int, anyActive bool) (err error) {
	if anyActive { // The API deletes permanently only what is soft-deleted.
		if versions, err = d.request(s.Context, subject, versions, sr.SoftDelete); err != nil {
			return err
		}
	}
	outcome := "soft-deleted"
	if d.Permanent {
		outcome = "permanently deleted"
		if versions, err = d.request(s.Context, subject, versions, sr.HardDelete); err != nil {
			return fmt.Errorf("the soft deletion is done, but the permanent one has failed: %w", err)
		}
	}
	if s.JSON {
		return s.Value(deletion{d.Subject, versions, d.Permanent})
	}
	return s.Line("%s %s", outcome, d.describe(versions))
}

// chosen returns the versions to delete, and reports whether any of them is not yet soft-deleted. It resolves
// "latest" once, since that word means another version after the soft deletion.
func (d *Delete) chosen(ctx context.Context, subject *subject) (versions []int, anyActive bool, err error) {
	version, err := ParseVersion(d.Version)
	if err != nil {
		return nil, false, err
	}
	all, err := subject.versions(withDeleted(ctx, true))
	if err != nil {
		return nil, false, err
	}
	active, err := subject.versions(ctx)
	if err != nil && !serde.HasCode(err, sr.ErrSubjectNotFound) {
		return nil, false, err
	}
	if version == serde.Latest && len(active) > 0 {
		version = slices.Max(active)
	} else if version == serde.Latest {
		version = slices.Max(all)
	}
	switch anyActive = len(active) > 0; {
	case d.Version == "" && anyActive && !d.Permanent:
		versions = active
	case d.Version == "":
		versions = all
	case !slices.Contains(all, version):
		return nil, false, fmt.Errorf("subject %q has no version %d, only %s",
			d.Subject, version, formatVersions(all))
	default:
		versions, anyActive = []int{version}, slices.Contains(active, version)
	}
	if !anyActive && !d.Permanent {
		return nil, false, fmt.Errorf("already soft-deleted: %s; --permanent deletes for good",
			d.describe(versions))
	}
	return versions, anyActive, nil
}

// request deletes the subject or its one planned version, and returns the deleted versions.
func (d *Delete) request(ctx context.Context, from *subject, planned []int, how sr.DeleteHow) ([]int, error) {
	if d.Version != "" {
		return planned, from.explain(from.client.DeleteSchema(ctx, from.name, planned[0], how))
	}
	deleted, err := from.client.DeleteSubject(ctx, from.name, how)
	return deleted, from.explain(err)
}

func (d *Delete) describe(versions []int) string {
	noun := "versions"
	if len(versions) == 1 {
		noun = "version"
	}
	return fmt.Sprintf("%s %s of %s", noun, formatVersions(versions), show.Text(d.Subject))
}
