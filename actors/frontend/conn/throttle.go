package conn

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/actors/quota"
	"github.com/chronik-go/chronik/actors/request/activity"
	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/protocol"
)

// throttle enforces client quotas on a connection, as Kafka does (KIP-219). A response is sent at once and
// carries the throttle time, and the connection is then muted: no further request is read until that time
// has passed. A throttled client therefore holds no memory, and its other connections, such as the one for
// heartbeats, are not muted.
//
//	quota                     charged when                         by
//	producer_byte_rate        a request has been read              the reader
//	consumer_byte_rate        a fetch response is ready            the actor
//	request_percentage        an actor of the connection has       that actor; the next response has
//	                          handled a message                    the throttle time
//	controller_mutation_rate  a request begins                     actors/request; the actor reads the
//	                                                               throttle time from the response
//	connection_creation_rate  a connection begins                  the reader
//	produce rate of a tenant  a request is authorized              actors/request, which knows its topics
//
// A fetch that begins while consumer_byte_rate is exhausted gets an empty response. Other fetches are
// limited to the remaining quota, with a small minimum.
//
// Unlike in Kafka, a connection is unmuted as soon as a changed quota allows it.
type throttle struct {
	manager  *quota.Manager
	tenants  *quota.TenantAccount
	activity *activity.Table
	host     string
	user     atomic.Pointer[string] // the principal; nil before authentication, when no quota applies
	now      func() time.Time
	begun    time.Time
	mutes    [quotas.ConnectionCreationRate + 1]atomic.Pointer[mute] // by quota; nil: not muted by it
	idle     time.Duration
	stop     context.Context // done when the connection closes
	over     context.Context // done when it closes or drains
	end      context.CancelFunc
	busy     atomic.Int64 // nanoseconds of handling time that are not charged yet

	written   quota.Account // used by the reader
	read      quota.Account // this and the next are used by the actor
	processed quota.Account
}

// mute is the time for which one quota keeps a connection from being read.
type mute struct {
	until    time.Duration // since throttle.begun
	clientID string        // of the request that has exceeded the quota
}

func newThrottle(a *Actor) *throttle {
	env := a.shared.Env
	t := &throttle{
		manager: env.Quotas, host: a.client.Host, now: env.Now, begun: env.Now(),
		idle: a.settings.MaxIdle, stop: a.stop, activity: env.Activity, tenants: a.client.Tenants,
		written:   env.Quotas.Account(quotas.ProducerByteRate),
		read:      env.Quotas.Account(quotas.ConsumerByteRate),
		processed: env.Quotas.Account(quotas.RequestPercentage),
	}
	t.over, t.end = context.WithCancel(a.stop)
	if a.config.Authenticator == nil {
		t.identify(a.client.Principal)
	}
	return t
}

// identify sets the principal whose quotas apply.
func (t *throttle) identify(principal string) { t.user.Store(&principal) }

func (t *throttle) who(clientID string) quota.Who { return quota.WhoIs(*t.user.Load(), clientID) }

// pause mutes the connection for wait, unless quota k has muted it for longer already.
func (t *throttle) pause(k quotas.Key, clientID string, wait time.Duration) {
	if wait <= 0 {
		return
	}
	t.manager.Throttled(k, wait)
	t.record(k, clientID, wait)
	next := &mute{until: t.now().Sub(t.begun) + wait, clientID: clientID}
	for {
		old := t.mutes[k].Load()
		if old != nil && t.remaining(k, old) >= wait || t.mutes[k].CompareAndSwap(old, next) {
			return
		}
	}
}

// record notes a delay that can hold a consumer back, for the diagnosis of its group.
func (t *throttle) record(k quotas.Key, clientID string, wait time.Duration) {
	if k == quotas.ProducerByteRate || k == quotas.ControllerMutationRate {
		return
	}
	throttled := activity.Throttle{Client: evidence.NewClient(clientID, t.host), Quota: k}
	if user := t.user.Load(); user != nil {
		throttled.Principal = *user
	}
	t.activity.Throttled(t.now(), throttled, wait)
}

// left returns the remaining throttle time.
func (t *throttle) left() (longest time.Duration) {
	longest = t.tenants.Wait()
	for k := range t.mutes {
		m := t.mutes[k].Load()
		if m == nil {
			continue
		}
		if wait := t.remaining(quotas.Key(k), m); wait > 0 {
			longest = max(longest, wait)
		} else {
			t.mutes[k].CompareAndSwap(m, nil)
		}
	}
	return longest
}

// remaining returns the rest of a mute, which is shorter if its quota has been raised or removed since. A
// connection beyond connection_creation_rate has been refused already, and is closed within a second.
func (t *throttle) remaining(k quotas.Key, m *mute) time.Duration {
	wait := m.until - t.now().Sub(t.begun)
	if wait <= 0 || k == quotas.ConnectionCreationRate {
		return wait
	}
	return min(wait, t.manager.Wait(k, t.who(m.clientID)))
}

// admit charges a new connection to connection_creation_rate. A connection over the quota is closed only
// after the throttle time, so that the client does not reconnect at once.
func (t *throttle) admit() error {
	wait := t.manager.Connect(t.host)
	if wait == 0 {
		return nil
	}
	t.pause(quotas.ConnectionCreationRate, "", wait)
	if err := t.hold(); err != nil {
		return err
	}
	return errConnectionRate
}

// errConnectionRate ends a connection of a host that opens too many.
var errConnectionRate = errors.New("a host opens more connections than its connection_creation_rate allows")

// hold blocks the reader until the connection is unmuted, drains or closes. A client that is throttled for
// longer than MaxIdle is disconnected, as in Kafka.
func (t *throttle) hold() error {
	for idle := t.idle; t.left() > 0 && t.over.Err() == nil; {
		if idle <= 0 {
			return fmt.Errorf("%w: held by a quota for longer than a connection may be idle", os.ErrDeadlineExceeded)
		}
		changed := t.manager.Changed() // before the wait is computed, so that no change is missed
		wait := min(t.left(), idle)
		if t.tenants.Wait() > 0 {
			wait = min(wait, time.Second) // Nothing signals that the limit of a tenant has been raised.
		}
		begun, timer := time.Now(), time.NewTimer(wait)
		select {
		case <-timer.C:
		case <-changed:
		case <-t.over.Done():
		}
		timer.Stop()
		idle -= time.Since(begun)
	}
	if t.stop.Err() != nil {
		return net.ErrClosed
	}
	return nil
}

// arrived charges a produce request to producer_byte_rate.
func (t *throttle) arrived(m *received) {
	if m.sasl != nil {
		return
	}
	if t.manager.Has(quotas.ProducerByteRate) && m.err == nil && kmsg.Key(m.request.Key) == kmsg.Produce {
		id := m.request.ClientID
		t.pause(quotas.ProducerByteRate, id, t.written.Use(t.who(id), float64(m.bytes)))
	}
}

// answer sets the throttle time of a response.
func (t *throttle) answer(to *protocol.Request, body kmsg.Response) {
	response, is := body.(kmsg.ThrottleResponse)
	if !is {
		return
	}
	if told, _ := response.Throttle(); told > 0 {
		t.pause(quotas.ControllerMutationRate, to.ClientID, time.Duration(told)*time.Millisecond)
	}
	t.process(to.ClientID)
	if left := t.left(); left > 0 {
		body.(kmsg.SetThrottleResponse).SetThrottle(millisOf(left))
	}
}

// millisOf converts d to throttle_time_ms. It rounds up, so that a client does not resume too early.
func millisOf(d time.Duration) int32 {
	return int32(min((d+time.Millisecond-1)/time.Millisecond, math.MaxInt32))
}

// fetch lowers the MaxBytes of a fetch to the client's remaining quota. It reports whether the response must
// be empty.
func (t *throttle) fetch(r *protocol.Request) (empty bool) {
	if !t.manager.Has(quotas.ConsumerByteRate) {
		return false
	}
	remaining, wait, limited := t.read.Left(t.who(r.ClientID))
	if !limited {
		return false
	}
	t.pause(quotas.ConsumerByteRate, r.ClientID, wait)
	switch body := r.Body.(type) {
	case *kmsg.FetchRequest:
		body.MaxBytes = int32(min(float64(body.MaxBytes), remaining))
	case *kmsg.ShareFetchRequest:
		body.MaxBytes = int32(min(float64(body.MaxBytes), remaining))
	}
	return wait > 0
}

// fetched charges a fetch response, and writes the throttle time into its frame. A response without records
// is free, or clients that share an exhausted quota would use it up by polling.
func (t *throttle) fetched(to *protocol.Request, frame []byte, size int64) {
	if t.manager.Has(quotas.ConsumerByteRate) && size > int64(len(frame)) {
		t.pause(quotas.ConsumerByteRate, to.ClientID, t.read.Use(t.who(to.ClientID), float64(size)))
	}
	t.process(to.ClientID)
	if left := t.left(); left > 0 {
		at := 8 // behind the length and the correlation id
		if to.Version >= 12 || kmsg.Key(to.Key) == kmsg.ShareFetch {
			at++ // skip the header's empty tagged fields
		}
		binary.BigEndian.PutUint32(frame[at:], uint32(millisOf(left)))
	}
}

// process charges the handling time since the last response to request_percentage.
func (t *throttle) process(clientID string) {
	if spent := t.busy.Load(); spent > 0 && t.user.Load() != nil {
		t.busy.Add(-spent)
		percent := 100 * time.Duration(spent).Seconds()
		t.pause(quotas.RequestPercentage, clientID, t.processed.Use(t.who(clientID), percent))
	}
}

// meteredActor measures the handling time of an actor while any request_percentage quota is set.
type meteredActor struct {
	kit.Actor
	throttle *throttle
}

// Receive implements kit.Actor.
func (a meteredActor) Receive(c *kit.Context) {
	if !a.throttle.manager.Has(quotas.RequestPercentage) {
		a.Actor.Receive(c)
		return
	}
	begun := c.Now()
	a.Actor.Receive(c)
	a.throttle.busy.Add(int64(c.Now().Sub(begun)))
}
