package audit

import (
	"fmt"
	"testing"
	"time"
)

var start = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

// TestAMillionFailedLoginsLeaveAFewLines, and events of others and of other kinds are recorded all the same.
func TestAMillionFailedLoginsLeaveAFewLines(t *testing.T) {
	l, now, lines := newLimits(), start, 0
	const each, minutes = 100_000, 10
	for range minutes {
		for range each {
			now = now.Add(time.Minute / each)
			if l.allow(LoginFailed, "10.0.0.66", now) {
				lines++
			}
		}
	}
	if want := 20 + 6*minutes; lines < want-1 || lines > want+1 {
		t.Errorf("got %d lines, want %d", lines, want)
	}
	if !l.allow(LoginFailed, "10.0.0.7", now) || !l.allow(Changed, "10.0.0.66", now) {
		t.Error("events of others are left out")
	}
	left := l.report(now)
	if len(left) != 1 || left[0].count != uint64(each*minutes-lines) || left[0].host != "10.0.0.66" {
		t.Errorf("got %+v, want what was left out of one host", left)
	}
	if again := l.report(now); len(again) != 0 {
		t.Errorf("got %+v a second time", again)
	}
}

// TestAMillionHostsLeaveAFewLines and take bounded memory.
func TestAMillionHostsLeaveAFewLines(t *testing.T) {
	l, lines := newLimits(), 0
	const hosts = 1_000_000
	for i := range hosts {
		if l.allow(Refused, fmt.Sprint(i), start) {
			lines++
		}
	}
	if lines != totalRates[Refused].burst || len(l.hosts) > maxHosts+int(kinds) {
		t.Errorf("got %d lines and %d hosts in memory", lines, len(l.hosts))
	}
	left, sum := l.report(start), uint64(0)
	for _, one := range left {
		sum += one.count
	}
	if len(left) > maxOmissions+1 || sum != uint64(hosts-lines) {
		t.Errorf("got %d reports about %d events, want %d", len(left), sum, hosts-lines)
	}
	if l.report(start.Add(time.Hour)); len(l.hosts) != 0 {
		t.Errorf("%d hosts are still in memory after an hour without events", len(l.hosts))
	}
}
