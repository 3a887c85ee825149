package load

import (
	"testing"
	"time"
)

func TestGapIsTheLongestTimeWithoutAnAcknowledgement(t *testing.T) {
	l := &Load{ledger: newLedger(3)}
	for offset, a := range []ack{{partition: 0, at: 1}, {partition: 1, at: 3}, {partition: 0, at: 6}, {partition: 1, at: 7}} {
		l.ledger.ack(int64(offset), identity{}, a)
	}
	for _, test := range []struct {
		name       string
		partitions []int32
		window     Window
		want       time.Duration
	}{
		{"between two acknowledgements", []int32{0, 1}, Window{0, 8}, 5},
		{"other partitions do not count", []int32{1}, Window{0, 8}, 4},
		{"from the start of the window", []int32{0}, Window{2, 8}, 4},
		{"up to the end of the window", []int32{0}, Window{0, 20}, 14},
		{"no acknowledgement at all", []int32{2}, Window{0, 8}, 8},
	} {
		if got := l.Gap(test.partitions, test.window); got != test.want {
			t.Errorf("%s: got %d, want %d", test.name, got, test.want)
		}
	}
}
