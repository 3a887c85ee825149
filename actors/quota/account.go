package quota

import (
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
)

// Account is what one connection uses of one quota. It remembers the limit and the meter, so that a request
// looks neither up. One goroutine uses it at a time. The zero value holds nobody to anything.
type Account struct {
	book  *Book
	key   quotas.Key
	set   *quotas.Set // that the rest was found in
	who   Who
	limit quotas.Limit // without a value: none
	meter *meter
}

// Account returns a new one.
func (b *Book) Account(k quotas.Key) Account { return Account{book: b, key: k} }

// Use counts an amount, and returns how long the client has to wait until it may use more.
func (a *Account) Use(who Who, amount float64) time.Duration {
	for a.limited(who) {
		b := a.book
		if over, ok := a.meter.charge(b.time(), cost(amount, a.limit.Value), b.rules[a.key].credit); ok {
			return b.delay(a.key, over)
		}
		a.set = nil // the meter is gone
	}
	return 0
}

// Try is Use if the client need not wait already; else it counts nothing.
func (a *Account) Try(who Who, amount float64) time.Duration {
	for a.limited(who) {
		b := a.book
		if over, ok := a.meter.try(b.time(), cost(amount, a.limit.Value), b.rules[a.key].credit); ok {
			return b.delay(a.key, over)
		}
		a.set = nil
	}
	return 0
}

// Left returns how much the client may use before it has to wait, or at least what a tenth of the credit
// allows, and how long it has to wait already. limited is false if there is no limit.
func (a *Account) Left(who Who) (amount float64, wait time.Duration, limited bool) {
	for a.limited(who) {
		paid := a.meter.paid.Load()
		if paid == gone {
			a.set = nil
			continue
		}
		credit := a.book.rules[a.key].credit
		left := credit - min(max(0, time.Duration(paid)-a.book.time()), credit+maxDebt)
		return max(credit/10, left).Seconds() * a.limit.Value, a.book.delay(a.key, -left), true
	}
	return 0, 0, false
}

// limited tells whether a limit holds for a client, and finds it if that may have changed.
func (a *Account) limited(who Who) bool {
	if a.book == nil {
		return false
	}
	for {
		set := a.book.limits().set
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
		a.meter = a.book.table.meter(set, entry{a.limit.Whose, a.key}, a.book.time())
	}
}
