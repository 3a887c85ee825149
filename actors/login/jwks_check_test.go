package login

import (
	"strings"
	"testing"
)

// A URL that is broken by a character of its password is refused without showing it.
func TestABrokenURLKeepsItsPassword(t *testing.T) {
	for _, place := range []string{"https://me:100%hush@keys.example/", "HTTP://me:hu sh%@keys.example"} {
		err := CheckKeys(place, "")
		if err == nil || strings.Contains(err.Error(), "me:") || !strings.Contains(err.Error(), "%25") {
			t.Errorf("%s: got %v", place, err)
		}
	}
}
