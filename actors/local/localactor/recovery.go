package localactor

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request"
)

var errFailed = fmt.Errorf("request failed: %w", kit.ErrStopped)

// add opens the request with the number a.last.
func (a *Actor) add(c *kit.Context, p *pending) {
	a.open[a.last], p.budget = p, a.options.Budget
	a.holdings.Add(&p.holding, p)
	if a.checks == nil {
		a.checks = c.Every(request.CheckInterval, request.Check{})
	}
}

// Free implements holdings.Resource. It ends a request whose local actor has been replaced.
func (p *pending) Free() {
	p.budget.Release(p.cost)
	p.refuse(errFailed)
}

func (p *pending) refuse(err error) {
	if p.writing == nil {
		p.request.Refuse(err)
	} else {
		p.produce.Refuse(err)
	}
}

// onCheck inquires about the requests that have been open since the last check.
func (a *Actor) onCheck(c *kit.Context) {
	for number, p := range kit.InOrder(a.open) {
		if number <= a.checked && !p.child.IsZero() {
			p.child.Tell(request.Inquiry{Slot: number, ReplyTo: c.Self()})
		}
	}
	if a.checked = a.last; len(a.open) == 0 {
		a.checks.Stop()
		a.checks = nil
	}
}

// fail ends a request that its child will not answer, if it is still open.
func (a *Actor) fail(c *kit.Context, number uint64) {
	p := a.open[number]
	if p == nil {
		return
	}
	c.Stop(p.child)
	if a.refuse(number, errFailed); p.writing != nil {
		a.unhold(c, orderKeyOf(&p.produce), number)
	}
}

// onAbandon leaves fetches and watches alone, because they wait for no other actor.
func (a *Actor) onAbandon(c *kit.Context) {
	clear(a.held)
	for number := range kit.InOrder(a.open) {
		a.fail(c, number)
	}
}
