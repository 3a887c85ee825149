package search

import (
	"bytes"
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/schema/serde"
)

func TestOnlyARecordThatMightMatchIsReportedAsUndecoded(t *testing.T) {
	decoder := func(field serde.Field) (none serde.Decoded, err error) {
		switch data := field.Data; {
		case string(data) == "encoded":
			return serde.Decoded{JSON: []byte(`"lamp"`)}, nil
		case bytes.HasPrefix(data, []byte("broken")):
			return none, errors.New("truncated")
		}
		return none, nil
	}
	filter, err := Filter{Key: new("lamp"), Value: new("lamp")}.compile()
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		key, value         string
		matches, undecoded bool
	}{
		{"encoded", "encoded", true, false},
		{"lamp", "broken lamp", true, false},
		{"lamp", "broken", false, true},
		{"broken", "encoded", false, true},
		{"broken", "broken", false, true},
		{"broken", "chair", false, false},
		{"chair", "broken", false, false},
	} {
		s := &step{filter: filter, decoder: decoder, cpuThrottle: newCPUThrottle(noRequests)}
		matches := s.matches(&kgo.Record{Key: []byte(test.key), Value: []byte(test.value)})
		if matches != test.matches || (s.undecoded != nil) != test.undecoded {
			t.Errorf("%+v: got %t, %+v", test, matches, s.undecoded)
		}
	}
}
