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
	"github.com/chronik-go/chronik/protocol"
)

// throttle holds a client to its quotas, as Kafka does (KIP-219): requests are answered at once, the
// answers say how long the client should wait, and until then its connection is read no further. What has
// been read is answered, so a client that waits holds no memory, and its other connections, such as the one
// for heartbeats, go on.
//
//	quota                     counted when                         by
//	producer_byte_rate        a request has been read              the reader
//	consumer_byte_rate        an answer leaves                     the actor
//	request_percentage        a turn of the connection's actors    those actors; the next answer says it
//	                          ends
//	controller_mutation_rate  a request begins, in actors/request  the actor takes it from the answer
//	connection_creation_rate  a connection begins                  the reader
//
// A fetch that begins when consumer_byte_rate is used up gets an empty answer, and others get no more than
// the quota has left, or a little if that is next to nothing.
//
// Unlike in Kafka, a muted connection goes on as soon as a changed quota allows it.
type throttle struct {
	book  *quota.Book
	host  string
	user  atomic.Pointer[string] // the principal; nil before the login, when no quota counts
	now   func() time.Time
	begun time.Time
	mutes [quotas.ConnectionCreationRate + 1]atomic.Pointer[mute] // by quota; nil: not muted by it
	idle  time.Duration
	stop  context.Context // done when the connection closes
	over  context.Context // or when it drains
	end   context.CancelFunc
	busy  atomic.Int64 // nanoseconds of turns that were not counted yet

	written   quota.Account // of the reader
	read      quota.Account // this and the next of the actor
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
		book: env.Quotas, host: a.client.Host, now: env.Now, begun: env.Now(),
		idle: a.settings.MaxIdle, stop: a.stop,
		written:   env.Quotas.Account(quotas.ProducerByteRate),
		read:      env.Quotas.Account(quotas.ConsumerByteRate),
		processed: env.Quotas.Account(quotas.RequestPercentage),
	}
	t.over, t.end = context.WithCancel(a.stop)
	if a.door.Logins == nil {
		t.identify(a.client.Principal)
	}
	return t
}

// identify says who the client is.
func (t *throttle) identify(principal string) { t.user.Store(&principal) }

func (t *throttle) who(clientID string) quota.Who { return quota.WhoIs(*t.user.Load(), clientID) }

// pause holds the client for some time from now, unless it is held for longer.
func (t *throttle) pause(k quotas.Key, clientID string, wait time.Duration) {
	if wait <= 0 {
		return
	}
	t.book.Throttled(k, wait)
	next := &mute{until: t.now().Sub(t.begun) + wait, clientID: clientID}
	for {
		old := t.mutes[k].Load()
		if old != nil && t.remaining(k, old) >= wait || t.mutes[k].CompareAndSwap(old, next) {
			return
		}
	}
}

// left returns how long the client is still held.
func (t *throttle) left() (longest time.Duration) {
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
	return min(wait, t.book.Wait(k, t.who(m.clientID)))
}

// admit counts a new connection, before anything is done for it. One too many is closed, but late, so that
// the client does not come again at once.
func (t *throttle) admit() error {
	wait := t.book.Connect(t.host)
	if wait == 0 {
		return nil
	}
	t.pause(quotas.ConnectionCreationRate, "", wait)
	if err := t.hold(); err != nil {
		return err
	}
	return errTooOften
}

// errTooOften ends a connection of a host that opens too many.
var errTooOften = errors.New("a host opens more connections than its connection_creation_rate allows")

// hold lets the reader wait until the client may go on, the connection drains, or it is closed. A client
// that is held for longer than a connection may be idle is disconnected, as in Kafka.
func (t *throttle) hold() error {
	for idle := t.idle; t.left() > 0 && t.over.Err() == nil; {
		if idle <= 0 {
			return fmt.Errorf("%w: held by a quota for longer than a connection may be idle", os.ErrDeadlineExceeded)
		}
		changed := t.book.Changed() // before the wait is computed, so that no change is missed
		begun, timer := time.Now(), time.NewTimer(min(t.left(), idle))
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

// arrived counts a request that the reader has read.
func (t *throttle) arrived(m *received) {
	if m.greeting != nil {
		return
	}
	if t.book.Has(quotas.ProducerByteRate) && m.err == nil && kmsg.Key(m.request.Key) == kmsg.Produce {
		id := m.request.ClientID
		t.pause(quotas.ProducerByteRate, id, t.written.Use(t.who(id), float64(m.bytes)))
	}
}

// answer puts into a response how long the client is held.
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

// millisOf rounds up, so that nobody comes too early, and counts no further than clients do.
func millisOf(d time.Duration) int32 {
	return int32(min((d+time.Millisecond-1)/time.Millisecond, math.MaxInt32))
}

// fetch lowers what a fetch may return to what the client has left. empty says that this is nothing.
func (t *throttle) fetch(r *protocol.Request) (empty bool) {
	if !t.book.Has(quotas.ConsumerByteRate) {
		return false
	}
	room, wait, limited := t.read.Left(t.who(r.ClientID))
	if !limited {
		return false
	}
	t.pause(quotas.ConsumerByteRate, r.ClientID, wait)
	switch body := r.Body.(type) {
	case *kmsg.FetchRequest:
		body.MaxBytes = int32(min(float64(body.MaxBytes), room))
	case *kmsg.ShareFetchRequest:
		body.MaxBytes = int32(min(float64(body.MaxBytes), room))
	}
	return wait > 0
}

// fetched counts the answer to a fetch, and puts into it how long the client is held. An answer without
// records does not count: clients that wait for the same quota would use it up with their questions.
func (t *throttle) fetched(to *protocol.Request, frame []byte, size int64) {
	if t.book.Has(quotas.ConsumerByteRate) && size > int64(len(frame)) {
		t.pause(quotas.ConsumerByteRate, to.ClientID, t.read.Use(t.who(to.ClientID), float64(size)))
	}
	t.process(to.ClientID)
	if left := t.left(); left > 0 {
		at := 8 // behind the length and the correlation id
		if to.Version >= 12 || kmsg.Key(to.Key) == kmsg.ShareFetch {
			at++ // the header has tagged fields, none
		}
		binary.BigEndian.PutUint32(frame[at:], uint32(millisOf(left)))
	}
}

// process counts the time that the actors have taken since the last answer.
func (t *throttle) process(clientID string) {
	if spent := t.busy.Load(); spent > 0 && t.user.Load() != nil {
		t.busy.Add(-spent)
		percent := 100 * time.Duration(spent).Seconds()
		t.pause(quotas.RequestPercentage, clientID, t.processed.Use(t.who(clientID), percent))
	}
}

// metered returns the spec of an actor of the connection whose turns count, while anybody is held to a
// percentage.
func (t *throttle) metered(spec kit.Spec) kit.Spec {
	made := spec.New
	spec.New = func() kit.Actor { return meteredActor{made(), t} }
	return spec
}

type meteredActor struct {
	kit.Actor
	throttle *throttle
}

// Receive implements kit.Actor.
func (a meteredActor) Receive(c *kit.Context) {
	if !a.throttle.book.Has(quotas.RequestPercentage) {
		a.Actor.Receive(c)
		return
	}
	begun := c.Now()
	a.Actor.Receive(c)
	a.throttle.busy.Add(int64(c.Now().Sub(begun)))
}
