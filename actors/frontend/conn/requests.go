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
	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/protocol"
)

// onReceived begins a request, or parks it if it must wait for earlier requests or for the client to read
// its replies.
func (a *Actor) onReceived(c *kit.Context, m received) {
	a.stats.arrived(m)
	switch {
	case a.phase != serving, a.injection.closing:
		a.drop(m)
	case len(a.pipeline.parked) > 0 || a.pipeline.full(&a.settings) || !a.pipeline.mayBegin(&m):
		a.pipeline.parked = append(a.pipeline.parked, m)
	default:
		a.begin(c, m)
	}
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
		a.refuse(c, m)
		return
	case a.shared.Faults.Armed() && m.hit == nil && a.inject(c, &m):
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
	if a.shared.Env.SendsAway(&a.client, kmsg.Key(r.Key)) && a.sendAway(c, m, p) {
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
func (a *Actor) refuse(c *kit.Context, m received) {
	reason := endedGarbage
	if unsupported, is := errors.AsType[*protocol.UnsupportedVersionError](m.err); is {
		a.shared.Metrics.unserved.Inc()
		if kmsg.Key(unsupported.Header.Key) == kmsg.ApiVersions {
			p := pending{request: &protocol.Request{Header: unsupported.Header}, cost: m.cost, since: c.Now()}
			a.answer(a.open(p, false), unsupportedVersions())
			return
		}
		reason = endedVersion
	} else if errors.Is(m.err, errResponseTooLarge) {
		reason = endedByRequest
	}
	a.drop(m)
	a.close(c, reason, m.err)
}

// unsupportedVersions returns only the supported versions of ApiVersions: a client that got the whole list,
// in the old form without features, might take it for the final answer.
func unsupportedVersions() kmsg.Response {
	response := kmsg.NewPtrApiVersionsResponse()
	response.ErrorCode = int16(protocol.UnsupportedVersion)
	for _, version := range protocol.Versions() {
		if version.Key == int16(kmsg.ApiVersions) {
			key := kmsg.NewApiVersionsResponseApiKey()
			key.ApiKey, key.MinVersion, key.MaxVersion = version.Key, version.Min, version.Max
			response.ApiKeys = append(response.ApiKeys, key)
		}
	}
	return response
}

// handle answers everything but produce and fetch.
func (a *Actor) handle(c *kit.Context, p pending) {
	client := a.client
	client.Connection = a.order.of(p.request.Body)
	response, task := api.Handle(a.shared.Env, client, p.request)
	a.noteSoftware(p.request.Body, response)
	number := a.open(p, false)
	if a.withholdsToken(c, p.request) {
		return
	}
	if response != nil {
		a.answer(number, response)
		if a.redirect.isDue(a.shared.Env, &a.client, response, p.since) {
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
	child := a.children.spawn(c, "call", p.request.CorrelationID, spec)
	a.pipeline.slots.get(number).child = child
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
	a.order.oldHandshake = asked.Version == 0
	answer, ok := response.(*kmsg.ApiVersionsResponse)
	if ok && asked.Version >= 3 && answer.ErrorCode == int16(protocol.None) {
		a.client.Software = evidence.Clip(asked.ClientSoftwareName)
		a.client.SoftwareVersion = evidence.Clip(asked.ClientSoftwareVersion)
		a.publishClient()
	}
}

// fetch passes a Fetch request, whose size is bytes, to the fetch actor of this connection.
func (a *Actor) fetch(c *kit.Context, p pending, bytes int64) {
	if a.children.fetcher.IsZero() {
		spec := fetch.Spec(a.shared.Env, a.shared.Sessions, a.client, c.Log())
		a.children.fetcher = a.children.spawn(c, "fetch", p.request.CorrelationID, spec)
	}
	p.child = a.children.fetcher
	a.pipeline.fetching++
	number := a.open(p, false)
	empty := a.throttle.fetch(p.request)
	a.children.fetcher.Tell(fetch.Read{
		Slot: number, Request: p.request, Bytes: bytes, Empty: empty, Injected: p.hit.PartitionError(),
	})
	if a.phase == draining {
		a.children.fetcher.Tell(fetch.Finish{})
	}
}

// shareRecords hands the request to the actor for share groups of this connection.
func (a *Actor) shareRecords(c *kit.Context, p pending) {
	if a.children.shareFetcher.IsZero() {
		spec := share.Spec(a.shared.Env, &a.shared.ShareSessions, a.client, c.Log())
		a.children.shareFetcher = a.children.spawn(c, "share", p.request.CorrelationID, spec)
	}
	p.child = a.children.shareFetcher
	empty := false
	if returnsRecords(kmsg.Key(p.request.Key)) {
		a.pipeline.fetching++
		empty = a.throttle.fetch(p.request)
	}
	a.children.shareFetcher.Tell(share.Request{
		Slot: a.open(p, false), Request: p.request, Empty: empty,
		Injected: p.hit.PartitionError(), Reports: a.shared.Faults != nil,
	})
	if a.phase == draining {
		a.children.shareFetcher.Tell(fetch.Finish{})
	}
}

// returnsRecords reports whether the replies to an API have file regions.
func returnsRecords(key kmsg.Key) bool { return key == kmsg.Fetch || key == kmsg.ShareFetch }

// onCalled takes the answer of a call actor.
func (a *Actor) onCalled(c *kit.Context, m request.Done) {
	switch p := a.pipeline.slots.get(m.Slot); {
	case p == nil, a.withholdsToken(c, p.request):
	case api.IsStaleConnection(m.Body):
		a.abort(c, endedByRequest, errStaleConnection)
	case api.Disconnects(a.client, m.Body):
		a.abort(c, endedByRequest, errRetry)
	default:
		a.awaited.note(c, &a.client, p.request.Body, m.Body)
		a.answer(m.Slot, m.Body)
	}
}

// onWaits releases the request memory of a fetch while it waits for data.
func (a *Actor) onWaits(m fetch.Waits) {
	if p := a.pipeline.slots.get(m.Slot); p != nil {
		p.cost.release()
	}
}

// onFetched takes the answer of the fetch actor.
func (a *Actor) onFetched(m fetch.Done) {
	frame := m.Take()
	p := a.pipeline.slots.get(m.Slot)
	if p == nil || p.hit.Rewrites() {
		frame.Release()
		a.answer(m.Slot, nil) // It ignores a slot that is not open.
		return
	}
	a.throttle.fetched(p.request, frame.Bytes, frame.Size())
	a.fill(m.Slot, fetchReply(frame))
}

// smallReply is room for the reply to a produce request of a partition or two, without growing step by step.
const smallReply = 128

// answer encodes a response into its slot.
func (a *Actor) answer(number uint64, body kmsg.Response) {
	if p := a.pipeline.slots.get(number); p != nil {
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

// open allocates the reply slot of a request, and returns its number.
func (a *Actor) open(p pending, silent bool) uint64 {
	silent = silent || p.hit != nil && p.hit.Action == requestfault.DropResponse
	a.injection.notePastHandshake(&p, silent)
	return a.pipeline.open(&p, silent)
}

// fill ends a request: its reply is ready, its memory is given back.
func (a *Actor) fill(number uint64, r reply) {
	p := a.pipeline.slots.get(number)
	if p.hit != nil {
		r = a.injection.injectReply(p.hit, r, a.shared.large)
	}
	r.hold(&a.holdings, a.shared.large)
	p.cost.release()
	took := a.shared.Env.Now().Sub(p.since)
	a.shared.Metrics.answered(p.request.Key, took, a.client.Listener == image.Inside)
	if p.gather != nil {
		p.gather.CountLatency(took)
	}
	if silent := a.pipeline.fill(number, kmsg.Key(p.request.Key), &r); silent {
		<-a.credits
	}
}

// onChildFailed answers in the place of a child that has panicked or hung.
func (a *Actor) onChildFailed(c *kit.Context, m kit.ChildFailed) {
	a.children.writers.OnFailed(m.Who)
	if a.children.fetcher.Equal(m.Who) {
		a.children.fetcher = kit.Address{}
	}
	if a.children.shareFetcher.Equal(m.Who) {
		a.children.shareFetcher, a.injection.shareSessions = kit.Address{}, nil
	}
	for number := a.pipeline.slots.first; number < a.pipeline.slots.next; number++ {
		if p := a.pipeline.slots.get(number); p != nil && p.child.Equal(m.Who) {
			a.answerForChild(c, number)
		}
	}
}

// answerForChild makes the client retry a request that its actor will not answer, if it is still open.
func (a *Actor) answerForChild(c *kit.Context, number uint64) {
	p := a.pipeline.slots.get(number)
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
