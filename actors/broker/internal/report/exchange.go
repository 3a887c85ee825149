package report

import (
	"bytes"
	"encoding/json"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/quota"
	"github.com/chronik-go/chronik/raftactor/link"
)

// The exchange counts rounds and not time, so that a pause of this process makes no peer look silent.
const (
	roundEvery = time.Second
	// Unchanged findings are sent again after resendRounds, and are missing after staleRounds.
	resendRounds, staleRounds = 3, 10
	// settleRounds is how long a node keeps to itself what every start and every election brings about.
	settleRounds = 2
)

// notice is the body of a link.Notice for link.ServiceFindings.
type notice struct {
	admin.Findings
	Instance uint64      `json:"instance"` // of the sender's process
	Stop     *stopNotice `json:"stop"`

	MaxReplicas int  `json:"max_replicas,omitempty"` // see Reporter.maxReplicas
	IsCopy      bool `json:"is_copy,omitempty"`      // see Reporter.isCopy

	Tenants quota.Report `json:"tenants,omitzero"`
}

// exchange sends the findings of this node to its peers, and keeps theirs. It runs on timers, so that no
// actor has to work for a status.
type exchange struct {
	turn stopTurn
	due  atomic.Bool // A notice is scheduled, and its content has not been read yet.

	mu       sync.Mutex
	clock    kit.Clock // nil unless the exchange runs
	timer    kit.Timer
	received map[int32]notice
	silence  map[int32]int // the rounds for which each linked peer has sent nothing

	sending   sync.Mutex // keeps the notices in order, and guards the following fields
	sent      []byte
	sentTo    []uint64     // the instances of the peers that were linked then
	unchanged int          // rounds since then
	unsettled int          // rounds; see settleRounds
	found     int          // the Count of the last findings
	tenants   quota.Report // see observeTenants
}

// Start begins to share the findings of this node, and to store its reports of loss through the metadata
// actor. The Sources must be complete.
func (r *Reporter) Start(clock kit.Clock, metadata kit.Address) {
	r.warnOfDroppedWrites()
	r.beginCopyCheck()
	e := &r.exchange
	e.mu.Lock()
	defer e.mu.Unlock()
	e.clock, e.received, e.silence = clock, map[int32]notice{}, map[int32]int{}
	r.scheduleRound(metadata)
}

// Stop ends what Start has begun. It is idempotent.
func (r *Reporter) Stop() {
	e := &r.exchange
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.clock != nil {
		e.timer.Stop()
		e.clock = nil
	}
}

// scheduleRound chooses a moment at which the health monitor wakes the node anyway. The caller holds mu.
func (r *Reporter) scheduleRound(metadata kit.Address) {
	e := &r.exchange
	now := e.clock.Now()
	e.timer = e.clock.AfterFunc(now.Truncate(roundEvery).Add(roundEvery+kit.Beat).Sub(now), func() {
		r.transactions.observe(r.Table, r.Now())
		r.observeShares()
		r.observeCapacity()
		r.observeTenants()
		r.share(1)
		r.watchMetadata()
		r.watchProblems()
		r.losses.store(r.Current.Image(), metadata)
		e.mu.Lock()
		defer e.mu.Unlock()
		if e.clock != nil {
			r.scheduleRound(metadata)
		}
	})
}

// ShareSoon tells the peers of changed findings before the next round. Calls share one pending notice, since
// requests without a login cause them.
func (r *Reporter) ShareSoon() {
	r.ExpectProblems()
	e := &r.exchange
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.clock != nil && r.Peers != nil && !e.due.Swap(true) {
		e.clock.AfterFunc(0, func() { r.share(0) })
	}
}

// share lets some rounds pass, and sends the findings if they have changed, are due, or a peer is new.
func (r *Reporter) share(rounds int) {
	if r.Peers == nil {
		return
	}
	e := &r.exchange
	e.sending.Lock()
	defer e.sending.Unlock()
	e.due.Store(false)
	linked := r.linked()
	instances := e.age(linked, rounds)
	findings := e.settle(r.ownFindings(), rounds)
	if count := findings.Count(); count != e.found {
		e.found = count
		r.ExpectProblems()
	}
	stop := e.turn.advance(rounds)
	stop.NotServing = r.state.Load().NotReady != nil
	instance := r.Peers.Self().Hello().Instance
	own := notice{findings, instance, stop, r.Account.MaxReplicas(), r.isCopy(), e.tenants}
	body, _ := json.Marshal(own) // It has only plain values.
	e.unchanged += rounds
	if e.unchanged < resendRounds && bytes.Equal(body, e.sent) && slices.Equal(instances, e.sentTo) {
		return
	}
	e.sent, e.sentTo, e.unchanged = body, instances, 0
	for _, peer := range linked {
		r.routes().Link(peer.Node).Tell(link.Notice{Service: link.ServiceFindings, Body: body})
	}
}

// linked returns the peers that this node reaches, directly or through a third node.
func (r *Reporter) linked() []link.Contact {
	return slices.DeleteFunc(r.Peers.Contacts(), func(c link.Contact) bool { return !r.Alive(c.Node) })
}

func (r *Reporter) ownFindings() admin.Findings {
	status := admin.Status{
		NodeID: r.Node, Controller: r.Controller(), Disk: r.capacity(), Disks: r.diskStates(),
		Reported: r.nodeAlarms(), Health: r.Health.View().Nodes,
	}
	status.Links = r.links()
	status.SetReady(r.Ready())
	r.countReplicas(&status)
	findings := status.Findings()
	findings.Scrub = scrubStatus(r.Shards.ScrubStatus())
	if !status.MissesNews() && slices.ContainsFunc(status.Health, admin.MissesNews) {
		findings.List = r.diagnosed().Alarms
	}
	return findings
}

// settle leaves out the findings that usually pass at once, until they have lasted.
func (e *exchange) settle(f admin.Findings, rounds int) admin.Findings {
	if e.unsettled += rounds; f.NotServing == "" && !f.NoController && len(f.BrokenLinks) == 0 {
		e.unsettled = 0
	}
	if e.unsettled < settleRounds {
		f.NotServing, f.NoController, f.BrokenLinks = "", false, nil
	}
	return f
}

// age adds rounds to the silence of the linked peers, and returns their instances.
func (e *exchange) age(linked []link.Contact, rounds int) (instances []uint64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	silence := make(map[int32]int, len(linked))
	for _, peer := range linked {
		silence[peer.Node], instances = e.silence[peer.Node]+rounds, append(instances, peer.Instance)
	}
	e.silence = silence
	return instances
}

// Service returns the receiver for link.ServiceFindings.
func (r *Reporter) Service() kit.Address {
	return kit.AddressFor("findings", func(message any) {
		waits, hasNews := r.exchange.receive(message)
		if hasNews {
			r.ExpectProblems()
		}
		if waits {
			r.ShareSoon()
		}
	})
}

// receive keeps a notice, and reports whether its sender waits for an answer, and has other problems now.
func (e *exchange) receive(message any) (waits, hasNews bool) {
	if relayed, is := message.(link.Relayed); is {
		message = relayed.Noticed // If it is outdated, the next notice corrects it.
	}
	var decoded notice
	if m, is := message.(link.Noticed); is && json.Unmarshal(m.Body, &decoded) == nil {
		e.mu.Lock()
		defer e.mu.Unlock()
		if decoded.Node = m.From; decoded.Instance != e.received[m.From].Instance {
			e.turn.noteRestart(m.From)
		}
		hasNews = decoded.Count() != e.received[m.From].Count()
		e.received[m.From], e.silence[m.From] = decoded, 0
		return e.turn.hear(m.From, decoded.Stop), hasNews
	}
	return false, false
}

func (e *exchange) findingsOf(peer link.Contact) admin.Findings {
	last, _ := e.noticeOf(peer)
	return last.Findings
}

// noticeOf ignores a notice that is stale, or is from an earlier process of the peer.
func (e *exchange) noticeOf(peer link.Contact) (_ notice, heard bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	last, found := e.received[peer.Node]
	isOutdated := peer.Instance != 0 && last.Instance != peer.Instance // Only a direct link knows the instance.
	if missing := e.silence[peer.Node] >= staleRounds; missing || !found || isOutdated {
		return notice{Findings: admin.Findings{Node: peer.Node, Missing: missing}}, false
	}
	return last, true
}

// addPeerFindings skips the nodes without a link, which are a problem anyway.
func (r *Reporter) addPeerFindings(status *admin.Status, i *image.Image) {
	if r.Peers == nil {
		return
	}
	for _, peer := range r.linked() {
		if i.Broker(peer.Node) != nil {
			status.Peers = append(status.Peers, r.exchange.findingsOf(peer))
		}
	}
}
