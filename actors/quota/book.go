package quota

import (
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
)

// Options say how to measure. The zero value is usable.
type Options struct {
	Now     func() time.Time      // the node's clock; nil: time.Now
	Metrics prometheus.Registerer // nil: none
	Window  time.Duration         // Kafka's quota.window.size.seconds; 0: a second
	Windows int                   // Kafka's quota.window.num; 0: 11
}

// Book knows what the clients of a node have used. Any goroutine may use it. Nil holds nobody to anything.
type Book struct {
	read    func() *quotas.Set
	now     func() time.Time
	begun   time.Time
	table   *table
	rules   [keys]rule
	metrics [keys]metrics
}

// rule is what a key allows beside its rate, see the package comment.
type rule struct {
	credit  time.Duration
	longest time.Duration // delay; 0: as long as it takes
}

// New returns a Book with nothing used yet. The function returns the newest limits, at little cost.
func New(read func() *quotas.Set, o Options) *Book {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Window <= 0 {
		o.Window = time.Second
	}
	if o.Windows <= 0 {
		o.Windows = 11
	}
	b := &Book{read: read, now: o.Now, begun: o.Now(), table: newTable()}
	b.rules = [keys]rule{
		quotas.ProducerByteRate:       {credit: o.Window},
		quotas.ConsumerByteRate:       {credit: o.Window},
		quotas.RequestPercentage:      {credit: o.Window, longest: o.Window},
		quotas.ControllerMutationRate: {credit: time.Duration(o.Windows) * o.Window},
		quotas.ConnectionCreationRate: {
			credit: time.Duration(max(1, o.Windows-1)) * o.Window, longest: o.Window,
		},
	}
	b.register(o.Metrics)
	return b
}

// Who is who uses something.
type Who struct {
	User     string // name of the principal without its type
	ClientID string
}

// WhoIs returns who a client is by its principal, such as "User:ann", and its client id. One that is too long
// to have limits of its own is cut, since there may be a meter for each.
func WhoIs(principal, clientID string) Who {
	_, name, _ := strings.Cut(principal, ":")
	if len(clientID) > quotas.MaxName {
		clientID = strings.Clone(clientID[:quotas.MaxName+1])
	}
	return Who{User: name, ClientID: clientID}
}

// Has tells whether anybody is held to a limit of a key.
func (b *Book) Has(k quotas.Key) bool { return b != nil && b.read().Has(k) }

// time returns how long ago the Book began.
func (b *Book) time() time.Duration { return b.now().Sub(b.begun) }

// Connect counts a new connection from a host, unless there are too many: then it returns how long the next
// one should wait, and the connection should end after that time.
func (b *Book) Connect(host string) time.Duration {
	const k = quotas.ConnectionCreationRate
	for b.Has(k) {
		set, now := b.limits().set, b.time()
		limit, limited := set.LimitOfAddress(host, k)
		if !limited {
			break
		}
		m := b.table.meter(set, entry{limit.Whose, k}, now)
		if m == nil {
			continue
		}
		// This connection has to be within the credit too.
		one := cost(1, limit.Value)
		if over, ok := m.try(now, one, b.rules[k].credit-one); ok {
			return b.delay(k, over)
		}
	}
	return 0
}

// delay returns how long somebody has to wait who has used more than the credit.
func (b *Book) delay(k quotas.Key, over time.Duration) time.Duration {
	if over <= 0 {
		return 0
	}
	if longest := b.rules[k].longest; longest > 0 {
		return min(over, longest)
	}
	return over
}

// cost returns the time in which a limit allows an amount, at most maxDebt.
func cost(amount, limit float64) time.Duration {
	return time.Duration(min(amount/limit, maxDebt.Seconds()) * float64(time.Second))
}
