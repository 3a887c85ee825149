package ledger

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
		err := errors.Join(NoneLost(sent, got), NoneDoubled(sent, got), OrderByKey(sent, got))
		if fmt.Sprint(err) != test.want {
			t.Errorf("sent %s, got %s: %v, want %s", test.sent, test.got, err, test.want)
		}
	}
}
