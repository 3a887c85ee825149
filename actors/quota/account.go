package quota

import (
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
)

// Account is one connection's handle on one quota. It caches the limit and the meter, so that a request
// looks up neither. It is not safe for concurrent use. The zero value imposes no limit.
type Account struct {
	manager *Manager
	key     quotas.Key
	set     *quotas.Set // the quotas from which the fields below were cached
	who     Who
	limit   quotas.Limit // its Value is 0 if there is no limit
	meter   *meter
}

// Account returns a new account for the quota k.
func (q *Manager) Account(k quotas.Key) Account { return Account{manager: q, key: k} }

// Use charges amount to the client's quota, and returns the throttle time.
func (a *Account) Use(who Who, amount float64) time.Duration {
	for a.limited(who) {
		q := a.manager
		if over, ok := a.meter.charge(q.time(), cost(amount, a.limit.Value), q.rules[a.key].burst); ok {
			return q.delay(a.key, over)
		}
		a.set = nil // the meter is gone
	}
	return 0
}

// Try charges amount and returns 0, unless the client is throttled already. In that case it charges nothing
// and returns the throttle time.
func (a *Account) Try(who Who, amount float64) time.Duration {
	for a.limited(who) {
		q := a.manager
		if over, ok := a.meter.try(q.time(), cost(amount, a.limit.Value), q.rules[a.key].burst); ok {
			return q.delay(a.key, over)
		}
		a.set = nil
	}
	return 0
}

// Left returns how much the client may use before it is throttled, but at least a tenth of the burst, and
// its current throttle time. limited is false if no quota applies.
func (a *Account) Left(who Who) (amount float64, wait time.Duration, limited bool) {
	for a.limited(who) {
		paid := a.meter.paid.Load()
		if paid == gone {
			a.set = nil
			continue
		}
		burst := a.manager.rules[a.key].burst
		left := burst - min(max(0, time.Duration(paid)-a.manager.time()), burst+maxDebt)
		return max(burst/10, left).Seconds() * a.limit.Value, a.manager.delay(a.key, -left), true
	}
	return 0, 0, false
}

// limited reports whether a quota applies to the client. It refreshes the cached limit and meter if
// necessary.
func (a *Account) limited(who Who) bool {
	if a.manager == nil {
		return false
	}
	for {
		set := a.manager.limits().set
		if !set.Has(a.key) {
			return false
		}
		if a.set != set || a.who != who {
			a.set, a.who, a.meter = set, who, nil
			a.limit, _ = set.Limit(who.User, who.ClientID, a.key)
		}
		if a.limit.Value == 0 || a.meter != nil {
			return a.meter != nil
		}
		a.meter = a.manager.table.meter(set, entry{a.limit.Whose, a.key}, a.manager.time())
	}
}
