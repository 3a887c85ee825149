package scrubber

// RequestAll asks several scrubbers for a pass. The passes get the same number, so that the number also
// stands for the whole request in the result of Combine.
func RequestAll(all []*Scrubber) {
	var pass uint64
	for _, s := range all {
		pass = max(pass, s.nextPass())
	}
	for _, s := range all {
		s.request(pass)
	}
}

// Combine describes one or more scrubbers as one. A pass has ended when it has ended everywhere, and one is
// running while any scrubber has one.
func Combine(all []Status) Status {
	sum := Status{Pass: all[0].Pass, Ended: all[0].Ended, LastFull: all[0].LastFull}
	running, percents := false, 0
	for _, s := range all {
		sum.Pass, sum.Ended = min(sum.Pass, s.Pass), min(sum.Ended, s.Ended)
		if s.LastFull.Before(sum.LastFull) {
			sum.LastFull = s.LastFull
		}
		if s.Pass > s.Ended {
			running, percents = true, percents+s.Percent
		} else {
			percents += 100
		}
		sum.Checking, sum.Overdue = sum.Checking || s.Checking, sum.Overdue || s.Overdue
		sum.TooSlow = sum.TooSlow || s.TooSlow
		sum.Damaged, sum.Unread = append(sum.Damaged, s.Damaged...), append(sum.Unread, s.Unread...)
	}
	if running {
		sum.Pass, sum.Percent = max(sum.Pass, sum.Ended+1), percents/len(all)
	}
	return sum
}
