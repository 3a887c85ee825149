//test:race

package history

import (
	"encoding/gob"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/linktest"
)

func TestCallsKeepTheirBytes(t *testing.T) {
	// The bytes cannot be literals, since gob numbers the types in the order in which a process uses them.
	versionAndGob := func(value any) string {
		var body strings.Builder
		if err := gob.NewEncoder(&body).Encode(value); err != nil {
			t.Fatal(err)
		}
		return "\x01" + body.String()
	}
	wanted := selection{Scope: Group, Key: "g", Tier: 1}
	for _, answer := range []*report{{}, {Since: 3, GroupTopics: []topicLag{{"t", 2}}}} {
		linktest.Golden(t, readMethod, 8, wanted, versionAndGob(wanted), answer, versionAndGob(answer))
	}
}
