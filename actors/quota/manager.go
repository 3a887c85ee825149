package quota

import (
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
)

// Options configure a Manager. The zero value is usable.
type Options struct {
	Now     func() time.Time      // the node's clock; nil: time.Now
	Metrics prometheus.Registerer // nil: none
	Window  time.Duration         // Kafka's quota.window.size.seconds; 0: a second
	Windows int                   // Kafka's quota.window.num; 0: 11
}

// Manager is the client quota manager of a node: it tracks usage and computes throttle times. It is safe for
// concurrent use. A nil Manager imposes no limits.
type Manager struct {
	read    func() *quotas.Set
	now     func() time.Time
	begun   time.Time
	table   *table
	rules   [keys]rule
	metrics [keys]metrics
}

// rule has the burst and the maximum throttle time of a quota key. See the package comment.
type rule struct {
	burst       time.Duration
	maxThrottle time.Duration // 0: no limit
}

// New returns a Manager with no usage yet. read must return the current quotas, and must be cheap.
func New(read func() *quotas.Set, o Options) *Manager {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Window <= 0 {
		o.Window = time.Second
	}
	if o.Windows <= 0 {
		o.Windows = 11
	}
	q := &Manager{read: read, now: o.Now, begun: o.Now(), table: newTable()}
	q.rules = [keys]rule{
		quotas.ProducerByteRate:       {burst: o.Window},
		quotas.ConsumerByteRate:       {burst: o.Window},
		quotas.RequestPercentage:      {burst: o.Window, maxThrottle: o.Window},
		quotas.ControllerMutationRate: {burst: time.Duration(o.Windows) * o.Window},
		quotas.ConnectionCreationRate: {
			burst: time.Duration(max(1, o.Windows-1)) * o.Window, maxThrottle: o.Window,
		},
	}
	q.register(o.Metrics)
	return q
}

// Who identifies a client for quota purposes.
type Who struct {
	User     string // name of the principal without its type
	ClientID string
}

// WhoIs returns the quota identity for a principal, such as "User:ann", and a client id. A client id that is
// too long to have its own quota is truncated, to bound the memory of its meter.
func WhoIs(principal, clientID string) Who {
	_, name, _ := strings.Cut(principal, ":")
	if len(clientID) > quotas.MaxName {
		clientID = strings.Clone(clientID[:quotas.MaxName+1])
	}
	return Who{User: name, ClientID: clientID}
}

// Has reports whether the quota k is set for any entity.
func (q *Manager) Has(k quotas.Key) bool { return q != nil && q.read().Has(k) }

// time returns the time since the Manager was created.
func (q *Manager) time() time.Duration { return q.now().Sub(q.begun) }

// Connect charges a new connection to the connection_creation_rate of a host (KIP-612), and returns 0. If
// that would exceed the quota, it returns the throttle time instead, after which the caller should close the
// connection.
func (q *Manager) Connect(host string) time.Duration {
	const k = quotas.ConnectionCreationRate
	for q.Has(k) {
		set, now := q.limits().set, q.time()
		limit, limited := set.LimitOfAddress(host, k)
		if !limited {
			break
		}
		m := q.table.meter(set, entry{limit.Whose, k}, now)
		if m == nil {
			continue
		}
		// The new connection itself has to fit into the burst.
		one := cost(1, limit.Value)
		if over, ok := m.try(now, one, q.rules[k].burst-one); ok {
			return q.delay(k, over)
		}
	}
	return 0
}

// delay returns the throttle time for usage that exceeds the burst by over.
func (q *Manager) delay(k quotas.Key, over time.Duration) time.Duration {
	if over <= 0 {
		return 0
	}
	if maxThrottle := q.rules[k].maxThrottle; maxThrottle > 0 {
		return min(over, maxThrottle)
	}
	return over
}

// cost returns how long amount takes at the rate limit, but at most maxDebt.
func cost(amount, limit float64) time.Duration {
	return time.Duration(min(amount/limit, maxDebt.Seconds()) * float64(time.Second))
}
