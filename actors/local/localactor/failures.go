package localactor

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/kit"
)

var errFailed = fmt.Errorf("request failed: %w", kit.ErrOutcomeUnknown)

// add opens the request with the number a.last.
func (a *Actor) add(p *pending) {
	a.open[a.last], p.budget = p, a.options.Budget
	a.holdings.Add(&p.holding, p)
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
