package share

import (
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/actors/shares/sharepartition"
	"github.com/chronik-go/chronik/protocol"
)

// Actor answers the share requests of one connection. See the package comment for its card.
type Actor struct {
	env       *request.Env
	shared    *Sessions
	client    request.Client
	sessions  []*session       // mostly one
	parts     map[uint64]*part // by token
	last      uint64           // token, and number of a work
	work      *work            // being answered, nil if there is none
	queue     []Request        // behind it; the connection bounds them
	finishing bool
}

// Spec returns how to spawn the actor of a client's connection.
func Spec(env *request.Env, shared *Sessions, client request.Client, log *zerolog.Logger) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{env: env, shared: shared, client: client, parts: map[uint64]*part{}}
		},
		Log: log,
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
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
	case kit.Stopping:
		a.onStopping()
	}
}

func (a *Actor) onRequest(c *kit.Context, m Request) {
	if a.work != nil {
		a.queue = append(a.queue, m)
		a.hurry(c)
		return
	}
	a.begin(c, m)
}

// begin begins to answer a request.
func (a *Actor) begin(c *kit.Context, m Request) {
	a.last++
	a.work = &work{number: a.last, slot: m.Slot, header: m.Request.Header}
	switch r := m.Request.Body.(type) {
	case *kmsg.ShareFetchRequest:
		a.work.code = a.beginFetch(c, r, m.Empty)
	case *kmsg.ShareAcknowledgeRequest:
		a.work.code = a.beginAcknowledge(c, r)
	}
	a.advance(c)
}

// hurry has the request that waits for records answered without them.
func (a *Actor) hurry(c *kit.Context) {
	if a.work != nil {
		a.work.over = true
		a.advance(c)
	}
}

func (a *Actor) onExpired(c *kit.Context, m expired) {
	if a.work != nil && a.work.number == m.work {
		a.work.over = true
		a.advance(c)
	}
}

// beginFetch checks a ShareFetch, sends its acknowledgements and says what it wants.
func (a *Actor) beginFetch(c *kit.Context, r *kmsg.ShareFetchRequest, empty bool) protocol.Code {
	group, member, code := a.check(r.GroupID, r.MemberID)
	w := a.work
	switch {
	case code != protocol.None:
		return code
	case r.IsRenewAck && r.MaxBytes|r.MinBytes|r.MaxRecords|r.MaxWaitMillis != 0:
		return protocol.InvalidRequest // who renews locks does not fetch (KIP-1222)
	case partitionCount(r) > maxPartitions:
		return protocol.InvalidRequest
	}
	batches := batchesOf(r)
	if r.ShareSessionEpoch == openingEpoch && len(batches) > 0 {
		return protocol.InvalidRequest
	}
	w.patience = min(time.Duration(max(0, r.MaxWaitMillis))*time.Millisecond, maxWait)
	if w.session, code = a.enter(group, member, r.ShareSessionEpoch, true); code != protocol.None {
		w.late = code == protocol.ShareSessionLimitReached
		return code
	}
	w.session.update(r, a.number)
	a.acknowledge(c, batches, r.IsRenewAck)
	if w.final = r.ShareSessionEpoch == finalEpoch; !w.final && !r.IsRenewAck && !empty {
		w.want(r, int(a.env.Settings.FetchMaxBytes))
	}
	return protocol.None
}

// beginAcknowledge does the same for a ShareAcknowledge, which wants no records.
func (a *Actor) beginAcknowledge(c *kit.Context, r *kmsg.ShareAcknowledgeRequest) protocol.Code {
	group, member, code := a.check(r.GroupID, r.MemberID)
	if code != protocol.None {
		return code
	}
	w := a.work
	if w.session, code = a.enter(group, member, r.ShareSessionEpoch, false); code != protocol.None {
		return code
	}
	w.final = r.ShareSessionEpoch == finalEpoch
	a.acknowledge(c, batchesOfAcknowledge(r), r.IsRenewAck)
	return protocol.None
}

// check says whether the client may be a member of a group that it names.
func (a *Actor) check(group, member *string) (string, string, protocol.Code) {
	switch {
	case a.env.Image().Feature(features.ShareVersion) == 0:
		return "", "", protocol.UnsupportedVersion
	case group == nil || member == nil || *member == "" || len(*member) > longestMember:
		return "", "", protocol.InvalidRequest
	}
	return *group, *member, a.refusal(*group)
}

// longestMember is how long Kafka lets the id of a member be.
const longestMember = 36

// number gives a partition a token.
func (a *Actor) number(one *part) uint64 {
	a.last++
	a.parts[a.last] = one
	return a.last
}

// onStopping ends all sessions with the connection.
func (a *Actor) onStopping() {
	if a.work != nil {
		a.work.release()
	}
	for len(a.sessions) > 0 {
		a.leave(a.sessions[0])
	}
}

// limit returns how many share sessions the broker allows (group.share.max.share.sessions).
func (a *Actor) limit() int64 {
	return a.env.Layers(a.env.Image(), nil).BrokerInt(kafkaconfig.ShareMaxSessions)
}
