package pages

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/internal/schema/formats"
	"github.com/chronik-go/chronik/internal/schema/serde"
)

// diffShown is the difference between two versions of a subject.
type diffShown struct {
	From, To string
	Lines    []diffLine
	Cut      bool
	Equal    bool
	Single   bool // The subject has only one version.
}

// diffLine is a line of a unified diff. Marker is its first character.
type diffLine struct{ Marker, Text string }

func showSchemaDiff(v *pageRequest) (any, error) {
	client, versions, err := v.subjectVersions(true)
	if err != nil {
		return nil, err
	}
	shown := &diffShown{From: v.query.Get("from"), To: v.query.Get("to"), Single: len(versions) == 1}
	err = shown.compare(v, client, versions)
	if err != nil && (statusOf(err) == http.StatusBadRequest || statusOf(err) == http.StatusNotFound) {
		v.note(sentence(err)) // The form stays, so that the user can correct the version.
		return shown, nil
	}
	return shown, err
}

// compare fills in the difference. By default it compares the latest version with the one before.
func (d *diffShown) compare(v *pageRequest, client *sr.Client, versions []int) error {
	to, err := v.requestedVersion(client, "to", serde.Latest)
	if err != nil {
		return err
	}
	position, _ := slices.BinarySearch(versions, to.Version)
	from, err := v.requestedVersion(client, "from", versions[max(position-1, 0)])
	if err != nil {
		return err
	}
	d.From, d.To = strconv.Itoa(from.Version), strconv.Itoa(to.Version)
	diff := formats.Diff("version "+d.From, "version "+d.To, comparedText(from.Schema), comparedText(to.Schema))
	diff, d.Cut = truncateSchema(diff)
	for line := range strings.Lines(diff) {
		if len(d.Lines) > 0 || line[0] == '@' { // The form replaces the two lines with the labels.
			d.Lines = append(d.Lines, diffLine{line[:1], line})
		}
	}
	d.Equal = len(d.Lines) == 0
	return nil
}

// comparedText includes the format and the references, because two versions may differ in nothing else.
func comparedText(s sr.Schema) string {
	var text strings.Builder
	fmt.Fprintf(&text, "Format: %s\n", typeName(s.Type))
	for _, one := range s.References {
		fmt.Fprintf(&text, "Reference %s: %s, version %d\n", one.Name, one.Subject, one.Version)
	}
	return text.String() + strings.TrimRight(prettySchema(s), "\n") + "\n"
}
