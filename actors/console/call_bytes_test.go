//test:race

package console

import (
	"testing"

	"github.com/chronik-go/chronik/actors/console/search"
	"github.com/chronik-go/chronik/tests/harness/linktest"
)

func TestCallsKeepTheirBytes(t *testing.T) {
	linktest.Golden(t, searchMethod, 8, search.Query{Topic: "t", Most: 5},
		`{"topic":"t","parts":null,"newest":false,"filter":{},"most":5,"cut":0}`,
		search.Found{Bytes: 7}, `{"parts":null,"bytes":7}`)
}
