package show

import (
	"fmt"
	"strings"
	"time"
)

// maxUncovered bounds the names in the sentence of Coverage.
const maxUncovered = 20

// Coverage returns the lines that say how old the newest record in a backup is, which is the zero time if it
// has none, and which topics it does not cover. names may be only the first of count topics.
func Coverage(newest time.Time, names []string, count int) (lines []string) {
	if !newest.IsZero() {
		lines = append(lines, "the newest covered record is of "+Ago(newest))
	}
	if count == 0 {
		return append(lines, "all topics are covered")
	}
	names = names[:min(len(names), maxUncovered)]
	text := Text(strings.Join(names, ", "))
	if count > len(names) {
		text += fmt.Sprintf(" and %d more", count-len(names))
	}
	return append(lines, "not covered, so a restore would bring them back empty: "+text)
}

// Ago writes a point in time with its age.
func Ago(at time.Time) string {
	age := max(0, time.Since(at)).Round(time.Second)
	return fmt.Sprintf("%s UTC (%s ago)", at.UTC().Format(time.DateTime+".999"), Time(age))
}
