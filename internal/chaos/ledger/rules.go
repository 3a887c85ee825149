package ledger

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Entry is a record. It is identified by its key and its value together.
type Entry struct{ Key, Value string }

// String formats the record for a message.
func (e Entry) String() string { return fmt.Sprintf("%.60q=%.60q", e.Key, e.Value) }

// Rule returns an error if got breaks a promise about sent.
type Rule func(sent, got []Entry) error

// Errors of Check for ledgers about which the rules would prove nothing.
var (
	ErrNothingSent    = errors.New("no record was sent, so the assertion would prove nothing")
	ErrNothingArrived = errors.New("has arrived")
)

// Check returns the errors of all rules. It fails if got has no record of sent.
func Check(sent, got []Entry, rules ...Rule) error {
	switch {
	case len(sent) == 0:
		return ErrNothingSent
	case !Overlap(sent, got):
		return fmt.Errorf("none of the %d records that were sent %w", len(sent), ErrNothingArrived)
	}
	var problems []error
	for _, rule := range rules {
		problems = append(problems, rule(sent, got))
	}
	return errors.Join(problems...)
}

// Overlap reports whether got has a record of sent.
func Overlap(sent, got []Entry) bool {
	arrived := count(got)
	return slices.ContainsFunc(sent, func(entry Entry) bool { return arrived[entry] > 0 })
}

func count(entries []Entry) map[Entry]int {
	counts := make(map[Entry]int, len(entries))
	for _, entry := range entries {
		counts[entry]++
	}
	return counts
}

// NoneLost requires each record of sent in got.
func NoneLost(sent, got []Entry) error {
	var lost Violation
	left := count(got)
	for _, entry := range sent {
		if left[entry]--; left[entry] < 0 {
			lost.add(entry, "")
		}
	}
	return lost.of(len(sent), "are lost")
}

// NoneDoubled refuses a record that got has more often than sent has, or twice if sent lacks it.
func NoneDoubled(sent, got []Entry) error {
	var doubled Violation
	allowed, seen := count(sent), map[Entry]int{}
	for _, entry := range got {
		if seen[entry]++; seen[entry] > max(allowed[entry], 1) {
			doubled.add(entry, "")
		}
	}
	return doubled.of(len(got), "are duplicates")
}

// HasKeys refuses a ledger about which OrderByKey would prove nothing.
func HasKeys(sent, _ []Entry) error {
	if slices.ContainsFunc(sent, func(entry Entry) bool { return entry.Key != "" }) {
		return nil
	}
	return errors.New("no record has a key, so the assertion would prove nothing")
}

// OrderByKey requires that the records of each key first appear in got in the order of sent. It leaves out
// equal records of which one was lost or repeated, since nothing tells which one.
func OrderByKey(sent, got []Entry) error {
	positions := map[Entry][]int{} // are those in sent that have not appeared in got
	written, arrived := count(sent), count(got)
	for position, entry := range sent {
		if entry.Key != "" && (written[entry] == 1 || written[entry] == arrived[entry]) {
			positions[entry] = append(positions[entry], position)
		}
	}
	var late Violation
	newest := map[string]int{}
	for _, entry := range got {
		if len(positions[entry]) == 0 {
			continue
		}
		position := positions[entry][0]
		if before := newest[entry.Key]; position < before {
			late.add(entry, " after "+sent[before].String())
		}
		positions[entry], newest[entry.Key] = positions[entry][1:], max(position, newest[entry.Key])
	}
	return late.of(len(sent), "are out of order")
}

// Violation is the error of a rule that some records break.
type Violation struct {
	First Entry

	count    int
	examples []string
	summary  string
}

// maxExamples bounds the records that a Violation names.
const maxExamples = 5

func (v *Violation) add(entry Entry, detail string) {
	if v.count++; v.count == 1 {
		v.First = entry
	}
	if v.count <= maxExamples {
		v.examples = append(v.examples, entry.String()+detail)
	} else if v.count == maxExamples+1 {
		v.examples = append(v.examples, "...")
	}
}

// of returns nil if no record was added.
func (v *Violation) of(total int, state string) error {
	if v.count == 0 {
		return nil
	}
	v.summary = fmt.Sprintf("%d of %d records %s", v.count, total, state)
	return v
}

func (v *Violation) Error() string { return v.summary + ": " + strings.Join(v.examples, ", ") }
