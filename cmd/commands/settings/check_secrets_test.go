package settings

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
)

func TestTheJSONOfACheckHidesTheSecretsOfURLs(t *testing.T) {
	const text = "issuer https://hush@id.example/?token=hush: jwks"
	got := fmt.Sprint(result("a.toml", []config.Problem{{Key: text, Reason: text}}, []string{text}))
	if strings.Contains(got, "hush") || strings.Count(got, "id.example") != 3 {
		t.Errorf("got %s", got)
	}
}
