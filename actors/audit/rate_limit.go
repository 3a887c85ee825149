package audit

import (
	"cmp"
	"slices"
	"time"
)

// rate is the capacity and the refill rate of a token bucket, in events.
type rate struct{ burst, perMinute float64 }

// These are the rate limits for each host and for all hosts together. Events above them are only counted.
// With lines of up to about 400 bytes, an attacker can grow the log by 200 MB a day.
var (
	hostRates = [kinds]rate{
		LoggedIn: {100, 60}, LoginFailed: {20, 6}, Refused: {20, 6}, Changed: {500, 60},
		Disconnected: {20, 6},
	}
	totalRates = [kinds]rate{
		LoggedIn: {500, 120}, LoginFailed: {100, 30}, Refused: {100, 30}, Changed: {2000, 120},
		Disconnected: {100, 30},
	}
)

// maxHosts bounds the number of token buckets. Further hosts share one until idle hosts are evicted.
const maxHosts = 4096

// bucket is a token bucket. Recording an event takes one token.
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
		l.all[kind] = bucket{tokens: totalRates[kind].burst, filled: now}
	}
	return l
}

// allow reports whether an event is recorded, and counts it if not.
func (l *limits) allow(kind Kind, host string, now time.Time) bool {
	one, all := l.of(source{kind, host}, now), &l.all[kind]
	one.fill(hostRates[kind], now)
	all.fill(totalRates[kind], now)
	if one.tokens < 1 || all.tokens < 1 {
		one.left++
		return false
	}
	one.tokens--
	all.tokens--
	return true
}

// of returns the token bucket of a source, or the shared bucket if maxHosts is reached.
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
	one := &bucket{tokens: hostRates[from.kind].burst, filled: now}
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

// report returns the counts of events omitted since the last call, largest first within each kind. It also
// evicts the hosts whose token buckets are full again.
func (l *limits) report(now time.Time) []omission {
	var all [kinds][]omission
	for from, one := range l.hosts {
		if one.left > 0 {
			all[from.kind] = append(all[from.kind], omission{from, one.left})
			one.left = 0
		}
		if one.fill(hostRates[from.kind], now); one.tokens >= hostRates[from.kind].burst {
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
