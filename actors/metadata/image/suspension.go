package image

import (
	"slices"
	"strings"
)

// A report of loss suspends deletions for as long as it is stored, by a clause of its text. So a loss and its
// suspension are one command, an acknowledgement ends both, and older releases store the same. Clauses are
// separated by "; ", and their wording is a stored format.
const (
	RetentionClause = "retention is suspended"             // in all topics
	BucketClause    = "nothing is removed from the bucket" // by any node

	topicsClause    = RetentionClause + " in " // the names follow, separated by ", "
	topicsPerReport = 200
)

// Suspension says which deletions wait for an acknowledgement. The zero value suspends nothing.
type Suspension struct {
	Retention bool // of all topics
	Bucket    bool // all removals of segments, chunks and backups
	topics    map[string]bool
}

// Keeps reports whether the retention and the compaction of a topic are suspended.
func (s Suspension) Keeps(topic string) bool { return s.Retention || s.topics[topic] }

// SuspensionOf returns what the stored reports suspend, together with some that are yet to be stored. A
// report that has made room for newer ones may have suspended anything.
func SuspensionOf(i *Image, unstored ...string) Suspension {
	losses, omitted := Losses(i)
	s := Suspension{Retention: omitted > 0, Bucket: omitted > 0, topics: map[string]bool{}}
	for _, text := range unstored {
		losses = append(losses, Loss{Text: text})
	}
	for _, loss := range losses {
		for clause := range strings.SplitSeq(loss.Text, "; ") {
			s.Retention, s.Bucket = s.Retention || clause == RetentionClause, s.Bucket || clause == BucketClause
			if names, found := strings.CutPrefix(clause, topicsClause); found {
				for name := range strings.SplitSeq(names, ", ") {
					s.topics[name] = true
				}
			}
		}
	}
	return s
}

// Report returns the text of a report with these clauses. One that begins with what it suspends reports no
// loss.
func Report(clauses ...string) string { return strings.Join(clauses, "; ") }

// RetentionReports returns the reports that suspend the retention of some topics for a reason.
func RetentionReports(topics []string, reason string) (texts []string) {
	for some := range slices.Chunk(topics, topicsPerReport) {
		texts = append(texts, Report(topicsClause+strings.Join(some, ", "), reason))
	}
	return texts
}

// OnlySuspends reports whether nothing has been lost yet.
func (l Loss) OnlySuspends() bool {
	return strings.HasPrefix(l.Text, RetentionClause) || strings.HasPrefix(l.Text, BucketClause)
}
