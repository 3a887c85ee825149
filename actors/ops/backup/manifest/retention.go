package manifest

import "time"

// Retention says which backups stay.
type Retention struct {
	KeepLast int // so many of the newest stay, whatever their age
	// Age is how long the last backup of each day and the last backup of a topic stay. Below 0 it is unlimited.
	Age time.Duration
}

// Dated is a backup with its time, which is zero if that cannot be read.
type Dated struct {
	Name        Name
	Time        time.Time
	LastOfTopic bool // No newer backup has one of its topics, or the Raft group of one of its partitions.
}

// Obsolete returns the backups that may be removed; all is ordered from new to old.
//
// A backup is too old only if the newest one is Age later, and as many later days have a backup as Age has
// whole days. So neither a long pause nor a wrong clock removes all daily backups.
func (r Retention) Obsolete(all []Dated) []Name {
	var obsolete []Name
	laterDays := map[string]int{} // for each day, how many days with a backup follow it
	for i, backup := range all {
		day := backup.Time.UTC().Format(time.DateOnly)
		_, seen := laterDays[day]
		lastOfDay := !seen && !backup.Time.IsZero()
		if lastOfDay {
			laterDays[day] = len(laterDays)
		}
		young := r.Age < 0 || all[0].Time.Sub(backup.Time).Abs() < r.Age ||
			laterDays[day] < int(r.Age/(24*time.Hour))
		if retained := young && (lastOfDay || backup.LastOfTopic); i >= r.KeepLast && !retained {
			obsolete = append(obsolete, backup.Name)
		}
	}
	return obsolete
}
