package coordinator

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/actors/kit"
)

// parkTime is how long a request waits for the previous transaction of its id to complete. maxParked bounds
// the number of such requests.
const (
	parkTime  = 200 * time.Millisecond
	maxParked = 10_000
)

// waits reports whether a request should wait for the previous transaction to complete. A client may begin
// its next transaction while markers are still being written. After CONCURRENT_TRANSACTIONS it would back off
// for longer than the remaining work takes.
func waits(body any) bool {
	switch body.(type) {
	case transaction.Init, transaction.End, transaction.Terminate, Add:
		return true
	}
	return false
}

// parked holds the requests that wait for a transaction to complete, keyed by a sequence number.
type parked struct {
	waiting kit.Pending[uint64, numbered]
	byID    map[string][]uint64 // sequence numbers by transactional id
	last    uint64
}

type numbered struct {
	number  uint64
	request request
}

func newParked() parked { return parked{byID: map[string][]uint64{}} }

// add parks a request. It returns false if maxParked requests are parked.
func (p *parked) add(now time.Time, r request) bool {
	if p.waiting.Len() >= maxParked {
		return false
	}
	p.last++
	p.waiting.Add(p.last, numbered{p.last, r}, now.Add(parkTime))
	p.byID[r.id] = append(p.byID[r.id], p.last)
	return true
}

// take takes out the requests about an id, in order.
func (p *parked) take(id string) []request {
	var taken []request
	for _, number := range p.byID[id] {
		if one, waits := p.waiting.Take(number); waits {
			taken = append(taken, one.request)
		}
	}
	delete(p.byID, id)
	return taken
}

// expire takes out the requests that have waited long enough.
func (p *parked) expire(now time.Time) []request {
	var taken []request
	for _, one := range p.waiting.Expire(now) {
		id := one.request.id
		p.byID[id] = slices.DeleteFunc(p.byID[id], func(number uint64) bool { return number == one.number })
		if len(p.byID[id]) == 0 {
			delete(p.byID, id)
		}
		taken = append(taken, one.request)
	}
	return taken
}

// unpark continues the requests that waited for the end of a transaction.
func (c *core) unpark(now time.Time, id string) {
	if t := c.transactions[id]; t != nil && t.Ending() {
		return
	}
	for _, r := range c.parked.take(id) {
		c.handle(now, r, transaction.NoProducerID)
	}
}

// unparkExpired handles the requests that have waited for parkTime. They fail with CONCURRENT_TRANSACTIONS.
func (c *core) unparkExpired(now time.Time) {
	for _, r := range c.parked.expire(now) {
		c.handle(now, r, transaction.NoProducerID)
	}
}
