package audit

import (
	"cmp"
	"slices"
	"time"

	"golang.org/x/time/rate"
)

// allowance is the capacity and the refill rate of a token bucket, in events.
type allowance struct{ burst, perMinute int }

func (a allowance) newLimiter() *rate.Limiter {
	return rate.NewLimiter(rate.Limit(a.perMinute)/60, a.burst)
}

// These are the rate limits for each host and for all hosts together. Events above them are only counted.
// With lines of up to about 400 bytes, an attacker can grow the log by 200 MB a day.
var (
	hostRates = [kinds]allowance{
		LoggedIn: {100, 60}, LoginFailed: {20, 6}, Refused: {20, 6}, Changed: {500, 60},
		Disconnected: {20, 6},
	}
	totalRates = [kinds]allowance{
		LoggedIn: {500, 120}, LoginFailed: {100, 30}, Refused: {100, 30}, Changed: {2000, 120},
		Disconnected: {100, 30},
	}
)

// maxHosts bounds the number of token buckets. Further hosts share one until idle hosts are evicted.
const maxHosts = 4096

// bucket is a token bucket. Recording an event takes one token.
type bucket struct {
	*rate.Limiter
	left uint64 // events left out since the last report
}

// source is where events come from.
type source struct {
	kind Kind
	host string
}

// limits decides which events are recorded.
type limits struct {
	all   [kinds]*rate.Limiter
	hosts map[source]*bucket
}

func newLimits() *limits {
	l := &limits{hosts: make(map[source]*bucket)}
	for kind := range l.all {
		l.all[kind] = totalRates[kind].newLimiter()
	}
	return l
}

// allow reports whether an event is recorded, and counts it if not.
func (l *limits) allow(kind Kind, host string, now time.Time) bool {
	one := l.of(source{kind, host})
	if one.TokensAt(now) < 1 || !l.all[kind].AllowN(now, 1) { // An event takes a token of both, or of neither.
		one.left++
		return false
	}
	return one.AllowN(now, 1)
}

// of returns the token bucket of a source, or the shared bucket if maxHosts is reached.
func (l *limits) of(from source) *bucket {
	if known := l.hosts[from]; known != nil {
		return known
	}
	if len(l.hosts) >= maxHosts {
		from.host = ""
		if known := l.hosts[from]; known != nil {
			return known
		}
	}
	one := &bucket{Limiter: hostRates[from.kind].newLimiter()}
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
		if one.TokensAt(now) >= float64(one.Burst()) {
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
