package quota

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
)

// A tenant's throughput has a limit for the whole cluster, and no node knows what the others serve right now.
// So each node has two meters for it. One runs at the node's share of the limit, which follows from the
// traffic of the last second, and keeps clients at an even pace. The other runs at the whole limit and is
// also charged with the traffic of the other nodes, so that the limit holds for clients that move between
// nodes.
const (
	shareBurst = time.Second
	totalBurst = 4 * time.Second // more than the time until the other nodes' traffic is known
)

// directions is the number of quota keys that tenants have: ProducerByteRate and ConsumerByteRate.
const directions = quotas.ConsumerByteRate + 1

// Counts is what one node tells the others of a tenant.
type Counts struct {
	// Stored is the size of the partitions that the node leads, with all their replicas.
	Stored int64 `json:"stored,omitempty"`
	// Moved has the bytes that clients have produced and fetched since the node's process began.
	Moved [directions]int64 `json:"moved,omitzero"`
}

// Report is what one node tells the others. It is empty while the cluster has no tenants.
type Report struct {
	At     time.Duration     `json:"at"` // since the node's process began
	Counts map[string]Counts `json:"counts"`
}

// Tenants measures the storage and the throughput of all tenants. It is safe for concurrent use. A nil
// Tenants imposes no limits.
type Tenants struct {
	manager *Manager
	read    func() tenants.Set
	uses    sync.Map // from the name of a tenant to its *use

	mutex sync.Mutex
	peers map[uint64]Report // at the last Update
}

// NewTenants returns the Tenants of a node. read must return the current tenants, and must be cheap.
func NewTenants(manager *Manager, read func() tenants.Set) *Tenants {
	return &Tenants{manager: manager, read: read}
}

// use is the usage of one tenant.
type use struct {
	stored  atomic.Int64 // in the cluster at the last Update
	written atomic.Int64 // at this node since then, with all replicas
	flows   [directions]flow
}

// flow is the traffic of one tenant in one direction.
type flow struct {
	mutex        sync.Mutex
	share, total *meter // nil without a limit
	moved        int64  // at this node
	counted      int64  // moved at the last Update
	recent       int64  // in the cluster, between the last two calls of Update
}

func (l *Tenants) use(name string) *use {
	found, known := l.uses.Load(name)
	if !known {
		found, _ = l.uses.LoadOrStore(name, new(use))
	}
	return found.(*use)
}

func limitOf(t *tenants.Tenant, k quotas.Key) float64 {
	if k == quotas.ProducerByteRate {
		return float64(t.ProduceRate)
	}
	return float64(t.ConsumeRate)
}

// IsFull reports whether a tenant has used up its storage.
func (l *Tenants) IsFull(t *tenants.Tenant) bool {
	if l == nil || t.Storage == 0 {
		return false
	}
	u := l.use(t.Name)
	return u.stored.Load()+u.written.Load() >= t.Storage
}

// Stored counts bytes that are being written to a topic, with all replicas, until the next Update measures
// them.
func (l *Tenants) Stored(topic string, bytes int) {
	if l == nil {
		return
	}
	if t := l.read().OfTopic(topic); t != nil {
		l.use(t.Name).written.Add(int64(bytes))
	}
}

// Complete returns the usage of a tenant with its storage and its throughput.
func (l *Tenants) Complete(t *tenants.Tenant, usage tenants.Usage) tenants.Usage {
	if l == nil {
		return usage
	}
	u := l.use(t.Name)
	usage.Storage = u.stored.Load() + u.written.Load()
	for k, rate := range [directions]*int64{&usage.ProduceRate, &usage.ConsumeRate} {
		u.flows[k].mutex.Lock()
		*rate = u.flows[k].recent
		u.flows[k].mutex.Unlock()
	}
	return usage
}

// Update is called once a second with the latest reports of the nodes that run, by the instance of their
// process. measure returns Counts.Stored for this node. The result is the report of this node.
func (l *Tenants) Update(peers map[uint64]Report, measure func(*tenants.Tenant) int64) (own Report) {
	if l == nil {
		return own
	}
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if all := l.read(); len(all) > 0 {
		own = Report{l.manager.time(), make(map[string]Counts, len(all))}
		for _, t := range all {
			own.Counts[t.Name] = l.update(t, peers, measure)
		}
	}
	for name := range l.uses.Range {
		if _, exists := own.Counts[name.(string)]; !exists {
			l.uses.Delete(name)
		}
	}
	l.peers = peers
	return own
}

// remote is the traffic of the other nodes since the last Update.
type remote struct {
	bytes, busyNodes int64
	span             time.Duration // in which it has moved: more than a second if reports were late
}

func (l *Tenants) update(t *tenants.Tenant, peers map[uint64]Report, measure func(*tenants.Tenant) int64,
) (own Counts) {
	u := l.use(t.Name)
	written := u.written.Load()
	own.Stored = measure(t)
	stored := own.Stored
	var elsewhere [directions]remote
	for instance, now := range peers {
		stored += now.Counts[t.Name].Stored
		before, known := l.peers[instance] // The first report of a peer has all its past traffic.
		for k := range elsewhere {
			if moved := now.Counts[t.Name].Moved[k] - before.Counts[t.Name].Moved[k]; known && moved > 0 {
				elsewhere[k].bytes += moved
				elsewhere[k].busyNodes++
				if before.At > 0 {
					elsewhere[k].span = max(elsewhere[k].span, now.At-before.At)
				}
			}
		}
	}
	u.stored.Store(stored)
	u.written.Add(-written)
	for k := range directions {
		own.Moved[k] = u.flows[k].update(l.manager.time(), limitOf(t, k), elsewhere[k])
	}
	return own
}

// update takes the traffic of the other nodes, and returns that of this node since its start.
func (f *flow) update(now time.Duration, limit float64, elsewhere remote) int64 {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	late := max(0, elsewhere.span-time.Second)
	rate := float64(elsewhere.bytes) / (time.Second + late).Seconds()
	f.recent, f.counted = f.moved-f.counted+int64(rate), f.moved
	if f.follow(now, limit) {
		f.total.charge(now-late, cost(float64(elsewhere.bytes), limit), totalBurst)
		f.share = f.share.successor(now, max(limit-rate, limit/float64(elsewhere.busyNodes+1)))
	}
	return f.moved
}

// follow converts the meters to a limit, and reports whether there is one. The caller holds the mutex.
func (f *flow) follow(now time.Duration, limit float64) bool {
	switch {
	case limit == 0:
		f.share, f.total = nil, nil
	case f.total == nil:
		f.share, f.total = &meter{rate: limit}, &meter{rate: limit}
	case f.total.rate != limit:
		f.share, f.total = f.share.successor(now, f.share.rate*limit/f.total.rate), f.total.successor(now, limit)
	}
	return limit > 0
}

// charge adds bytes to the traffic. It returns the throttle time, and this node's share of the limit.
// Without a limit both are 0.
func (f *flow) charge(now time.Duration, limit float64, bytes int64) (wait time.Duration, share float64) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if f.moved += bytes; !f.follow(now, limit) {
		return 0, 0
	}
	if bytes > 0 {
		f.share.charge(now, cost(float64(bytes), f.share.rate), shareBurst)
		f.total.charge(now, cost(float64(bytes), limit), totalBurst)
	}
	paid := max(time.Duration(f.share.paid.Load())-shareBurst, time.Duration(f.total.paid.Load())-totalBurst)
	return max(0, paid-now), f.share.rate
}
