package settings

import (
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
)

func TestACheckNamesTheDefaultsThatShutOutCallers(t *testing.T) {
	const exposed = "bind.metrics = '0.0.0.0:1'\nregistry.bind = '0.0.0.0:2'\n"
	for text, want := range map[string]int{
		exposed: 0, "access.acls = true": 1, exposed + "access.acls = true": 3,
		exposed + "access.acls = true\nadmin = {require_login = true, require_tls = false}": 0,
	} {
		c, _, err := config.Load(config.Source{Path: "a.toml", Text: []byte(text)})
		if notes := closedByDefault(&c); err != nil || len(notes) != want {
			t.Errorf("%q: got %v and\n%s", text, err, strings.Join(notes, "\n"))
		}
	}
}
