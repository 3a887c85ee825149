package chroniktest_test

import (
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/chroniktest"
)

func TestSchemaRegistryKeepsItsSchemasAndURLsAcrossARestart(t *testing.T) {
	check := func(t *testing.T, option chroniktest.Option) {
		b := chroniktest.Start(t, chroniktest.SchemaRegistry(), option)
		urls := b.RegistryURLs()
		added, err := b.RegistryClient(t).CreateSchema(t.Context(), "names-value", sr.Schema{Schema: `"string"`})
		if err != nil {
			t.Fatal(err)
		}
		b.Restart()
		for _, url := range urls {
			got, err := b.RegistryClient(t, sr.URLs(url)).SchemaByID(t.Context(), added.ID)
			if err != nil || got.Schema != `"string"` {
				t.Errorf("%s: got %v and %v", url, got, err)
			}
		}
	}
	t.Run("tcp", func(t *testing.T) { check(t, chroniktest.TCP()) })
	synctest.Test(t, func(t *testing.T) { check(t, chroniktest.Nodes(3)) })
}
