package imports

import (
	"errors"
	"testing"
)

// A topic of the new cluster is only continued if it can be a copy.
func TestWorkOnTopics(t *testing.T) {
	source := &log{name: "a", copies: 3, spans: []span{{0, 8, 10}, {5, 9, 9}}}
	for name, test := range map[string]struct {
		copy    *log
		state   string
		records int64
	}{
		"none":            {nil, isNew, 12},
		"a part":          {&log{spans: []span{{0, 4, 4}, {0, 0, 0}}}, isPartial, 8},
		"fewer":           {&log{spans: []span{{0, 8, 8}}}, isPartial, 4},
		"all":             {&log{spans: []span{{0, 8, 8}, {5, 9, 9}}}, isWhole, 0},
		"longer":          {&log{spans: []span{{0, 11, 11}, {5, 9, 9}}}, "", 0},
		"more partitions": {&log{spans: make([]span, 3)}, "", 0},
	} {
		got, err := workOn(source, test.copy)
		if different := new(differentError); test.state == "" {
			if !errors.As(err, &different) {
				t.Errorf("%s: got %v, want a refusal", name, err)
			}
			continue
		}
		if err != nil || got.State != test.state || got.Records != test.records || got.Partitions != 2 {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}
