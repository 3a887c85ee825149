package quota

import (
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/protocol"
)

// Mutations charges the partitions that one request creates or deletes to controller_mutation_rate
// (KIP-599).
type Mutations struct {
	account Account
	who     Who
	strict  bool
	until   time.Duration // when the throttling ends, as a result of Manager.time
}

// Mutations returns the mutation quota of one request, or nil if no such quota is set. A strict quota
// rejects mutations once it is exhausted. A permissive quota accepts them all, and throttles the client
// afterwards.
func (q *Manager) Mutations(who Who, strict bool) *Mutations {
	if !q.Has(quotas.ControllerMutationRate) {
		return nil
	}
	return &Mutations{account: q.Account(quotas.ControllerMutationRate), who: who, strict: strict}
}

// Take charges a number of partitions, or returns THROTTLING_QUOTA_EXCEEDED.
func (m *Mutations) Take(partitions int) error {
	use := m.account.Use
	if m.strict {
		use = m.account.Try
	}
	wait := use(m.who, float64(partitions))
	if wait == 0 {
		return nil
	}
	m.until = max(m.until, m.account.manager.time()+wait)
	if m.strict {
		return exceeded
	}
	return nil
}

// Wait returns the throttle time for the response.
func (m *Mutations) Wait() time.Duration { return max(0, m.until-m.account.manager.time()) }

// exceeded has Kafka's error message.
var exceeded = &protocol.Error{
	Code: protocol.ThrottlingQuotaExceeded, Message: "The throttling quota has been exceeded.",
}
