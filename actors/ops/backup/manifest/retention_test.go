package manifest

import (
	"slices"
	"testing"
	"time"
)

func TestRetentionKeepsTheNewestTheDailyAndTheLastOfATopic(t *testing.T) {
	const hours, day = 10 * 24, 24 * time.Hour
	for name, c := range map[string]struct {
		retention Retention
		change    func(all []Dated) // all[i] was written in hour 239-i
		want      []uint64          // the hours of those that stay besides the newest
	}{
		"the default": {Retention{12, 7 * day}, func([]Dated) {}, []uint64{215, 191, 167, 143, 119, 95}},
		"a backup without a time": {
			Retention{12, 3 * day}, func(all []Dated) { all[24].Time = time.Time{} }, []uint64{214, 191},
		},
		"deleted topics": {Retention{1, 7 * day}, func(all []Dated) {
			all[5].LastOfTopic, all[167].LastOfTopic, all[168].LastOfTopic = true, true, true
		}, []uint64{234, 215, 191, 167, 143, 119, 95, 72}},
		"less than a day": {
			Retention{1, 6 * time.Hour}, func(all []Dated) { all[5].LastOfTopic, all[6].LastOfTopic = true, true },
			[]uint64{234},
		},
		"a clock that is a year ahead": {Retention{1, 3 * day}, func(all []Dated) {
			all[0].Time, all[30].LastOfTopic = all[0].Time.AddDate(1, 0, 0), true
		}, []uint64{238, 215, 209}},
		"unlimited": {Retention{24, -1}, func([]Dated) {}, []uint64{215, 191, 167, 143, 119, 95, 71, 47, 23}},
	} {
		var all []Dated
		for hour := hours - 1; hour >= 0; hour-- {
			all = append(all, Dated{Name: Name{1, uint64(hour)}, Time: time.Date(2026, 3, 1, hour, 0, 0, 0, time.UTC)})
		}
		c.change(all)
		obsolete := c.retention.Obsolete(all)
		var kept []uint64
		for _, backup := range all[c.retention.KeepLast:] {
			if !slices.Contains(obsolete, backup.Name) {
				kept = append(kept, backup.Name.Sequence)
			}
		}
		if !slices.Equal(kept, c.want) || len(obsolete) != hours-c.retention.KeepLast-len(c.want) {
			t.Errorf("%s: got %v and %d obsolete ones, want %v and the newest", name, kept, len(obsolete), c.want)
		}
	}
}
