package quota

import (
	"math"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
)

// TenantAccount charges the traffic of one connection to the tenants that own its topics. Callers charge only
// what they have authorized, so that nobody else can use up a tenant's throughput. It is safe for concurrent
// use. A nil TenantAccount counts nothing.
type TenantAccount struct {
	tenants *Tenants
	debt    atomic.Pointer[tenantDebt] // nil unless the connection is throttled
}

// tenantDebt is the reason for which a connection is throttled.
type tenantDebt struct {
	topic string
	key   quotas.Key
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

// Produced charges the bytes of a batch, which each of the replicas stores.
func (a *TenantAccount) Produced(topic string, bytes, replicas int) {
	if u, _ := a.charge(topic, quotas.ProducerByteRate, int64(bytes)); u != nil {
		u.written.Add(int64(bytes * replicas))
	}
}

// Fetched charges the bytes of a response.
func (a *TenantAccount) Fetched(topic string, bytes int64) {
	a.charge(topic, quotas.ConsumerByteRate, bytes)
}

// MayFetch returns how many bytes a response with records of a topic may have: those of one second.
func (a *TenantAccount) MayFetch(topic string) int {
	if _, share := a.charge(topic, quotas.ConsumerByteRate, 0); share > 0 {
		return int(min(math.Ceil(share), math.MaxInt32))
	}
	return math.MaxInt32
}

// charge returns a nil use if the topic has no tenant, and else also this node's share of the limit.
func (a *TenantAccount) charge(topic string, k quotas.Key, bytes int64) (_ *use, share float64) {
	if a == nil {
		return nil, 0
	}
	t := a.tenants.read().OfTopic(topic)
	if t == nil {
		return nil, 0
	}
	u, now := a.tenants.use(t.Name), a.tenants.manager.time()
	wait, share := u.flows[k].charge(now, limitOf(t, k), bytes)
	for wait > 0 {
		old := a.debt.Load()
		if old != nil && old.until >= now+wait {
			break
		}
		if a.debt.CompareAndSwap(old, &tenantDebt{topic, k, now + wait}) {
			if old == nil {
				a.tenants.manager.Throttled(k, wait)
			}
			break
		}
	}
	return u, share
}

// Wait returns the throttle time of the connection. It is shorter if the limit has been raised meanwhile.
func (a *TenantAccount) Wait() (wait time.Duration) {
	if a == nil {
		return 0
	}
	debt := a.debt.Load()
	if debt == nil {
		return 0
	}
	now := a.tenants.manager.time()
	if t := a.tenants.read().OfTopic(debt.topic); t != nil && now < debt.until {
		wait, _ = a.tenants.use(t.Name).flows[debt.key].charge(now, limitOf(t, debt.key), 0)
	}
	if wait == 0 {
		a.debt.CompareAndSwap(debt, nil)
		return 0
	}
	return min(wait, debt.until-now)
}
