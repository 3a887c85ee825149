package coordinator

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// Metrics are the metrics of all coordinators of a node. Operators rely on their names. A nil *Metrics
// records nothing.
type Metrics struct {
	decided  *prometheus.CounterVec
	timedOut prometheus.Counter
	ids      *prometheus.GaugeVec
	ongoing  *prometheus.GaugeVec
}

// NewMetrics returns the metrics of a node.
func NewMetrics(registerer prometheus.Registerer) *Metrics {
	gauge := func(name, help string) *prometheus.GaugeVec {
		opts := prometheus.GaugeOpts{Name: name, Help: help}
		return kit.Registered(registerer, prometheus.NewGaugeVec(opts, []string{"partition"}))
	}
	return &Metrics{
		decided: kit.Registered(registerer, prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "chronik_transactions_total", Help: "Transactions that were committed or aborted here, by outcome.",
		}, []string{"outcome"})),
		timedOut: kit.Registered(registerer, prometheus.NewCounter(prometheus.CounterOpts{
			Name: "chronik_transactions_timed_out_total", Help: "Transactions aborted because they took too long.",
		})),
		ids: gauge("chronik_transactional_ids",
			"Transactional ids coordinated here, by partition of __transaction_state."),
		ongoing: gauge("chronik_transactions_ongoing",
			"Transactions that have not ended in all their partitions yet, by partition of __transaction_state."),
	}
}

// counts are the figures of a core for the metrics.
type counts struct {
	committed, aborted, timedOut int // since the last takeCounts
	ids, ongoing                 int
}

// note adds the events of a coordinator in one turn.
func (m *Metrics) note(partition int32, n counts) {
	if m == nil {
		return
	}
	m.decided.WithLabelValues("committed").Add(float64(n.committed))
	m.decided.WithLabelValues("aborted").Add(float64(n.aborted))
	m.timedOut.Add(float64(n.timedOut))
	label := strconv.Itoa(int(partition))
	m.ids.WithLabelValues(label).Set(float64(n.ids))
	m.ongoing.WithLabelValues(label).Set(float64(n.ongoing))
}

// forget removes the gauges of a stopping coordinator, whose successor reports them from now on.
func (m *Metrics) forget(partition int32) {
	if m == nil {
		return
	}
	label := strconv.Itoa(int(partition))
	m.ids.DeleteLabelValues(label)
	m.ongoing.DeleteLabelValues(label)
}

// count updates the counts after a write. before is true if the transaction was open before the write.
func (c *core) count(w writing, before bool, code protocol.Code) {
	if code != protocol.None {
		return
	}
	t := c.transactions[w.id]
	if t == nil {
		c.events = append(c.events, expiryEvent(w.id))
		return // it has expired, and was not ongoing
	}
	state := t.Record().State
	switch after := state.Open(); {
	case after && !before:
		c.counts.ongoing++
	case before && !after:
		c.counts.ongoing--
	}
	switch {
	case !state.Prepared():
	case w.timedOut:
		c.counts.timedOut++
		c.events = append(c.events, timeoutEvent(w.id, t.Record()))
		c.counts.aborted++
	case state == transaction.PrepareCommit:
		c.counts.committed++
	default:
		c.counts.aborted++
	}
}

// takeCounts returns the counts and resets the event counters.
func (c *core) takeCounts() counts {
	n := c.counts
	n.ids = len(c.transactions)
	c.counts = counts{ongoing: n.ongoing}
	return n
}
