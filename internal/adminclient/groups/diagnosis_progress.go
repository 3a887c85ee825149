package groups

import (
	"cmp"
	"time"

	"github.com/chronik-go/chronik/internal/evidence"
)

// How long a consumer may take before that counts as a reason.
const (
	// minPatience is twice the interval at which most clients commit by default. A group that is known to
	// commit less often gets twice its own interval.
	minPatience = evidence.Pause
	// maxPatience is the default of max.poll.interval.ms. It also applies to a member that advances in other
	// partitions, since clients work through one partition after the other.
	maxPatience = 5 * time.Minute
	// sharePatience is the default duration of an acquisition lock.
	sharePatience = 30 * time.Second
)

// candidates returns who may be reading a partition.
func (d *diagnosis) candidates(p *Position) []evidence.Member {
	if owners := d.owners[p.key()]; len(owners) > 0 {
		return owners
	}
	return d.readers
}

// memberFetch is a fetch with the member that is taken to have sent it.
type memberFetch struct {
	nodeFetch
	member evidence.Member
}

// active reports whether there is a fetch, and whether it is recent and has succeeded.
func (f *memberFetch) active() bool { return f != nil && f.Code == 0 && f.Idle < minPatience }

// fetchOf returns how the group reads a partition, or nil. Consumers of other groups can have the same client
// id and host, so it returns the fetch that speaks most for the group being healthy.
func (d *diagnosis) fetchOf(p *Position) *memberFetch {
	best, known := d.fetchedBy[p.key()]
	if known {
		return best
	}
	shareGroup := ""
	if d.Type == shareType {
		shareGroup = evidence.Clip(d.Name)
	}
	candidates := d.candidates(p)
	for _, fetch := range d.fetches[p.key()] {
		member, found := match(candidates, fetch.Client)
		if !found || fetch.ShareGroup != shareGroup {
			continue
		}
		if next := (memberFetch{fetch, member}); best == nil || compareFetches(&next, best, p.next()) < 0 {
			best = new(next)
		}
	}
	d.fetchedBy[p.key()] = best
	return best
}

// compareFetches orders first the fetch that is more likely to be that of a healthy group at an offset. One
// below that offset is mostly another group's, and an old one is mostly left over on a former leader.
func compareFetches(a, b *memberFetch, committed int64) int {
	return cmp.Or(prefer(a.Host != "", b.Host != ""), prefer(a.active(), b.active()),
		cmp.Compare(max(a.Idle, minPatience), max(b.Idle, minPatience)),
		prefer(a.Offset >= committed, b.Offset >= committed),
		cmp.Compare(a.Offset, b.Offset), cmp.Compare(a.Busy, b.Busy))
}

// prefer orders true before false.
func prefer(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// match returns the member that a client of a report may be.
func match(members []evidence.Member, client evidence.Client) (evidence.Member, bool) {
	for _, member := range members {
		if member.ID == client.ID && (client.Host == "" || member.Host == client.Host) {
			return member, true
		}
	}
	return evidence.Member{}, false
}

// still returns for how long the group could have advanced in a partition and has not. It is 0 if unknown.
func (d *diagnosis) still(p *Position) time.Duration {
	if d.history == nil {
		return 0
	}
	still := d.history.Observed
	if commit, found := d.commits[p.key()]; found {
		still = commit.Still
	}
	if causes := d.history.Rebalances; len(causes) > 0 {
		still = min(still, causes[len(causes)-1].Age)
	}
	return still
}

func (d *diagnosis) patience(p *Position) time.Duration {
	switch owners := d.owners[p.key()]; {
	case d.Type == shareType:
		return sharePatience
	case len(owners) == 1 && d.advancing[owners[0]]:
		return maxPatience
	}
	return patienceFor(d.commits[p.key()])
}

// patienceFor returns how long the next commit in a partition may take.
func patienceFor(last evidence.Commit) time.Duration {
	return min(max(minPatience, 2*last.Interval), maxPatience)
}

// advancedWithin reports whether some committed offset has changed in the given time before now.
func (d *diagnosis) advancedWithin(length time.Duration) bool {
	for _, commit := range d.commits {
		if commit.Still < length {
			return true
		}
	}
	return false
}

// isFresh reports whether the oldest unread record is younger than age. A time lag of 0 proves nothing, since
// a timestamp in the future has it too.
func (p *Position) isFresh(age time.Duration) bool {
	seconds := valueOr(p.TimeLag, 0)
	return seconds > 0 && seconds < age.Seconds()
}

// isStalled reports whether records of a partition have waited for longer than the group should need.
func (d *diagnosis) isStalled(p *Position) bool {
	patience, fetch := d.patience(p), d.fetchOf(p)
	switch {
	case d.still(p) < patience:
		return false
	case fetch != nil && (fetch.Code != 0 || fetch.Idle >= patience):
		return true
	case p.isFresh(minPatience):
		return false // The offset has stood still because there was nothing to read.
	case fetch == nil:
		return true
	case d.Type == shareType:
		return fetch.Busy >= patience
	case fetch.Offset <= p.firstUnread() && !fetch.Behind:
		return false // The records have arrived after its last fetch.
	case !p.probed() && *p.Lag == 1 && fetch.Offset == *p.End:
		return false // Most clients do not commit past the marker of the last transaction.
	case p.Offset == nil && !fetch.Served:
		return false // It has begun at the end of the log, and has nothing to commit.
	case p.firstUnread() < fetch.From:
		return fetch.Busy+evidence.Pause >= patience
	}
	return fetch.Busy >= patience
}
