package audit

import (
	"cmp"
	"slices"
	"time"
)

// rate is how many events are recorded: so many at once, and then so many each minute.
type rate struct{ burst, perMinute float64 }

// What is recorded of one host, and of all together. Everything beyond is counted. At the longest, lines have
// about 400 bytes, so that whoever tries can make a log grow by 200 MB a day.
var (
	ofHost = [kinds]rate{
		LoggedIn: {100, 60}, LoginFailed: {20, 6}, Refused: {20, 6}, Changed: {500, 60},
		Disconnected: {20, 6},
	}
	ofAll = [kinds]rate{
		LoggedIn: {500, 120}, LoginFailed: {100, 30}, Refused: {100, 30}, Changed: {2000, 120},
		Disconnected: {100, 30},
	}
)

// maxHosts bounds the memory for hosts. Further ones are treated as one, without a name, until others have
// been quiet.
const maxHosts = 4096

// bucket holds as many tokens as events may be recorded now.
type bucket struct {
	tokens float64
	filled time.Time
	left   uint64 // events left out since the last report
}

func (b *bucket) fill(r rate, now time.Time) {
	b.tokens = min(r.burst, b.tokens+r.perMinute*now.Sub(b.filled).Minutes())
	b.filled = now
}

// source is where events come from.
type source struct {
	kind Kind
	host string
}

// limits decides which events are recorded.
type limits struct {
	all   [kinds]bucket
	hosts map[source]*bucket
}

func newLimits(now time.Time) *limits {
	l := &limits{hosts: make(map[source]*bucket)}
	for kind := range l.all {
		l.all[kind] = bucket{tokens: ofAll[kind].burst, filled: now}
	}
	return l
}

// allow tells whether an event is recorded, and counts it if not.
func (l *limits) allow(kind Kind, host string, now time.Time) bool {
	one, all := l.of(source{kind, host}, now), &l.all[kind]
	one.fill(ofHost[kind], now)
	all.fill(ofAll[kind], now)
	if one.tokens < 1 || all.tokens < 1 {
		one.left++
		return false
	}
	one.tokens--
	all.tokens--
	return true
}

// of returns the bucket of a source, that of all nameless ones if there are too many.
func (l *limits) of(from source, now time.Time) *bucket {
	if known := l.hosts[from]; known != nil {
		return known
	}
	if len(l.hosts) >= maxHosts {
		from.host = ""
		if known := l.hosts[from]; known != nil {
			return known
		}
	}
	one := &bucket{tokens: ofHost[from.kind].burst, filled: now}
	l.hosts[from] = one
	return one
}

// omission is how many events of a source were left out.
type omission struct {
	source
	count uint64
}

// maxOmissions bounds a report: the rest of each kind is added up, without a host.
const maxOmissions = 5

// report returns what was left out since the last one, the most first, and forgets hosts that have been quiet
// for so long that they have all their tokens again.
func (l *limits) report(now time.Time) []omission {
	var all [kinds][]omission
	for from, one := range l.hosts {
		if one.left > 0 {
			all[from.kind] = append(all[from.kind], omission{from, one.left})
			one.left = 0
		}
		if one.fill(ofHost[from.kind], now); one.tokens >= ofHost[from.kind].burst {
			delete(l.hosts, from)
		}
	}
	var report []omission
	for kind, list := range all {
		slices.SortFunc(list, func(a, b omission) int {
			return cmp.Or(cmp.Compare(b.count, a.count), cmp.Compare(a.host, b.host))
		})
		rest := omission{source: source{kind: Kind(kind)}}
		for i, one := range list {
			if i < maxOmissions && one.host != "" {
				report = append(report, one)
			} else {
				rest.count += one.count
			}
		}
		if rest.count > 0 {
			report = append(report, rest)
		}
	}
	return report
}
