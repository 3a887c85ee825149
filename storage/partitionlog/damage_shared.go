package partitionlog

import "slices"

// joinSharedDamage returns the damage that has the batches of d and their damaged neighbours in the same
// shared range. So a lost file makes one entry for each segment, however many batches it had.
func (s *Segment) joinSharedDamage(d *Damage) *Damage {
	f := &s.sharedDamage
	f.mu.Lock()
	defer f.mu.Unlock()
	r := s.sharedRanges().Holding(d.Base)
	if r == nil {
		return d
	}
	d.Next, d.to = min(d.Next, r.Next), min(d.to, r.To) // A gap may reach beyond the range.
	first := f.search(max(d.from-1, r.From))
	after := first
	for ; after < len(f.all()) && f.all()[after].from <= min(d.to, r.To-1); after++ {
		known := f.all()[after]
		if known.from <= d.from && d.to <= known.to {
			return known
		}
		d = s.newDamage(Damage{
			Base: min(d.Base, known.Base), Next: max(d.Next, known.Next), Err: f.all()[first].Err,
			from: min(d.from, known.from), to: max(d.to, known.to),
		})
	}
	f.list = new(slices.Replace(f.all(), first, after, d))
	return d
}

// trimSharedDamage forgets the damage of the batches that have left the shared log.
func (s *Segment) trimSharedDamage() {
	var remaining []*Damage
	f, ranges := &s.sharedDamage, s.sharedRanges()
	f.mu.Lock()
	f.list = new(slices.DeleteFunc(f.all(), func(d *Damage) bool {
		if r := ranges.Holding(d.Base); r != nil && d.Next <= r.Next {
			return false
		}
		for _, r := range ranges {
			if from, to := max(d.from, r.From), min(d.to, r.To); from < to {
				rest := Damage{Base: max(d.Base, r.Base), Next: min(d.Next, r.Next), Err: d.Err, from: from, to: to}
				remaining = append(remaining, s.newDamage(rest))
			}
		}
		s.files.repairs.Add(1)
		return true
	}))
	f.mu.Unlock()
	for _, d := range remaining {
		s.report(d)
	}
}
