package fetch

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/quota"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/internal/holdings"
	"github.com/chronik-go/chronik/protocol"
)

// maxPartitions limits the partitions of one fetch and of one session. A consumer that reads more than that
// from a single broker gets InvalidRequest; the limit is there for clients that send garbage.
const maxPartitions = 100_000

// maxWaitLimit bounds how long a fetch may wait for data, whatever the client says.
const maxWaitLimit = 5 * time.Minute

// pendingFetch is one Fetch request that is in progress.
type pendingFetch struct {
	number     uint64 // ascending
	slot       uint64
	request    int64 // bytes of memory that it takes while it waits
	header     protocol.Header
	limits     limits
	minBytes   int // bytes that the client waits for
	maxWait    time.Duration
	scope      scope
	items      []item // without the idle partitions
	partitions int    // with them
	bytes      int    // readable at the last read, over all items
	woken      []int  // indexes of the items to check again
	urgent     bool   // a result must be sent immediately
	timer      kit.Timer

	memory   *holdings.Holding // the reservation of request
	reread   bool              // all items must be read again
	extended bool              // the wait was extended for a remote fetch
	waitOver bool              // the fetch may wait no longer, even for a remote fetch
	hurried  bool              // the client has sent another request

	isQueued    bool // it waits for a slot, and has not been read; see catch_up.go
	hardlyWaits bool // the client's MaxWait is below shortWait
}

// newPendingFetch reads the parameters of a request. most is the broker's own bound on a response, in bytes.
func newPendingFetch(number uint64, m Read, r *kmsg.FetchRequest, most int) *pendingFetch {
	w := &pendingFetch{
		number: number, slot: m.Slot, request: m.Bytes, header: m.Request.Header,
		limits: limits{
			version: r.Version, maxBytes: min(max(0, int(r.MaxBytes)), most),
			committed: r.IsolationLevel == 1, rack: r.Rack,
		},
		maxWait: min(time.Duration(max(0, r.MaxWaitMillis))*time.Millisecond, maxWaitLimit),
	}
	w.minBytes, w.hardlyWaits = min(int(r.MinBytes), w.limits.maxBytes), w.maxWait < shortWait
	return w
}

// limitToTenants delays the records of the tenants that have exceeded their throughput, and ends the wait
// when one of them may go on. If all topics have a limit, the response has at most the bytes of one second.
func (w *pendingFetch) limitToTenants(account *quota.TenantAccount) {
	if !account.IsNeeded() {
		return
	}
	topic, wait, most := "", time.Duration(0), 0
	for i := range w.items {
		one := &w.items[i]
		if one.replica == nil {
			continue
		}
		if one.replica.Topic != topic {
			var bytes int
			topic = one.replica.Topic
			wait, bytes = account.MayFetch(topic)
			most = max(most, bytes)
		}
		if one.isDelayed = wait > 0; one.isDelayed {
			w.maxWait = min(w.maxWait, wait)
		}
	}
	if most > 0 {
		w.limits.maxBytes, w.minBytes = min(w.limits.maxBytes, most), min(w.minBytes, most)
	}
}

// throttle returns the throttle time of the response. One millisecond tells a client that its records are
// delayed and not lost. With the real time it would pause for its other topics too.
func (w *pendingFetch) throttle() (millis int32) {
	for i := range w.items {
		if one := &w.items[i]; one.isDelayed && one.offset < one.visibleEnd(w.limits) {
			return 1
		}
	}
	return 0
}

// readPartitions reads all partitions and reports whether the fetch can complete.
func (w *pendingFetch) readPartitions(bounds limits, readTime time.Duration) bool {
	w.bytes, w.urgent = readAll(w.items, bounds, readTime)
	return w.enough() && !w.onlyRemote()
}

func (w *pendingFetch) enough() bool {
	return w.urgent || w.bytes >= w.minBytes || w.maxWait <= 0 || w.partitions == w.unknown()
}

// unknown counts the partitions that do not exist. They alone do not end a wait, as in Kafka: a consumer of
// a deleted topic would otherwise fetch in a tight loop.
func (w *pendingFetch) unknown() int {
	n := 0
	for i := range w.items {
		if w.items[i].unknown() {
			n++
		}
	}
	return n
}

// checkWoken checks the items that were woken and reports whether the fetch can complete now. It only
// estimates sizes. All partitions are read again for the response, in order and within the limits.
func (w *pendingFetch) checkWoken() bool {
	for _, index := range w.woken {
		one := &w.items[index]
		w.bytes -= one.size
		one.measure(w.limits)
		w.bytes += one.size
		w.urgent = w.urgent || one.urgent()
	}
	return w.enough()
}

// release gives back the regions of all items.
func (w *pendingFetch) release() {
	for i := range w.items {
		w.items[i].release()
	}
}

// resolver finds replicas. Neighbours in a request mostly belong to one topic, so it remembers the last.
type resolver struct {
	env     *request.Env
	client  request.Client
	absent  func(k key) (protocol.Code, *partition.Leadership) // why a partition has no replica here
	last    key
	topic   *partition.Topic
	refused protocol.Code // the code for the whole topic, None if the client may read it
}

// item returns the item of an entry.
func (r *resolver) item(e *entry) item {
	if r.topic == nil || r.last.topic != e.topic || r.last.id != e.id {
		r.last = e.key
		r.topic, r.refused = r.find(e.key)
	}
	if r.refused != protocol.None {
		return item{entry: e, params: e.params, env: r.env, result: failed(r.refused)}
	}
	if replica := r.topic.Replica(e.partition); replica != nil {
		return item{entry: e, params: e.params, env: r.env, replica: replica}
	}
	code, leadership := r.absent(e.key)
	return item{entry: e, params: e.params, env: r.env, elsewhere: leadership, result: failed(code)}
}

// find returns the local replicas of a topic, and the authorization error if the client may not read it. An
// unknown topic id passes here and is later reported as unknown. The metadata decides whether a topic exists,
// because the replicas of a deleted topic are still open for a moment after the deletion is acknowledged.
func (r *resolver) find(k key) (found *partition.Topic, refused protocol.Code) {
	name := k.topic
	if described := describe(r.env.Image(), k); described != nil {
		found, name = r.env.Replicas.TopicByID(described.ID), described.Name
	}
	if name == "" {
		return nil, protocol.None
	}
	return found, r.env.Refusal(r.client, acl.Read, acl.Topic(name))
}

// describe returns the topic of a partition as the metadata has it, or nil.
func describe(current *image.Image, k key) *image.Topic {
	if k.topic == "" {
		return current.TopicByID(k.id)
	}
	return current.Topic(k.topic)
}
