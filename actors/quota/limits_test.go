package quota

import (
	"sync"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
)

func TestDebtFollowsAChangedLimit(t *testing.T) {
	user := quotas.Entity{User: quotas.Named("ann")}
	client := quotas.Entity{User: user.User, ClientID: quotas.Named("etl")}
	type change struct {
		entity quotas.Entity
		rate   float64 // 0 removes the limit.
	}
	for name, c := range map[string]struct {
		changes []change
		debt    time.Duration // 400 s before the changes
	}{
		"doubled":                   {[]change{{everyUser, 2}}, 200 * time.Second},
		"doubled twice":             {[]change{{everyUser, 2}, {everyUser, 4}}, 100 * time.Second},
		"raised far":                {[]change{{everyUser, 1e6}}, 0},
		"lowered":                   {[]change{{everyUser, 0.5}}, 400 * time.Second},
		"removed":                   {[]change{{everyUser, 0}}, 0},
		"removed and set again":     {[]change{{everyUser, 0}, {everyUser, 1}}, 0},
		"overridden for the user":   {[]change{{user, 4}}, 100 * time.Second},
		"overridden for the client": {[]change{{client, 1}}, 0},
		"back to a higher default":  {[]change{{user, 1}, {everyUser, 4}, {user, 0}}, 100 * time.Second},
		"raised for another user":   {[]change{{quotas.Entity{User: quotas.Named("bob")}, 4}}, 400 * time.Second},
		"raised at a lower rank":    {[]change{{everyID, 4}}, 400 * time.Second},
	} {
		for k := range quotas.ConnectionCreationRate {
			w := newWorld()
			w.limit(everyUser, k, 1)
			open := w.Account(k)
			open.Use(ann, 500)
			w.pass(100 * time.Second)
			for _, one := range c.changes {
				w.set.Store(w.set.Load().Without(one.entity, k).With(one.entity, k, one.rate))
				w.Refresh()
			}
			want := w.delay(k, c.debt-w.rules[k].burst)
			if old, fresh := open.Use(ann, 0), w.Wait(k, ann); old != want || fresh != want {
				t.Errorf("%s, %s: an open connection waits %v, a new one %v; want %v", name, k, old, fresh, want)
			}
		}
	}
}

func TestRaisedConnectionRateAdmitsAtOnce(t *testing.T) {
	for _, raised := range []quotas.Entity{everyHost, {IP: quotas.Named("10.0.0.1")}} {
		w := newWorld()
		admitted := func() (count int) {
			for count < 1000 && w.Connect("10.0.0.1") == 0 {
				count++
			}
			return count
		}
		w.limit(everyHost, quotas.ConnectionCreationRate, 1)
		before := admitted()
		w.limit(raised, quotas.ConnectionCreationRate, 4)
		if after := admitted(); before != 10 || after != 30 {
			t.Errorf("%v: got %d and then %d connections, want 10 and 30", raised, before, after)
		}
	}
}

// Use that races with a change is charged once, and ends up at the new rate.
func TestUseDuringAChangeCountsAtTheNewRate(t *testing.T) {
	const k = quotas.ProducerByteRate
	w := newWorld()
	w.limit(everyUser, k, 2)
	var group sync.WaitGroup
	for g := range 4 {
		group.Go(func() {
			a := w.Account(k)
			for i := range 1024 {
				a.Use(ann, 1)
				if g == 0 && i%128 == 0 {
					w.limit(everyUser, k, float64(int(2)<<(i/128)))
				}
			}
		})
	}
	group.Wait()
	if wait := w.Wait(k, ann); wait != 15*time.Second {
		t.Errorf("got %v for 4096 bytes at 256 a second, want 15s", wait)
	}
}
