package catchup

import (
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
)

// AdmissionQueue limits the concurrent snapshot transfers to this node, and admits waiting ones in FIFO
// order. A node that has lost its disk may need thousands of them.
type AdmissionQueue struct {
	limit   int // maximum number of concurrent transfers
	running []kit.Address
	waiting []kit.Address
}

// NewAdmissionQueue returns a queue that admits up to limit transfers at a time.
func NewAdmissionQueue(limit int) *AdmissionQueue { return &AdmissionQueue{limit: limit} }

// Enter queues a transfer. who gets Admitted when the transfer may start.
func (q *AdmissionQueue) Enter(who kit.Address) {
	q.waiting = append(q.waiting, who)
	q.admit()
}

// Leave removes a running or waiting transfer, and admits the next one.
func (q *AdmissionQueue) Leave(who kit.Address) {
	q.running = slices.DeleteFunc(q.running, who.Equal)
	q.waiting = slices.DeleteFunc(q.waiting, who.Equal)
	q.admit()
}

func (q *AdmissionQueue) admit() {
	for len(q.running) < q.limit && len(q.waiting) > 0 {
		next := q.waiting[0]
		q.waiting = slices.Delete(q.waiting, 0, 1)
		q.running = append(q.running, next)
		next.Tell(Admitted{})
	}
}
