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
		"the default": {Retention{KeepLast: 12, Age: 7 * day}, func([]Dated) {}, []uint64{215, 191, 167, 143, 119, 95}},
		"a backup without a time": {
			Retention{KeepLast: 12, Age: 3 * day}, func(all []Dated) { all[24].Time = time.Time{} }, []uint64{214, 191},
		},
		"deleted topics": {Retention{KeepLast: 1, Age: 7 * day}, func(all []Dated) {
			all[5].LastOfTopic, all[167].LastOfTopic, all[168].LastOfTopic = true, true, true
		}, []uint64{234, 215, 191, 167, 143, 119, 95, 72}},
		"less than a day": {
			Retention{KeepLast: 1, Age: 6 * time.Hour}, func(all []Dated) { all[5].LastOfTopic, all[6].LastOfTopic = true, true },
			[]uint64{234},
		},
		"a clock that is a year ahead": {Retention{KeepLast: 1, Age: 3 * day}, func(all []Dated) {
			all[0].Time, all[30].LastOfTopic = all[0].Time.AddDate(1, 0, 0), true
		}, []uint64{238, 215, 209}},
		"unlimited": {Retention{KeepLast: 24, Age: -1}, func([]Dated) {}, []uint64{215, 191, 167, 143, 119, 95, 71, 47, 23}},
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

func TestWeeklyAndMonthlyBackupsOutlastDailyPruning(t *testing.T) {
	retention := Retention{KeepLast: 1, Age: 48 * time.Hour, Weeks: 4, Months: 3}
	var all []Dated
	for i := range 2 * 100 {
		written := time.Date(2026, 10, 1, 12*i, 0, 0, 0, time.UTC)
		all = slices.Insert(all, 0, Dated{Name: Name{1, uint64(i)}, Time: written})
		obsolete := retention.Obsolete(all)
		all = slices.DeleteFunc(all, func(d Dated) bool { return slices.Contains(obsolete, d.Name) })
	}
	var got []string
	for _, backup := range all {
		got = append(got, backup.Time.Format("Jan 2 15h"))
		if age := all[0].Time.Sub(backup.Time); !retention.MayKeep(age) {
			t.Errorf("MayKeep denies the age %s", age)
		}
	}
	want := []string{"Jan 8 12h", "Jan 7 12h", "Jan 3 12h", "Dec 31 12h", "Dec 27 12h", "Dec 20 12h", "Nov 30 12h"}
	if !slices.Equal(got, want) || retention.MayKeep(93*24*time.Hour) {
		t.Errorf("got %v, want %v and nothing beyond three months", got, want)
	}
}
