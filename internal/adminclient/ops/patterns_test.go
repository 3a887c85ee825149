package ops

import (
	"slices"
	"testing"
)

// Patterns pick what they fit; a name with wildcards of its own is that name only.
func TestPick(t *testing.T) {
	names := []string{"a*", "ab", "orders/eu", "orders/us", "größe", "two\nlines"}
	for pattern, want := range map[string][]string{
		"ab": {"ab"}, "a*": {"a*"}, "a?": {"a*", "ab"}, "orders*": {"orders/eu", "orders/us"}, "gr??e": {"größe"},
		"*": names, "two*": {"two\nlines"}, "b": nil, "A*": nil, "(*": nil,
	} {
		picked, unmatched := MatchNames(names, []string{pattern})
		if !slices.Equal(picked, want) || (len(unmatched) > 0) != (want == nil) {
			t.Errorf("%q: got %q and %q left, want %q", pattern, picked, unmatched, want)
		}
	}
	if picked, unmatched := MatchNames(names, []string{"ab", "x", "a*"}); len(picked) != 2 || !slices.Equal(unmatched, []string{"x"}) {
		t.Errorf("got %q and %q left", picked, unmatched)
	}
}
