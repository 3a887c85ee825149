package ops

import (
	"regexp"
	"slices"
	"strings"
)

// MatchNames returns the names that match any pattern, in the order of names, and the patterns that match no
// name. In a pattern, * matches any text and ? one character. A pattern that equals a name matches only that
// name.
func MatchNames(names, patterns []string) (picked, unmatched []string) {
	chosen := make(map[string]bool)
	for _, pattern := range patterns {
		fits := func(name string) bool { return name == pattern }
		if !slices.Contains(names, pattern) && strings.ContainsAny(pattern, "*?") {
			fits = wildcards(pattern).MatchString
		}
		found := false
		for _, name := range names {
			if fits(name) {
				chosen[name], found = true, true
			}
		}
		if !found {
			unmatched = append(unmatched, pattern)
		}
	}
	for _, name := range names {
		if chosen[name] {
			picked = append(picked, name)
		}
	}
	return picked, unmatched
}

func wildcards(pattern string) *regexp.Regexp {
	text := strings.NewReplacer(`\*`, `.*`, `\?`, `.`).Replace(regexp.QuoteMeta(pattern))
	return regexp.MustCompile(`(?s)^` + text + `$`)
}
