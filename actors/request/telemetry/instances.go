package telemetry

import (
	"encoding/base64"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/protocol"
)

// maxInstances is the size of Kafka's cache of client instances.
const maxInstances = 16384

// minInstanceTTL is the lower bound on the expiry of an idle client, which is otherwise three push intervals.
const minInstanceTTL = time.Minute

// String returns the id as Kafka writes it.
func (id InstanceID) String() string { return base64.RawURLEncoding.EncodeToString(id[:]) }

// reserved reports whether no client can have this id: Kafka keeps 0 and 1 for itself.
func (id InstanceID) reserved() bool {
	last := id[len(id)-1]
	id[len(id)-1] = 0
	return id == InstanceID{} && last <= 1
}

// instance is a running client.
type instance struct {
	id           InstanceID
	client       Client
	subscription Subscription
	since        image.ClientMetrics // what the subscription was made from
	asked        time.Time           // the last accepted GetTelemetrySubscriptions
	pushed       time.Time           // the last PushTelemetry that was not early
	lastSeen     time.Time
	refused      protocol.Code // the error code of the last PushTelemetry
	closing      bool
	footprint    capacity.Amount // as the ledger has it
}

// expired reports whether the client has been idle for long enough to be evicted.
func (i *instance) expired(now time.Time) bool {
	return now.Sub(i.lastSeen) >= max(minInstanceTTL, 3*i.subscription.Interval)
}

// ask records a GetTelemetrySubscriptions request and returns its error code. A client whose last push failed
// with an error that requires a new subscription is not throttled.
func (i *instance) ask(now time.Time) protocol.Code {
	last := i.asked
	if i.pushed.After(last) {
		last = i.pushed
	}
	sent := i.refused == protocol.UnknownSubscriptionID || i.refused == protocol.UnsupportedCompressionType
	switch {
	case now.Sub(last) >= i.subscription.Interval:
		i.asked = now
	case !sent:
		return protocol.ThrottlingQuotaExceeded
	}
	i.refused = protocol.None
	return protocol.None
}

// push records a PushTelemetry request and returns its error code. The first push after subscribing may come
// early, because clients add jitter to the first interval.
func (i *instance) push(m *Push, now time.Time) protocol.Code {
	i.refused = i.check(m, now)
	return i.refused
}

func (i *instance) check(m *Push, now time.Time) protocol.Code {
	if i.closing {
		return protocol.InvalidRequest
	}
	i.closing = m.Last
	early := !i.asked.After(i.pushed) && now.Sub(i.pushed) < i.subscription.Interval
	if !early {
		i.pushed = now
	}
	switch {
	case early && !m.Last:
		return protocol.ThrottlingQuotaExceeded
	case m.Subscription != i.subscription.ID:
		return protocol.UnknownSubscriptionID
	case !knownCodec(m.Codec):
		return protocol.UnsupportedCompressionType
	case len(m.Metrics) > MaxPushBytes:
		return protocol.TelemetryTooLarge
	}
	return protocol.None
}

// instances is an LRU cache of client instances.
type instances struct {
	byID    *simplelru.LRU[InstanceID, *instance]
	account *capacity.Account
	ledger  *capacity.Ledger
}

func newInstances(account *capacity.Account) *instances {
	s := &instances{account: account, ledger: account.Open()}
	s.byID, _ = simplelru.NewLRU(maxInstances, func(_ InstanceID, one *instance) { // The size is positive.
		s.ledger.Add(capacity.TelemetryClients, one.client.Host, one.footprint.Negated())
	})
	return s
}

// find returns a client instance with its current subscription, and creates the instance if it is unknown.
// It returns nil if the node has no room for that.
func (s *instances) find(id InstanceID, client *Client, all *subscriptions, now time.Time) *instance {
	one, known := s.byID.Get(id)
	if known && !one.expired(now) {
		if one.since == all.from {
			one.lastSeen = now
			return one
		}
		client = &one.client
	}
	s.byID.Remove(id)
	one = &instance{id: id, client: *client, subscription: all.of(id, client), lastSeen: now}
	const cacheEntryBytes = 150
	one.footprint = capacity.Amount{Count: 1, Bytes: cacheEntryBytes + capacity.SizeOf(one)}
	if s.account.Admit(capacity.TelemetryClients, client.Host, one.footprint.Bytes) != nil {
		return nil
	}
	one.since = all.from // The image owns that memory, so it is set after the measurement.
	s.ledger.Add(capacity.TelemetryClients, client.Host, one.footprint)
	s.byID.Add(id, one)
	return one
}

// sweep removes the expired instances.
func (s *instances) sweep(now time.Time) {
	for _, one := range s.byID.Values() {
		if one.expired(now) {
			s.byID.Remove(one.id)
		}
	}
}
