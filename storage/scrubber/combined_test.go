package scrubber

import "testing"

func TestACombinedPassEndsWithItsLastShard(t *testing.T) {
	for name, test := range map[string]struct {
		shards      []Status
		pass, ended uint64
		percent     int
	}{
		"one shard":                {[]Status{{Pass: 5, Ended: 3, Percent: 40}}, 5, 3, 40},
		"one of two has ended":     {[]Status{{Pass: 5, Ended: 5}, {Pass: 5, Percent: 50}}, 5, 0, 75},
		"one is passes ahead":      {[]Status{{Pass: 9, Ended: 9}, {Pass: 5, Ended: 4}}, 5, 4, 50},
		"both have ended":          {[]Status{{Pass: 6, Ended: 6}, {Pass: 5, Ended: 5}}, 5, 5, 0},
		"only the older disk runs": {[]Status{{Pass: 9, Ended: 8, Percent: 20}, {}}, 1, 0, 60},
		"one has lost the request": {[]Status{{Pass: 5, Ended: 5}, {Pass: 4, Ended: 4}}, 4, 4, 0},
	} {
		if got := Combine(test.shards); got.Pass != test.pass || got.Ended != test.ended ||
			got.Percent != test.percent {
			t.Errorf("%s: got %+v, want pass %d, ended %d, %d%%", name, got, test.pass, test.ended, test.percent)
		}
	}
}
