package show

import (
	"fmt"
	"strings"
	"time"
)

// maxUncovered bounds the names in a sentence of Coverage.
const maxUncovered = 20

// Topics has the names of Count topics, or of the first of them.
type Topics struct {
	Names []string
	Count int
}

func (t Topics) String() string {
	names := t.Names[:min(len(t.Names), maxUncovered)]
	text := Text(strings.Join(names, ", "))
	if t.Count > len(names) {
		text += fmt.Sprintf(" and %d more", t.Count-len(names))
	}
	return text
}

// Coverage returns the lines that say how old the newest record in a backup is, which is the zero time if it
// has none, and which topics it does not cover.
func Coverage(newest time.Time, uncovered, tieredOnly Topics) (lines []string) {
	if !newest.IsZero() {
		lines = append(lines, "the newest covered record is of "+Ago(newest))
	}
	if uncovered.Count+tieredOnly.Count == 0 {
		lines = append(lines, "all topics are covered")
	}
	if tieredOnly.Count > 0 {
		lines = append(lines, "tiered, but not covered, so a deletion would lose them: "+tieredOnly.String())
	}
	if uncovered.Count > 0 {
		lines = append(lines, "not covered, so a restore would bring them back empty: "+uncovered.String())
	}
	return lines
}

// Ago writes a point in time with its age.
func Ago(at time.Time) string {
	age := max(0, time.Since(at)).Round(time.Second)
	return fmt.Sprintf("%s UTC (%s ago)", at.UTC().Format(time.DateTime+".999"), Time(age))
}
