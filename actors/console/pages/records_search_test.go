package pages_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// TestASearchGoesOnWhereTheLeaderIs: a node that leads some partitions dies between two steps. The search
// waits for other leaders and finds the rest, nothing twice.
func TestASearchGoesOnWhereTheLeaderIs(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.create("moving", 6)
		const lamps = 120
		var records []*kgo.Record
		for i := range 20 * lamps {
			value := "chair"
			if i%20 == 0 {
				value = "lamp"
			}
			records = append(records, &kgo.Record{Topic: "moving", Key: fmt.Append(nil, i), Value: []byte(value)})
		}
		c.produce(records...)
		b := c.browse(1)
		status, text := b.get("/records?topic=moving&from=oldest&value=lamp")
		if !regexp.MustCompile(`>[1-9][0-9]?\.\d % searched<`).MatchString(text) {
			t.Errorf("got %s, want how much was searched", text)
		}
		c.kill(3)
		seen := map[string]bool{}
		for c.ctx.Err() == nil {
			for _, fragment := range strings.Split(text, `<tr data-at="`)[1:] {
				at, _, _ := strings.Cut(fragment, `"`)
				if seen[at] {
					t.Errorf("record %s comes twice", at)
				}
				seen[at] = true
			}
			if status == http.StatusOK && moreOf(text) == "" {
				break
			}
			next := moreOf(text)
			c.eventually("the next part", func() bool { // the script tries again too
				status, text = b.get(next)
				return status == http.StatusOK
			})
		}
		if len(seen) != lamps {
			t.Errorf("got %d records, want %d", len(seen), lamps)
		}
	})
}
