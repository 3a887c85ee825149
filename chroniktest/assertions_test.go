package chroniktest

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

// entries takes records such as "a1", whose key is a, and "-1", which has no key.
func entries(text string) (all []Entry) {
	for record := range strings.FieldsSeq(text) {
		all = append(all, Entry{strings.Trim(record[:1], "-"), record[1:]})
	}
	return all
}

func TestRules(t *testing.T) {
	for _, test := range []struct{ sent, got, want string }{
		{"a1 a2 b1", "b1 a1 a2", "<nil>"},
		{"a1 a1", "a1 x9 a1", "<nil>"},
		{"-1 -2 -3", "-1 -3 -2", "<nil>"},
		{"a1 a2 a1", "a1 a1 a2 a1", `1 of 4 records are duplicates: "a"="1"`},
		{"a1 a2 a1", "a2 a1", `1 of 3 records are lost: "a"="1"`},
		{"a1 a2 a1", "a1 a1 a2", `1 of 3 records are out of order: "a"="2" after "a"="1"`},
		{"a1 a2 a3", "a1 a3", `1 of 3 records are lost: "a"="2"`},
		{"a1 a1", "a1", `1 of 2 records are lost: "a"="1"`},
		{"a1 a2", "a1 a2 a1 a2", `2 of 4 records are duplicates: "a"="1", "a"="2"`},
		{"a1", "a1 x9 x9", `1 of 3 records are duplicates: "x"="9"`},
		{"a1 a2 a3", "a3 a1 a2", `2 of 3 records are out of order: "a"="1" after "a"="3", "a"="2" after "a"="3"`},
	} {
		sent, got := entries(test.sent), entries(test.got)
		err := errors.Join(findLost(sent, got), findDoubled(sent, got), findReordered(sent, got))
		if fmt.Sprint(err) != test.want {
			t.Errorf("sent %s, got %s: %v, want %s", test.sent, test.got, err, test.want)
		}
	}
}

func TestChoicesOfASeedDoNotDependOnTheOtherCandidates(t *testing.T) {
	wins := map[string]int{}
	weigh := func(name string) (string, int) { return name, len(name) }
	for seed := range 3000 {
		c := chooser{seed, 1}
		all, some := rank(c, []string{"a", "bb", "ccc"}, weigh), rank(c, []string{"bb", "a"}, weigh)
		if wins[all[0]]++; all[0] != "ccc" && all[0] != some[0] {
			t.Fatalf("seed %d: got %v and %v", seed, all, some)
		}
	}
	for name, got := range wins {
		if want := 500 * len(name); got < want*9/10 || got > want*11/10 {
			t.Errorf("%s came first %d times, want about %d", name, got, want)
		}
	}
}
