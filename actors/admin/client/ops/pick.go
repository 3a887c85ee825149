package ops

import (
	"regexp"
	"slices"
	"strings"
)

// Pick returns the names that people mean by some patterns, in the order of the names, and the patterns that
// fit none. In a pattern * stands for any text and ? for one character; a name that has such characters
// itself can be given as it is.
func Pick(names, patterns []string) (picked, strange []string) {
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
			strange = append(strange, pattern)
		}
	}
	for _, name := range names {
		if chosen[name] {
			picked = append(picked, name)
		}
	}
	return picked, strange
}

func wildcards(pattern string) *regexp.Regexp {
	text := strings.NewReplacer(`\*`, `.*`, `\?`, `.`).Replace(regexp.QuoteMeta(pattern))
	return regexp.MustCompile(`(?s)^` + text + `$`)
}
