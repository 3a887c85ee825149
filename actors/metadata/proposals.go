package metadata

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

const (
	// defaultTimeout applies to a change whose caller sets no timeout, and to the actor's own changes.
	defaultTimeout = 30 * time.Second

	// maxProposals bounds the changes under way. One request may bring controller.MaxPartitions of them.
	maxProposals = 50_000
)

// purpose says why a change is proposed.
type purpose uint8

const (
	forCaller purpose = iota
	forBootstrap
	forRegistering
	forProducerIDs
	forPeer // forwarded by another broker
	forSweeping
)

// proposal is a metadata change in progress.
type proposal struct {
	token       uint64
	purpose     purpose
	request     any
	deadline    time.Time
	replyTo     kit.Address // the caller
	callerToken uint64      // token of the caller
	hops        uint32      // how often it has been forwarded
	isStored    bool        // see Submit
	sendsStored bool        // isStored is forwarded too: see lacksMemory
	confirming  bool        // awaits a leadership check: see disk_replacement.go
	checksDisk  bool        // awaits DiskReplacementChecked: see disk_replacement.go
	forwardedIn uint64      // the term in which it was forwarded, while that answer is due; otherwise 0
	doubtful    bool        // an abandoned attempt may have made the change
	gone        bool        // it has timed out
	neededSince time.Time   // since when the quorum needs the leaving broker: see unregister.go

	remoteResult *remoteResult // held until the local image includes the change
}

// remoteResult is the outcome of a change that was forwarded to another broker.
type remoteResult struct {
	version uint64 // the first image version known to include the change
	event   image.Event
}

// idempotent reports whether a change may be asked for again although it may have been made.
func (p *proposal) idempotent() bool {
	switch p.request.(type) {
	case controller.RegisterBroker, controller.CompleteReassignment, controller.AllocateProducerIDs,
		controller.ForceReconfigure, controller.Drain, controller.CancelDrain, controller.SetMaintenance,
		controller.SetAutomaticMoves, controller.AddReplicas:
		return true
	}
	return false
}

// needsBroker reports whether a change must wait until a broker is registered. Before that the cluster
// could not create a topic, for example, and the client would get an error.
func (p *proposal) needsBroker() bool {
	_, registration := p.request.(controller.RegisterBroker)
	return (p.purpose == forCaller || p.purpose == forPeer) && !registration
}

// proposals holds the changes in progress. It is independent of the actor.
//
//	state      event                          next
//	queued     a leader is known              sent, to the local group or to the controller
//	sent       not appended (no leader)       queued
//	sent       reply of the local group       done
//	sent       response of another broker     committed
//	committed  the local image includes it    done
//	any        deadline                       done; the caller gets a timeout
type proposals struct {
	last   uint64
	open   kit.Pending[uint64, *proposal]
	queued []*proposal // oldest first; those that have timed out are skipped
	behind []*proposal // committed, but not yet in the local image
}

// take returns a new request token.
func (p *proposals) take() uint64 {
	p.last++
	return p.last
}

// add registers and queues a change. It returns false at maxProposals.
func (p *proposals) add(change *proposal) bool {
	if !p.hold(change) {
		return false
	}
	p.queued = append(p.queued, change)
	return true
}

// hold registers a change that the caller sends at once. It returns false at maxProposals.
func (p *proposals) hold(change *proposal) bool {
	if p.open.Len() >= maxProposals {
		return false
	}
	change.token = p.take()
	p.open.Add(change.token, change, change.deadline)
	return true
}

// takeAnswered removes the change whose attempt has been answered, and reports whether it was still open.
func (p *proposals) takeAnswered(token uint64) (change *proposal, open bool) {
	if change, open = p.open.Take(token); open {
		change.forwardedIn = 0
	}
	return change, open
}

// requeue queues a change again that did not enter the log.
func (p *proposals) requeue(change *proposal) {
	p.open.Add(change.token, change, change.deadline)
	p.queued = append(p.queued, change)
}

// takeQueued removes and returns the queued changes, in order. Unless hasBrokers is set, the changes that
// need a registered broker stay queued.
func (p *proposals) takeQueued(hasBrokers bool) []*proposal {
	var ready []*proposal
	kept := p.queued[:0]
	for _, change := range p.queued {
		switch {
		case change.gone:
		case change.needsBroker() && !hasBrokers:
			kept = append(kept, change)
		default:
			ready = append(ready, change)
		}
	}
	clear(p.queued[len(kept):])
	p.queued = kept
	return ready
}

// wait keeps a change until the image has it.
func (p *proposals) wait(change *proposal) {
	p.open.Add(change.token, change, change.deadline)
	p.behind = append(p.behind, change)
}

// reached removes and returns the changes that an image of this version has.
func (p *proposals) reached(version uint64) []*proposal {
	var ready []*proposal
	p.behind = slices.DeleteFunc(p.behind, func(change *proposal) bool {
		if !change.gone && change.remoteResult.version <= version {
			p.open.Take(change.token)
			ready = append(ready, change)
		}
		return change.gone || change.remoteResult.version <= version
	})
	return ready
}

// expire removes and returns the changes whose time is up.
func (p *proposals) expire(now time.Time) []*proposal {
	expired := p.open.Expire(now)
	for _, change := range expired {
		change.gone = true
	}
	return expired
}
