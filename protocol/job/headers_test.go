package job

import (
	"testing"

	"github.com/chronik-go/chronik/protocol/batch"
)

func TestEachSpellingOfADueTimeIsNeverEarlierThanItSays(t *testing.T) {
	const at = 1896080400000
	for value, want := range map[string]int64{
		"2030-01-31T09:00:00Z": at, "2030-01-31t09:00:00z": at, "2030-01-31 10:00:00+01:00": at,
		"1896080400000": at, " 1896080400000\n": at, "2030-01-31T09:00:00.000001Z": at + 1,
	} {
		headers := []batch.RecordHeader{{Key: DeliverAt, Value: []byte("replaced")}, {Key: DeliverAt, Value: []byte(value)}}
		if got, err := Due(headers); got != want || err != nil {
			t.Errorf("%q: got %d and %v, want %d", value, got, err, want)
		}
	}
}
