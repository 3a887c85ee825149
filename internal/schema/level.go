package schema

import (
	"fmt"
	"slices"
	"strings"
)

// Level is a compatibility level: the rule that a new version of a subject has to satisfy.
type Level string

// The compatibility levels.
const (
	None               Level = "NONE"
	Backward           Level = "BACKWARD"
	BackwardTransitive Level = "BACKWARD_TRANSITIVE"
	Forward            Level = "FORWARD"
	ForwardTransitive  Level = "FORWARD_TRANSITIVE"
	Full               Level = "FULL"
	FullTransitive     Level = "FULL_TRANSITIVE"
)

// Levels lists all compatibility levels.
var Levels = []Level{None, Backward, BackwardTransitive, Forward, ForwardTransitive, Full, FullTransitive}

// ParseLevel returns the level that text names, ignoring letter case and surrounding spaces.
func ParseLevel(text string) (Level, error) {
	level := Level(strings.ToUpper(strings.TrimSpace(text)))
	if !slices.Contains(Levels, level) {
		return "", fmt.Errorf("%q is not one of the compatibility levels %v", text, Levels)
	}
	return level, nil
}

// IsTransitive reports whether a new version is compared with all earlier versions, not only the latest.
func (l Level) IsTransitive() bool { return strings.HasSuffix(string(l), "_TRANSITIVE") }

// Check compares a proposed schema with one earlier version, and returns the reasons to refuse it.
func (l Level) Check(proposed, earlier Schema) []string {
	if l == None {
		return nil
	}
	if proposed.Type() != earlier.Type() {
		return []string{fmt.Sprintf("the schema type changes from %s to %s", earlier.Type(), proposed.Type())}
	}
	var reasons []string
	if l != Forward && l != ForwardTransitive {
		for _, found := range proposed.CheckReads(earlier) {
			reasons = append(reasons, "the new schema cannot read data of the old one: "+found.String())
		}
	}
	if l != Backward && l != BackwardTransitive {
		for _, found := range earlier.CheckReads(proposed) {
			reasons = append(reasons, "the old schema cannot read data of the new one: "+found.String())
		}
	}
	return reasons
}
