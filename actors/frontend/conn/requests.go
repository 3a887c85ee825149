package conn

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/requestfault"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/actors/request/produce"
	"github.com/chronik-go/chronik/actors/request/share"
	"github.com/chronik-go/chronik/protocol"
)

// onReceived begins a request, or parks it if it must wait for earlier requests or for the client to read
// its replies.
func (a *Actor) onReceived(c *kit.Context, m received) {
	a.stats.arrived(m)
	a.startChecks(c)
	switch {
	case a.phase != serving, a.stats.broken.Load(), a.injection.closing:
		a.drop(m)
	case len(a.parked) > 0 || a.full() || !a.mayBegin(m):
		a.parked = append(a.parked, m)
	default:
		a.begin(c, m)
	}
}

// maxFetches limits the fetches of one connection whose replies have not been sent. Normal clients have one
// at a time. A byte limit is not enough, since the size of a reply is unknown in advance, and a reply pins
// its segments on disk.
const maxFetches = 16

// full reports whether no further request may begin: too many bytes of replies have not been sent, too many
// fetches are open, or too many replies wait behind a slow request that has none itself.
func (a *Actor) full() bool {
	return a.queued > a.settings.MaxQueuedBytes || a.fetching >= maxFetches ||
		a.slots.count() >= 2*a.settings.MaxInFlight
}

// drop forgets a request that will get no reply.
func (a *Actor) drop(m received) {
	m.cost.release()
	<-a.credits
}

// begin passes a request to the handler or actor that answers it.
func (a *Actor) begin(c *kit.Context, m received) {
	switch {
	case m.err != nil:
		a.refuse(c, m, m.err)
		return
	case requestfault.Armed(a.shared.Faults) && m.hit == nil && a.inject(c, &m):
		return
	case m.sasl != nil:
		a.respondSASL(c, m)
		return
	}
	r := m.request
	p := pending{request: r, cost: m.cost, since: c.Now(), hit: m.hit}
	if a.client.ID != r.ClientID {
		a.client.ID = r.ClientID
		a.publishClient()
	}
	if request.SendsAway(a.shared.Env, &a.client, kmsg.Key(r.Key)) && a.sendAway(c, m, p) {
		return
	}
	switch kmsg.Key(r.Key) {
	case kmsg.Produce:
		a.produce(c, p)
	case kmsg.Fetch:
		a.fetch(c, p, m.bytes)
	case kmsg.ShareFetch, kmsg.ShareAcknowledge:
		a.shareRecords(c, p)
	default:
		a.handle(c, p)
	}
}

// refuse handles frames that are not a supported request. An unsupported ApiVersions is how a newer client
// finds out which versions are supported (KIP-511); in all other cases it is unknown which answer the client
// would understand, and the connection closes, as in Kafka.
func (a *Actor) refuse(c *kit.Context, m received, err error) {
	var unsupported *protocol.UnsupportedVersionError
	if !errors.As(err, &unsupported) {
		reason := endedGarbage
		if errors.Is(err, errResponseTooLarge) {
			reason = endedByRequest
		}
		a.drop(m)
		a.close(c, reason, err)
		return
	}
	a.shared.Metrics.unserved.Inc()
	if kmsg.Key(unsupported.Header.Key) != kmsg.ApiVersions {
		a.drop(m)
		a.close(c, endedVersion, err)
		return
	}
	p := pending{request: &protocol.Request{Header: unsupported.Header}, cost: m.cost, since: c.Now()}
	a.answer(a.open(p, false), unsupportedVersions())
}

// unsupportedVersions returns only the supported versions of ApiVersions: a client that got the whole list,
// in the old form without features, might take it for the final answer.
func unsupportedVersions() kmsg.Response {
	response := kmsg.NewPtrApiVersionsResponse()
	response.ErrorCode = int16(protocol.UnsupportedVersion)
	for _, version := range protocol.Versions() {
		if version.Key != int16(kmsg.ApiVersions) {
			continue
		}
		key := kmsg.NewApiVersionsResponseApiKey()
		key.ApiKey, key.MinVersion, key.MaxVersion = version.Key, version.Min, version.Max
		response.ApiKeys = append(response.ApiKeys, key)
	}
	return response
}

// handle answers everything but produce and fetch.
func (a *Actor) handle(c *kit.Context, p pending) {
	client := request.WithConnection(a.client, a.orderFor(p.request.Body))
	response, task := api.Handle(a.shared.Env, client, p.request)
	a.noteSoftware(p.request.Body, response)
	number := a.open(p, false)
	if a.withholdsToken(c, p.request) {
		return
	}
	if response != nil {
		a.answer(number, response)
		if a.redirects(response, p.since) {
			a.drain(c, lingerTime)
		}
		return
	}
	if api.Declines(a.shared.Env, p.request.Body) {
		a.abort(c, endedStalled, errRetry)
		return
	}
	if a.isDelayedCommit(p.request.Body) {
		a.abort(c, endedByRequest, errStaleConnection)
		return
	}
	spec := call.Spec(task, c.Self(), number, c.Log())
	child := a.spawn(c, "call", p.request.CorrelationID, spec)
	a.slots.get(number).child = child
	if ordered, is := task.(call.Ordered); is {
		ordered.Send(child)
	}
}

// noteSoftware keeps the name and version that a client reports (KIP-511), unless they were refused.
func (a *Actor) noteSoftware(body kmsg.Request, response kmsg.Response) {
	asked, ok := body.(*kmsg.ApiVersionsRequest)
	if !ok {
		return
	}
	if a.oldHandshake = asked.Version == 0; asked.Version < 3 {
		return
	}
	if answer, ok := response.(*kmsg.ApiVersionsResponse); !ok || answer.ErrorCode != int16(protocol.None) {
		return
	}
	a.client.Software, a.client.SoftwareVersion = asked.ClientSoftwareName, asked.ClientSoftwareVersion
	a.publishClient()
}

// fetch passes a Fetch request, whose size is bytes, to the fetch actor of this connection.
func (a *Actor) fetch(c *kit.Context, p pending, bytes int64) {
	if a.fetcher.IsZero() {
		spec := fetch.Spec(a.shared.Env, a.shared.Sessions, a.client, c.Log())
		a.fetcher = a.spawn(c, "fetch", p.request.CorrelationID, spec)
	}
	p.child = a.fetcher
	a.fetching++
	number := a.open(p, false)
	empty := a.throttle.fetch(p.request)
	a.fetcher.Tell(fetch.Read{
		Slot: number, Request: p.request, Bytes: bytes, Empty: empty, Injected: p.hit.PartitionError(),
	})
	if a.phase == draining {
		a.fetcher.Tell(fetch.Finish{})
	}
}

// shareRecords hands the request to the actor for share groups of this connection.
func (a *Actor) shareRecords(c *kit.Context, p pending) {
	if a.shareFetcher.IsZero() {
		spec := share.Spec(a.shared.Env, &a.shared.ShareSessions, a.client, c.Log())
		a.shareFetcher = a.spawn(c, "share", p.request.CorrelationID, spec)
	}
	p.child = a.shareFetcher
	empty := false
	if returnsRecords(kmsg.Key(p.request.Key)) {
		a.fetching++
		empty = a.throttle.fetch(p.request)
	}
	a.shareFetcher.Tell(share.Request{
		Slot: a.open(p, false), Request: p.request, Empty: empty,
		Injected: p.hit.PartitionError(), Reports: a.shared.Faults != nil,
	})
	if a.phase == draining {
		a.shareFetcher.Tell(fetch.Finish{})
	}
}

// returnsRecords reports whether the replies to an API have file regions.
func returnsRecords(key kmsg.Key) bool { return key == kmsg.Fetch || key == kmsg.ShareFetch }

// onCalled takes the answer of a call actor.
func (a *Actor) onCalled(c *kit.Context, m request.Done) {
	switch p := a.slots.get(m.Slot); {
	case p == nil, a.withholdsToken(c, p.request):
	case api.IsStaleConnection(m.Body):
		a.abort(c, endedByRequest, errStaleConnection)
	case api.Disconnects(a.client, m.Body):
		a.abort(c, endedByRequest, errRetry)
	default:
		a.awaitOffsets(c, p.request.Body, m.Body)
		a.answer(m.Slot, m.Body)
	}
}

// onWaits releases the request memory of a fetch while it waits for data.
func (a *Actor) onWaits(m fetch.Waits) {
	if p := a.slots.get(m.Slot); p != nil {
		p.cost.release()
	}
}

// onFetched takes the answer of the fetch actor.
func (a *Actor) onFetched(m fetch.Done) {
	frame := m.Take()
	p := a.slots.get(m.Slot)
	if p == nil {
		frame.Release()
		return
	}
	if p.hit.Rewrites() {
		frame.Release()
		a.answer(m.Slot, nil)
		return
	}
	a.throttle.fetched(p.request, frame.Bytes, frame.Size())
	a.fill(m.Slot, fetchReply(frame))
}

// smallReply is room for the reply to a produce request of a partition or two, without growing step by step.
const smallReply = 128

// answer encodes a response into its slot.
func (a *Actor) answer(number uint64, body kmsg.Response) {
	if p := a.slots.get(number); p != nil {
		if p.hit.Rewrites() {
			body = p.hit.Response(body)
		}
		a.throttle.answer(p.request, body)
		bytes := protocol.AppendResponse(make([]byte, 0, smallReply), p.request.Header, body)
		var kept int64
		if len(bytes) > small && p.cost.holding.Take() {
			kept = p.cost.keep(int64(len(bytes)), a.shared.large)
			p.cost.Free()
		}
		a.fill(number, reply{Frame: fetch.Frame{Bytes: bytes}, kept: kept})
	}
}

// fill ends a request: its reply is ready, its memory is given back.
func (a *Actor) fill(number uint64, r reply) {
	p := a.slots.get(number)
	if p.hit != nil {
		r = a.injectReply(p.hit, r)
	}
	r.hold(&a.holdings, a.shared.large)
	p.cost.release()
	key := kmsg.Key(p.request.Key)
	a.begun[kindOf(key)]--
	l := loadOf(r)
	if returnsRecords(key) && l.fetches == 0 {
		a.fetching--
	}
	took := a.shared.Env.Now().Sub(p.since)
	a.shared.Metrics.answered(p.request.Key, took, a.client.Listener == image.Inside)
	if p.gather != nil {
		p.gather.CountLatency(took)
	}
	a.queued += l.bytes
	if silent := a.slots.fill(number, r); silent {
		<-a.credits
	}
}

// onChildFailed answers in the place of a child that has panicked or hung.
func (a *Actor) onChildFailed(c *kit.Context, m kit.ChildFailed) {
	if a.fetcher.Equal(m.Who) {
		a.fetcher = kit.Address{}
	}
	if a.shareFetcher.Equal(m.Who) {
		a.shareFetcher, a.injection.shareSessions = kit.Address{}, nil
	}
	for _, number := range a.slots.of(m.Who) {
		a.answerForChild(c, number)
	}
}

// answerForChild makes the client retry a request that its actor will not answer, if it is still open.
func (a *Actor) answerForChild(c *kit.Context, number uint64) {
	p := a.slots.get(number)
	if p == nil {
		return
	}
	switch body := p.request.Body.(type) {
	case *kmsg.ProduceRequest:
		a.onWritten(c, produce.Done{Slot: number, Response: produce.Failure(body), Failed: true})
	case *kmsg.FetchRequest:
		a.fill(number, reply{Frame: fetch.Failure(p.request)})
	case *kmsg.ShareFetchRequest, *kmsg.ShareAcknowledgeRequest:
		a.answer(number, share.Failure(p.request))
	default:
		a.abort(c, endedByRequest, errNoAnswer)
	}
}

var errNoAnswer = errors.New("a request could not be answered")
