package fetcher

import (
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/internal/requests"
)

const (
	// maxWait is how long the source holds a fetch that finds nothing. A new cursor of the lane waits as long.
	maxWait      = 500 * time.Millisecond
	fetchTimeout = 15 * time.Second

	// A lane doubles the size of its responses while they come within fastFetch, and lowers it after an error.
	// So a slow link does not run into fetchTimeout again and again.
	firstFetchBytes = 1 << 20
	leastFetchBytes = 128 << 10
	fastFetch       = fetchTimeout / 5
	// partitionBytes lets several partitions share a large response.
	partitionBytes = 8 << 20
)

// lane is a connection to the broker with its fetch session (KIP-227). A request names only the partitions
// that have moved, so that its cost follows them and not the idle ones.
type lane struct {
	name    string
	limited bool // by the bandwidth limit

	connected   bool
	busy        bool // A request is in flight.
	unchecked   bool // It may have cursors at that step.
	checkedLast bool // Its last requests were a check, and no fetch.
	failures    int
	retryAt     time.Time
	size        int32
	uncommitted int // bytes
	// confirmed is when the last fetch was sent whose response left out only unchanged partitions.
	confirmed atomic.Int64

	session, epoch int32 // Epoch 0 sends all partitions and opens a new session.
	fetching       int   // cursors at that step
	withoutID      int   // those whose topic has no id
	moved          []*cursor
	left           map[site.Place]image.TopicID
	rotation       int
}

func (l *lane) add(p *cursor) {
	if l.fetching++; p.SourceID.IsZero() {
		l.withoutID++
	}
	// The source still has the partition in its session, and would say nothing about it until it changes.
	if _, wasIn := l.left[p.place]; wasIn {
		l.epoch = 0
	}
	delete(l.left, p.place)
	l.moved = append(l.moved, p)
}

func (l *lane) remove(p *cursor) {
	if l.fetching--; p.SourceID.IsZero() {
		l.withoutID--
	}
	if l.left == nil {
		l.left = map[site.Place]image.TopicID{}
	}
	l.left[p.place] = p.SourceID
}

// request returns the next fetch. all returns the cursors of the session.
func (l *lane) request(bytes int32, all func() []*cursor) *kmsg.FetchRequest {
	r := kmsg.NewPtrFetchRequest()
	r.SessionID, r.SessionEpoch = l.session, l.epoch
	r.MaxWaitMillis, r.MinBytes, r.MaxBytes = int32(maxWait.Milliseconds()), 1, bytes
	listed := l.moved
	if l.epoch == 0 { // A broker without sessions serves the first partitions first, so they take turns.
		listed, l.left = all(), nil
		l.rotation = (l.rotation + 1) % len(listed)
		listed = slices.Concat(listed[l.rotation:], listed[:l.rotation])
	}
	for _, p := range listed {
		if p.step != fetching {
			continue
		}
		topic := requests.Topic{Name: p.place.Topic, ID: p.SourceID}
		asked := requests.AddFetched(r, topic, p.place.Partition, int64(p.tail.position()), partitionBytes)
		asked.CurrentLeaderEpoch = p.SourceEpoch
	}
	for _, place := range slices.SortedFunc(maps.Keys(l.left), site.Place.Compare) {
		r.ForgottenTopics = append(r.ForgottenTopics, kmsg.FetchRequestForgottenTopic{
			Topic: place.Topic, TopicID: l.left[place], Partitions: []int32{place.Partition},
		})
	}
	clear(l.moved)
	l.moved, l.left = l.moved[:0], nil
	return r
}

// answered goes on with the session of a response, if the broker keeps one.
func (l *lane) answered(response *kmsg.FetchResponse, took time.Duration, most int32) {
	if l.session, l.epoch = response.SessionID, max(l.epoch+1, 1); l.session == 0 { // The epoch wraps to 1.
		l.epoch = 0
	}
	if l.failures = 0; took < fastFetch {
		l.size = min(2*l.size, most)
	}
}
