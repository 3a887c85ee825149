package manifest

import "time"

// Retention says which backups stay.
type Retention struct {
	KeepLast int // so many of the newest stay, whatever their age
	// Age is how long the last backup of each day and the last backup of a topic stay. Below 0 it is unlimited.
	Age time.Duration
	// Weeks and Months say of how many ISO weeks and months the last backup stays. Only those that have a backup
	// count, beginning with the current one.
	Weeks, Months int
}

// MayKeep reports whether a backup of some age can still be retained in a cluster that writes one every day.
func (r Retention) MayKeep(age time.Duration) bool {
	days := int64(age / (24 * time.Hour))
	return r.Age < 0 || age < r.Age || days < 7*int64(r.Weeks) || days < 31*int64(r.Months)
}

// periods has the weeks or months, as a year and a number, whose last backup is retained.
type periods map[[2]int]bool

// add reports whether a period is new, and among the first limit ones.
func (p periods) add(limit, year, number int) bool {
	period := [2]int{year, number}
	if p[period] || len(p) >= limit {
		return false
	}
	p[period] = true
	return true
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
	weeks, months := periods{}, periods{}
	for i, backup := range all {
		day := backup.Time.UTC().Format(time.DateOnly)
		_, seen := laterDays[day]
		lastOfDay := !seen && !backup.Time.IsZero()
		if lastOfDay {
			laterDays[day] = len(laterDays)
		}
		young := r.Age < 0 || all[0].Time.Sub(backup.Time).Abs() < r.Age ||
			laterDays[day] < int(r.Age/(24*time.Hour))
		utc := backup.Time.UTC()
		weekYear, week := utc.ISOWeek()
		weekly := lastOfDay && weeks.add(r.Weeks, weekYear, week)
		monthly := lastOfDay && months.add(r.Months, utc.Year(), int(utc.Month()))
		retained := weekly || monthly || young && (lastOfDay || backup.LastOfTopic)
		if i >= r.KeepLast && !retained {
			obsolete = append(obsolete, backup.Name)
		}
	}
	return obsolete
}
