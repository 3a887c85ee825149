package quota

import (
	"math"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
)

// maxNewcomerDebt is the throttle time of a tenant above which a connection has to wait before its first
// produce is accepted. Otherwise a client could escape the limit by connecting again for each request.
const maxNewcomerDebt = 5 * time.Second

// TenantAccount charges the traffic of one connection to the tenants that own its topics. Callers charge only
// what they have authorized, so that nobody else can use up a tenant's throughput. It is safe for concurrent
// use. A nil TenantAccount counts nothing.
//
// A producer is throttled by muting its connection. A consumer is not muted, since it may read other topics
// too: it gets no records of the tenant until the throttle time has passed.
type TenantAccount struct {
	tenants   *Tenants
	debt      atomic.Pointer[tenantDebt] // nil unless the connection is muted
	isRegular atomic.Bool                // A produce was accepted, or the connection has waited for its turn.
}

// tenantDebt is the reason for which a connection is muted.
type tenantDebt struct {
	topic string
	until time.Duration // on the clock of the Manager
}

// Account returns the account for a new connection.
func (l *Tenants) Account() *TenantAccount {
	if l == nil {
		return nil
	}
	return &TenantAccount{tenants: l}
}

// IsNeeded reports whether the cluster has tenants.
func (a *TenantAccount) IsNeeded() bool { return a != nil && len(a.tenants.read()) > 0 }

// Produce charges the bytes of a request, and reports whether it may be served.
func (a *TenantAccount) Produce(topic string, bytes int) (isAdmitted bool) {
	wait, share := a.charge(topic, quotas.ProducerByteRate, 0)
	if isAdmitted = wait <= maxNewcomerDebt || a.isRegular.Load(); isAdmitted {
		wait, _ = a.charge(topic, quotas.ProducerByteRate, int64(bytes))
	}
	if isAdmitted && share > 0 { // A topic without a limit must not open the way to one that has it.
		a.isRegular.Store(true)
	}
	if wait == 0 {
		return isAdmitted
	}
	next := &tenantDebt{topic, a.tenants.manager.time() + wait}
	if old := a.debt.Load(); old == nil || old.until < next.until {
		a.debt.Store(next) // Only the actor of the connection sets a debt.
		a.tenants.manager.Throttled(quotas.ProducerByteRate, wait)
	}
	return isAdmitted
}

// Wait returns for how long the connection is muted. That is shorter if the limit has been raised meanwhile.
func (a *TenantAccount) Wait() time.Duration {
	if a == nil {
		return 0
	}
	debt := a.debt.Load()
	if debt == nil {
		return 0
	}
	wait, _ := a.charge(debt.topic, quotas.ProducerByteRate, 0)
	if wait = min(wait, debt.until-a.tenants.manager.time()); wait > 0 {
		return wait
	}
	a.isRegular.Store(true)
	a.debt.CompareAndSwap(debt, nil)
	return 0
}

// Fetched charges the bytes of a response.
func (a *TenantAccount) Fetched(topic string, bytes int64) {
	if wait, _ := a.charge(topic, quotas.ConsumerByteRate, bytes); wait > 0 {
		a.tenants.manager.Throttled(quotas.ConsumerByteRate, wait)
	}
}

// MayFetch returns for how long a topic's records must be delayed, and how many bytes this node may send of
// them in a second. Without a limit that is math.MaxInt32.
func (a *TenantAccount) MayFetch(topic string) (wait time.Duration, bytes int) {
	wait, share := a.charge(topic, quotas.ConsumerByteRate, 0)
	if share == 0 {
		return 0, math.MaxInt32
	}
	return wait, int(min(math.Ceil(share), math.MaxInt32))
}

// charge is flow.charge for the tenant of a topic, if it has one.
func (a *TenantAccount) charge(topic string, k quotas.Key, bytes int64) (wait time.Duration, share float64) {
	if a == nil {
		return 0, 0
	}
	t := a.tenants.read().OfTopic(topic)
	if t == nil {
		return 0, 0
	}
	return a.tenants.use(t.Name).flows[k].charge(a.tenants.manager.time(), limitOf(t, k), bytes)
}
