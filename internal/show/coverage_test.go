package show

import (
	"slices"
	"testing"
	"time"
)

func TestAllTopicsAreCoveredOnlyIfEachOutlivesItsDeletion(t *testing.T) {
	some := Topics{Names: []string{"orders"}, Count: 3}
	for _, test := range []struct {
		uncovered, tieredOnly Topics
		want                  string
	}{
		{want: "all topics are covered"},
		{uncovered: some, want: "not covered, so a restore would bring them back empty: orders and 2 more"},
		{tieredOnly: some, want: "tiered, but not covered, so a deletion would lose them: orders and 2 more"},
	} {
		if got := Coverage(time.Time{}, test.uncovered, test.tieredOnly); !slices.Equal(got, []string{test.want}) {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
}
