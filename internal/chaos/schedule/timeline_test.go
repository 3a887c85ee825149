package schedule

import (
	"fmt"
	"strings"
	"testing"
)

func TestATimelineKeepsBothEndsOfLongOutput(t *testing.T) {
	var timeline Timeline
	for line := range 1000 {
		timeline.Output("shop", fmt.Sprint("line ", line))
	}
	timeline.Add("kill shop")
	text := timeline.String()
	for _, want := range []string{"shop | line 0\n", "... 985 more lines", "shop | line 999\n", "kill shop"} {
		if !strings.Contains(text, want) || len(timeline.Lines()) != firstLines+lastLines+1 {
			t.Fatalf("got\n%swant %q", text, want)
		}
	}
}
