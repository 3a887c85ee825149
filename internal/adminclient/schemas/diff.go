package schemas

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/schema/formats"
	"github.com/chronik-go/chronik/internal/schema/serde"
	"github.com/chronik-go/chronik/internal/show"
)

// Diff prints the difference between two versions of a subject, or between a version and a proposal.
type Diff struct {
	Subject   string
	Old       string    // The default is the version before New, or with a Proposal the latest.
	New       string    // The default is the latest version.
	Proposal  *Proposal // It replaces New. If it names no references, it has those of Old.
	Normalize bool      // Compare the normalized texts.
}

type difference struct {
	Subject    string `json:"subject"`
	OldVersion int    `json:"old_version"`
	NewVersion int    `json:"new_version,omitempty"` // 0 for a proposal
	Equal      bool   `json:"equal"`
	Diff       string `json:"diff"`
}

// Run prints a unified diff. A difference is not an error.
func (d *Diff) Run(s *ops.Session) error {
	subject, err := openSubject(s, d.Subject)
	if err != nil {
		return err
	}
	older, newer, err := d.sides(s.Context, subject)
	if err != nil {
		return err
	}
	var labels, texts [2]string
	for i, side := range []sr.SubjectSchema{older, newer} {
		if labels[i] = fmt.Sprintf("%s version %d", d.Subject, side.Version); i == 1 && d.Proposal != nil {
			labels[i] = cmp.Or(d.Proposal.File, "the new schema")
		}
		if texts[i], err = d.text(s.Context, subject, side.Schema); err != nil {
			return fmt.Errorf("%s: %w", labels[i], err)
		}
		if labels[i] = show.Text(labels[i]); older.Type != newer.Type {
			texts[i] = "type " + side.Type.String() + "\n" + texts[i]
		}
	}
	unified := formats.Diff(labels[0], labels[1], texts[0], texts[1])
	switch equal := texts[0] == texts[1]; {
	case s.JSON:
		return s.Value(difference{d.Subject, older.Version, newer.Version, equal, unified})
	case equal:
		s.Note("%s and %s do not differ", labels[0], labels[1])
		return nil
	}
	return s.Line("%s", show.Lines(strings.TrimSuffix(unified, "\n")))
}

// sides returns the two schemas to compare.
func (d *Diff) sides(ctx context.Context, subject *subject) (older, newer sr.SubjectSchema, err error) {
	from, oldErr := ParseVersion(d.Old)
	to, newErr := ParseVersion(d.New)
	if err := cmp.Or(oldErr, newErr); err != nil {
		return older, newer, err
	}
	if d.Proposal != nil {
		newer.Schema, err = d.Proposal.resolve(ctx, subject)
	} else if newer, err = subject.version(ctx, to); err == nil && d.Old == "" {
		from, err = subject.versionBefore(ctx, newer.Version)
	}
	if err != nil {
		return older, newer, err
	}
	older, err = subject.version(ctx, from)
	if d.Proposal != nil && len(newer.References) == 0 && newer.Type == older.Type {
		newer.References = older.References
	}
	return older, newer, err
}

func (s *subject) versionBefore(ctx context.Context, version int) (int, error) {
	versions, err := s.versions(ctx)
	if err != nil {
		return 0, err
	}
	index, _ := slices.BinarySearch(versions, version)
	if index == 0 {
		return 0, fmt.Errorf("subject %q has no version before %d to compare with", s.name, version)
	}
	return versions[index-1], nil
}

// text returns the lines to compare: the references and the schema. With a proposal, both sides are brought
// into the canonical form, so that the layout of a file makes no difference.
func (d *Diff) text(ctx context.Context, subject *subject, side sr.Schema) (string, error) {
	if d.Proposal != nil || d.Normalize {
		parsed, err := serde.Parse(ctx, subject.client, subject.name, side)
		if err != nil {
			return "", err
		}
		if side.Schema = parsed.Canonical(); d.Normalize {
			side.Schema = parsed.Normalized()
		}
	}
	var lines []string
	for _, reference := range side.References {
		lines = append(lines, "reference "+FormatReference(reference))
	}
	slices.Sort(lines)
	return strings.Join(append(lines, pretty(side), ""), "\n"), nil
}
