package answers

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// difference is a field that is not as Kafka has it. A structure that only one has is the field "" of its path.
type difference struct{ path, field, kafka, here string }

func (d difference) String() string {
	return fmt.Sprintf("%s: Kafka %s, here %s", strings.Trim(d.path+"."+d.field, "."), d.kafka, d.here)
}

// absent stands for a field that is as kmsg has it by default, and for a structure that is not there.
const absent = "nothing"

// compare returns the differences of two answers. An error code that differs stands for all that depends on it.
func compare(kafka, here []string) []difference {
	if slices.Equal(kafka, here) {
		return nil
	}
	if isWord(kafka) || isWord(here) {
		return []difference{{"", "answer", strings.Join(kafka, ", "), strings.Join(here, ", ")}}
	}
	want, got := parseAnswer(kafka), parseAnswer(here)
	var all []difference
	failed := []string{}
	for _, path := range want.paths(got) {
		if slices.ContainsFunc(failed, func(above string) bool { return strings.HasPrefix(path, above) }) {
			continue
		}
		theirs, ours := want[path], got[path]
		there, isHere := want.has(path), got.has(path)
		if there != isHere {
			all, failed = append(all, difference{path, "", present(there), present(isHere)}), append(failed, path)
			continue
		}
		if a, b := theirs["ErrorCode"], ours["ErrorCode"]; a != b {
			all = append(all, difference{path, "ErrorCode", orNone(a), orNone(b)})
			failed = append(failed, path)
			continue
		} else if a != "" && path == "" { // the request has failed as a whole, and may name what it was about or not
			return nil
		}
		for _, name := range theirs.names(ours) {
			if a, b := theirs[name], ours[name]; a != b {
				all = append(all, difference{path, name, or(a, absent), or(b, absent)})
			}
		}
	}
	return all
}

// isWord reports whether there was no answer.
func isWord(answer []string) bool {
	return len(answer) == 1 && (answer[0] == closed || answer[0] == silent)
}

func present(is bool) string {
	if is {
		return "an element"
	}
	return absent
}

func or(text, otherwise string) string {
	if text == "" {
		return otherwise
	}
	return text
}

func orNone(code string) string { return or(code, "NONE") }

// fields are those of one structure. An answer has them by path.
type fields map[string]string
type parsed map[string]fields

// beginning finds where the fields of a line begin; values may hold blanks.
var beginning = regexp.MustCompile(`(?:^| )[A-Z][A-Za-z0-9]*=`)

func parseAnswer(lines []string) parsed {
	all := parsed{"": {}}
	for _, line := range lines {
		starts := beginning.FindAllStringIndex(line, -1)
		end := len(line)
		found := fields{}
		for _, start := range slices.Backward(starts) {
			name, value, _ := strings.Cut(strings.TrimSpace(line[start[0]:end]), "=")
			found[name], end = value, start[0]
		}
		path := line[:end]
		for n := 2; path != "" && all[path] != nil; n++ { // elements that have the same key
			path = fmt.Sprintf("%s#%d", line[:end], n)
		}
		all[path] = found
	}
	return all
}

// has reports whether there is a structure, which has no line if all that it has is other structures.
func (p parsed) has(path string) bool {
	for other := range p {
		if path == "" || other == path || strings.HasPrefix(other, path+".") {
			return true
		}
	}
	return false
}

// paths returns those of both, the outer before the inner.
func (p parsed) paths(other parsed) []string { return union(p, other) }
func (f fields) names(other fields) []string { return union(f, other) }

func union[V any](one, other map[string]V) []string {
	var all []string
	for _, m := range []map[string]V{one, other} {
		for name := range m {
			all = append(all, name)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// mark is a difference on purpose, as it stands behind a request:
//
//	// ErrorCode=INVALID_RECORD here: the code names the cause
//
// It names the end of a path, and what this broker has there. Several stand behind each other, with commas.
type mark struct {
	field, here, reason string
	met                 bool
}

func parseMarks(comment string) ([]*mark, error) {
	fields, reason, ok := strings.Cut(comment, " here: ")
	if !ok {
		return nil, fmt.Errorf("a comment behind a request is of the form FIELD=VALUE here: REASON")
	}
	var all []*mark
	for field := range strings.SplitSeq(fields, ", ") {
		name, value, _ := strings.Cut(field, "=")
		all = append(all, &mark{field: name, here: value, reason: reason})
	}
	return all, nil
}

// onPurpose reports whether a mark is about the difference.
func (d difference) onPurpose(marks []*mark) bool {
	for _, m := range marks {
		if strings.HasSuffix("."+strings.Trim(d.path+"."+d.field, "."), "."+m.field) && d.here == m.here {
			m.met = true
			return true
		}
	}
	return false
}
