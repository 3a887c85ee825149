package registry

import (
	"context"
	"fmt"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/wal"
)

// RequestTimeout is the longest time until a Sync or an Append is answered. It leaves room for an election.
const RequestTimeout = 10 * time.Second

const (
	callTimeout  = 3 * time.Second        // After this time, a call is repeated.
	retryPause   = 20 * time.Millisecond  // between a failed call and its repetition
	pollInterval = 500 * time.Millisecond // how far a node without a replica lags if nobody sends Sync
	maxSyncs     = 4096                   // Further waiting requests get ErrBusy.
	maxAppends   = 16                     // Further waiting requests get ErrBusy.
)

// Options are the parts of the node that the actors of this package work with.
type Options struct {
	Node      int32
	Store     *Store
	Image     func() *image.Image // It must have caught up with the cluster once.
	Static    map[string]string   // the configs of the configuration file, by Kafka's names
	Replicas  *partition.Table
	Leaders   *partition.Leaders
	Links     link.Links // nil on a node without peers
	Metadata  kit.Address
	LogServer kit.Address // this node's actor of LogServerSpec
	// MaxMessageBytes is the max.message.bytes with which the topic is created.
	MaxMessageBytes int64
	CacheBytes      int64 // see catalog.Builder.SetCacheBytes
	Log             zerolog.Logger
}

// replica returns this node's replica of the topic, or nil unless it is open and belongs to the given group.
func (o *Options) replica(group wal.GroupID) *partition.Replica {
	replica := o.Replicas.Lookup(Topic, 0)
	if replica == nil || replica.Group != group || replica.View() == nil || replica.Offline() {
		return nil
	}
	return replica
}

// Actor follows the topic, and serves Sync and Append. See the package comment for its card.
type Actor struct {
	options   Options
	image     *image.Image
	topic     *image.Topic    // nil if the image has none
	partition image.Partition // zero if the image has no topic
	log       follower
	gaps      idGaps

	syncs   []*pendingSync
	appends []*pendingAppend

	calls     map[uint64]pendingCall
	lastToken uint64
	backoff   kit.Reminder // It is set after a call has failed.
	lastErr   error        // of the last call for a request, to explain a timeout
}

// pendingCall is a request to a replica or to the controller that waits for its response.
type pendingCall struct {
	then  func(*kit.Context, response)
	timer kit.Timer
}

// Spec returns how to spawn the actor at the address of options.Store.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		Log: &options.Log,
		New: func() kit.Actor {
			return &Actor{options: options, calls: map[uint64]pendingCall{}, log: newFollower(0, options.CacheBytes)}
		},
		Hang: kit.HangPolicy{Then: kit.Replace},
	}
}

// Receive implements kit.Actor. The handlers only record what has happened, and advance acts on it.
func (a *Actor) Receive(c *kit.Context) {
	c.Guard(a.refreshImage)
	switch m := c.Message().(type) {
	case kit.Started:
		c.Every(pollInterval, poll{})
	case Sync:
		a.onSync(c, m)
	case Append:
		a.onAppend(c, m)
	case Yield:
		a.yield(c)
	case link.Returned:
		a.onResponse(c, m.Token, responseOf(m))
	case link.Answer:
		a.onResponse(c, m.Token, responseOf(link.Returned(m)))
		releaseBuffer(m.Body)
	case metadata.Submitted:
		a.onResponse(c, m.Token, response{err: m.Err})
	case callExpired:
		a.onResponse(c, m.token, response{err: link.ErrTimeout})
	case partition.Woken:
		a.log.readDue = true
	case poll:
		a.onPoll(c)
	case resume:
		a.backoff.Stop()
	case syncExpired:
		m.sync.finish(Snapshot{}, a.timeoutError())
	case appendExpired:
		m.append.fail(a.timeoutError())
	case kit.Stopping, kit.Stopped:
		a.onStopping()
		return
	}
	a.advance(c)
}

// advance publishes the state, answers the requests that it satisfies, and starts the calls that are due.
func (a *Actor) advance(c *kit.Context) {
	a.refreshGaps()
	a.publish(c)
	a.maybeRecordTopicID(c)
	a.answerSyncs()
	a.answerAppends(c)
	if !a.backoff.IsSet() {
		a.maybeRead(c)
		a.maybeConfirm(c)
		a.maybeStoreGaps(c)
		a.sendAppends(c)
	}
}

// refreshImage takes the newest metadata image, and starts over if the topic has another log than before.
func (a *Actor) refreshImage() {
	before := a.topic
	a.image = a.options.Image()
	a.topic = a.image.Topic(Topic)
	a.partition, _ = a.topic.Partition(0)
	switch {
	case a.partition.Group != a.log.group:
		a.startOver()
	case acceptedOrigin(a.topic) != acceptedOrigin(before):
		a.discardState()
	}
}

// expect registers a call and returns its token. The function then runs at most once.
func (a *Actor) expect(c *kit.Context, then func(*kit.Context, response)) uint64 {
	a.lastToken++
	a.calls[a.lastToken] = pendingCall{then, c.After(callTimeout, callExpired{a.lastToken})}
	return a.lastToken
}

// call sends a request to the log server of a node, which may be this one.
func (a *Actor) call(
	c *kit.Context, node int32, header requestHeader, payload []byte, then func(*kit.Context, response),
) {
	switch request, token := (frame[requestHeader]{header, payload}), a.expect(c, then); {
	case node == a.options.Node:
		logMethod.SendLocal(a.options.LogServer, node, request, c.Self(), token)
	case node == partition.NoLeader || a.options.Links == nil:
		c.Self().Tell(link.Returned{Token: token, Err: errNoLeader})
	default:
		logMethod.Send(a.options.Links, node, request, c.Self(), token)
	}
}

// submit sends a request to the controller.
func (a *Actor) submit(c *kit.Context, request any, then func(*kit.Context, response)) {
	metadata.Call(a.options.Metadata, 0, metadata.Submit{
		Request: request, Timeout: callTimeout, ReplyTo: c.Self(), Token: a.expect(c, then),
	})
}

func (a *Actor) onResponse(c *kit.Context, token uint64, r response) {
	if call, waits := a.calls[token]; waits {
		delete(a.calls, token)
		call.timer.Stop()
		call.then(c, r)
	}
}

// pause delays the next calls after a failed one.
func (a *Actor) pause(c *kit.Context, err error) {
	a.lastErr = err
	if !a.backoff.IsSet() {
		a.backoff.Set(c, retryPause, resume{})
	}
}

func (a *Actor) leader() int32 {
	return a.options.Leaders.Newest(a.log.group, a.options.replica(a.log.group), a.options.Node).Node
}

func (a *Actor) timeoutError() error {
	if a.lastErr == nil {
		return fmt.Errorf("%w: %w", ErrLoading, context.DeadlineExceeded)
	}
	return fmt.Errorf("the schema registry is unavailable (%v): %w", a.lastErr, context.DeadlineExceeded)
}

func (a *Actor) onStopping() {
	for _, one := range a.syncs {
		one.finish(Snapshot{}, kit.ErrStopped)
	}
	for _, one := range a.appends {
		one.fail(kit.ErrOutcomeUnknown)
	}
}
