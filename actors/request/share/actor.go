package share

import (
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/shares/sharepartition"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/internal/holdings"
	"github.com/chronik-go/chronik/protocol"
)

// Actor serves the share requests of one connection. See the package comment for its card.
type Actor struct {
	self      kit.Address
	env       *request.Env
	shared    *Sessions
	client    request.Client
	sessions  []*session                   // mostly one
	parts     map[uint64]*sessionPartition // by token
	last      uint64                       // the latest partition token or request number
	pending   *pendingRequest              // the request in progress, or nil
	queue     []Request                    // later requests; the connection limits their number
	finishing bool
	reports   bool // see Request.Reports
	ledger    *capacity.Ledger
	holdings  holdings.Set // is released only if the actor is replaced
}

// Spec returns how to spawn the actor of a client's connection.
func Spec(env *request.Env, shared *Sessions, client request.Client, log *zerolog.Logger) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{env: env, shared: shared, client: client, parts: map[uint64]*sessionPartition{}}
		},
		Log:  log,
		Hang: kit.HangPolicy{Then: kit.Replace, Affects: kit.OneCaller, Disk: true},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case Request:
		a.onRequest(c, m)
	case sharepartition.Acquired:
		a.onAcquired(c, m)
	case sharepartition.Ready:
		a.onReady(c, m)
	case sharepartition.Acknowledged:
		a.onAcknowledged(c, m)
	case expired:
		a.onExpired(c, m)
	case fetch.Reauthenticated:
		a.client = m.Client
	case fetch.Hurry:
		a.hurry(c)
	case fetch.Finish:
		a.finishing = true
		a.hurry(c)
	case kit.Terminated:
		a.onTerminated(c, m.Who)
	case kit.Stopping:
		a.onStopping()
	}
}

func (a *Actor) onStarted(c *kit.Context) {
	a.self = c.Self()
	a.ledger = a.shared.Account.Open()
	c.OnReplace(a.holdings.Close)
	c.OnReplace(a.ledger.Close)
}

func (a *Actor) onRequest(c *kit.Context, m Request) {
	if a.pending != nil {
		a.queue = append(a.queue, m)
		a.hurry(c)
		return
	}
	a.begin(c, m)
}

// begin starts to serve a request.
func (a *Actor) begin(c *kit.Context, m Request) {
	a.last++
	a.pending = &pendingRequest{number: a.last, slot: m.Slot, header: m.Request.Header, injected: m.Injected}
	a.reports = m.Reports
	switch r := m.Request.Body.(type) {
	case *kmsg.ShareFetchRequest:
		a.pending.code = a.beginFetch(r, m.Empty)
		a.recordPoll(c.Now(), a.pending)
	case *kmsg.ShareAcknowledgeRequest:
		a.pending.code = a.beginAcknowledge(r)
	}
	a.advance(c)
}

// hurry ends the wait for records of the request in progress.
func (a *Actor) hurry(c *kit.Context) {
	if a.pending != nil {
		a.pending.waitOver = true
		a.advance(c)
	}
}

func (a *Actor) onExpired(c *kit.Context, m expired) {
	if a.pending != nil && a.pending.number == m.pending {
		a.pending.waitOver = true
		a.advance(c)
	}
}

// beginFetch validates a ShareFetch, forwards its acknowledgements and sets its limits. It returns the
// top-level error code.
func (a *Actor) beginFetch(r *kmsg.ShareFetchRequest, empty bool) protocol.Code {
	group, member, code := a.check(r.GroupID, r.MemberID)
	w := a.pending
	switch {
	case code != protocol.None:
		return code
	case r.IsRenewAck && r.MaxBytes|r.MinBytes|r.MaxRecords|r.MaxWaitMillis != 0:
		return protocol.InvalidRequest // a request that renews locks must not fetch (KIP-1222)
	case partitionCount(r) > maxPartitions:
		return protocol.InvalidRequest
	}
	batches := batchesOf(r)
	if r.ShareSessionEpoch == openingEpoch && len(batches) > 0 {
		return protocol.InvalidRequest
	}
	w.maxWait = min(time.Duration(max(0, r.MaxWaitMillis))*time.Millisecond, maxWaitLimit)
	if w.session, code = a.resolveSession(group, member, r.ShareSessionEpoch, true); code != protocol.None {
		w.delayError = code == protocol.ShareSessionLimitReached
		return code
	}
	w.session.update(r, a.assignToken)
	if code = a.admitSession(w.session); code != protocol.None {
		a.closeSession(w.session)
		w.session, w.delayError = nil, true
		return code
	}
	a.acknowledge(batches, r.IsRenewAck)
	if w.injected != nil {
		a.failUnserved()
	}
	if w.final = r.ShareSessionEpoch == finalEpoch; !w.final && !r.IsRenewAck && !empty {
		w.setLimits(r, int(a.env.Settings.FetchMaxBytes))
	}
	return protocol.None
}

// beginAcknowledge validates a ShareAcknowledge and forwards its acknowledgements. It returns the top-level
// error code.
func (a *Actor) beginAcknowledge(r *kmsg.ShareAcknowledgeRequest) protocol.Code {
	group, member, code := a.check(r.GroupID, r.MemberID)
	if code != protocol.None {
		return code
	}
	w := a.pending
	if w.session, code = a.resolveSession(group, member, r.ShareSessionEpoch, false); code != protocol.None {
		return code
	}
	w.final = r.ShareSessionEpoch == finalEpoch
	a.acknowledge(batchesOfAcknowledge(r), r.IsRenewAck)
	return protocol.None
}

// check validates the group id and the member id of a request, and authorizes the client to read the group.
func (a *Actor) check(group, member *string) (string, string, protocol.Code) {
	switch {
	case a.env.Image().Feature(features.ShareVersion) == 0:
		return "", "", protocol.UnsupportedVersion
	case group == nil || member == nil || *member == "" || len(*member) > maxMemberIDLength:
		return "", "", protocol.InvalidRequest
	}
	return *group, *member, a.authorizeGroup(*group)
}

// maxMemberIDLength is Kafka's limit for the length of a member id.
const maxMemberIDLength = 36

// assignToken gives a partition a token.
func (a *Actor) assignToken(one *sessionPartition) uint64 {
	a.last++
	a.parts[a.last] = one
	leave := sharepartition.Leave{Key: one.Key, Session: one.session.number}
	one.holding = a.holdings.Hold(func() { a.env.Shares.Tell(leave) })
	return a.last
}

// onStopping ends all sessions with the connection.
func (a *Actor) onStopping() {
	if a.pending != nil {
		a.pending.release()
	}
	for len(a.sessions) > 0 {
		a.closeSession(a.sessions[0])
	}
}

// limit returns how many share sessions the broker allows (group.share.max.share.sessions).
func (a *Actor) limit() int64 {
	return a.env.Layers(a.env.Image(), nil).BrokerInt(kafkaconfig.ShareMaxSessions)
}
