package config

import (
	"strings"
	"testing"
)

func TestSuperUsersThatMatchNobodyAreNoted(t *testing.T) {
	for list, want := range map[string]int{
		"User:admin; Group:ops;User:CN=a, O=b": 0, "user:admin": 1, "Group:*;User:*": 2, "User: a": 1, "User:a, User:b": 1,
	} {
		c := Default()
		c.Access.SuperUsers = list
		notes, err := c.Complete()
		if list == "user:admin" && !strings.Contains(strings.Join(notes, "\n"), list) {
			t.Errorf("got %q, want the entry named", notes)
		}
		if got := strings.Count(strings.Join(notes, "\n"), "matches no client"); got != want || err != nil {
			t.Errorf("%s: got %q and %v, want %d notes", list, notes, err, want)
		}
	}
}
