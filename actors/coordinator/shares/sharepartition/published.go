package sharepartition

import (
	"cmp"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/capacity"
)

// published is what the actor shows to the rest of its node. It is taken back when the actor stops, and also
// when it hangs and is replaced.
type published struct {
	metrics  *Metrics
	inFlight atomic.Int64 // the records that the gauge currently includes
	ledger   *capacity.Ledger

	status         *partition.ShareStatusCell
	withdrawStatus func()
}

func openPublished(o *Options) *published {
	p := &published{metrics: o.Metrics, ledger: o.Account.Open()}
	p.status, p.withdrawStatus = o.Replica.OpenShareStatus(o.Group)
	return p
}

func (p *published) withdraw() {
	p.metrics.inFlight(&p.inFlight, 0)
	p.ledger.Close()
	p.withdrawStatus()
}

// publishStatus tells operators of the jobs and of what keeps records unfinished.
func (a *Actor) publishStatus() {
	status := partition.ShareStatus{Epoch: a.epoch, Config: a.replica.Config()}
	problem := a.deadLetterProblem()
	if a.jobs != nil {
		status.Jobs, status.Start = a.jobs.counted(), a.jobs.Start()
		problem = cmp.Or(problem, a.jobs.problem, a.jobs.unreadable)
	}
	if problem != nil {
		status.Problem = problem.Error()
	}
	if before := a.published.status.Load(); before == nil || *before != status {
		a.published.status.Store(new(status))
	}
}
