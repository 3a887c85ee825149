package report

import (
	"cmp"
	"maps"
	"sync"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

// Nodes take turns to stop, much as in the mutual exclusion of Ricart and Agrawala. A node sends a ticket
// with its findings, and each peer confirms that with its own findings. A ticket is higher than all that its
// node has confirmed. So a node whose ticket a peer has confirmed knows whether that peer comes first, and of
// two nodes at least one counts the other as a rival. Nothing is stored: a claim ends with its process.
//
//	state    ends when                                     next state
//	none     a caller waits, and no group has an obstacle  waiting
//	waiting  all groups can spare the node and its rivals  held
//	         an obstacle appears, or claimTime passes      none
//	held     the turn and the caller's delay have passed   none
//
// If the callers of all nodes agree to a stop of the whole cluster, no node waits for another one. A node
// that was released with that agreement keeps counting as agreeing for lateTime, unless it returns.

const (
	claimTime = 4 * time.Second  // A caller that still waits asks again within this time.
	turnTime  = 30 * time.Second // A released node is expected to stop within this time.
	lateTime  = 5 * time.Minute  // When the whole cluster is stopped, the last caller begins within this time.
)

// rivals has the nodes that may be away together with this one, each with the end of a sentence on why.
type rivals map[int32]string

const aboutToStop = "is about to stop"

// stopClaim is a node's wish to stop. The zero value is none.
type stopClaim struct {
	Ticket   int64 `json:"ticket,omitempty"`
	Held     bool  `json:"held,omitempty"`     // The node has been released.
	Together bool  `json:"together,omitempty"` // The caller agrees to a stop of the whole cluster.

	left time.Duration // known only to its node
}

// stopNotice is the part of a notice by which nodes take turns.
type stopNotice struct {
	stopClaim
	NotServing bool            `json:"not_serving,omitempty"`
	Confirmed  map[int32]int64 `json:"confirmed,omitempty"` // the tickets of the peers
}

// stopPeer is what this node knows of another member.
type stopPeer struct {
	reported *stopNotice // nil if its process has reported nothing lately
	leaving  bool        // Its controlled shutdown has begun.
	failed   bool        // It has been unreachable for so long that it is replaced.
}

// released returns the peers that stop, or have been told that they can.
func released(peers map[int32]stopPeer) rivals {
	found := rivals{}
	for id, peer := range peers {
		if peer.leaving || peer.reported != nil && peer.reported.Held {
			found[id] = aboutToStop
		}
	}
	return found
}

// rivals returns the peers that come before the claim of the node self, or may do so.
func (c stopClaim) rivals(self int32, peers map[int32]stopPeer) rivals {
	if c.endsCluster(peers) {
		return nil
	}
	found := released(peers)
	for id, peer := range peers {
		switch reported := peer.reported; {
		case found[id] != "":
		case reported == nil || reported.Confirmed[self] != c.Ticket:
			found[id] = "has not confirmed that it keeps running"
		case reported.NotServing:
			found[id] = "is starting or stopping"
		case reported.Ticket == 0:
		case c.Held, cmp.Or(cmp.Compare(reported.Ticket, c.Ticket), cmp.Compare(id, self)) < 0:
			found[id] = "is the next to stop" // A node cannot prolong its turn while another one waits.
		}
	}
	return found
}

// endsCluster reports whether all nodes are being stopped together. None of them returns, so a node that
// waited for another would wait in vain.
func (c stopClaim) endsCluster(peers map[int32]stopPeer) bool {
	for _, peer := range peers {
		if !peer.failed && (peer.reported == nil || !peer.reported.Together) {
			return false
		}
	}
	return c.Together
}

// stopTurn has the claim of this node. Any goroutine may use it.
type stopTurn struct {
	mu        sync.Mutex
	own       stopClaim
	highest   int64           // of all tickets that this process has seen
	confirmed map[int32]int64 // the tickets of the peers that have one
	news      chan struct{}   // nil unless a caller waits for a notice
	// ahead has the peers that were released while their caller and the one here agreed to a stop of the whole
	// cluster, each with what is left of lateTime. They count as agreeing after they have stopped.
	ahead map[int32]time.Duration
}

// claim makes or renews the claim. The time only keeps a ticket apart from those of earlier processes.
func (t *stopTurn) claim(now time.Time, asked admin.StopQuery) stopClaim {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.own.Ticket == 0 {
		t.highest = max(t.highest+1, now.UnixMilli())
		t.own.Ticket = t.highest
	}
	if !t.own.Held {
		t.own.left = claimTime
	}
	t.own.Together = asked.Delay > 0
	return t.own
}

// hold begins the turn, unless the claim with that ticket has ended meanwhile.
func (t *stopTurn) hold(ticket int64, asked admin.StopQuery) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.own.Ticket != ticket {
		return false
	}
	// A script may check one node after the other without stopping any. Each of its calls must outwait the
	// turn of the call before.
	length := min(turnTime, asked.Wait/2) + asked.Delay
	if !t.own.Held {
		t.own.left = 0
	}
	t.own.Held, t.own.left = true, max(t.own.left, length)
	return true
}

// withdraw gives up the ticket of a claim that waits. The peers still learn what the caller agrees to.
func (t *stopTurn) withdraw(asked admin.StopQuery) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.own.Held {
		t.own = stopClaim{Together: asked.Delay > 0, left: claimTime}
	}
}

// endsClusterLate reports whether all nodes are being stopped, although the first ones took their turns
// before the last one was asked. They do not return, so it is no obstacle that they are down.
func (t *stopTurn) endsClusterLate(peers map[int32]stopPeer, asked admin.StopQuery) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	others := maps.Clone(peers)
	maps.DeleteFunc(others, func(id int32, _ stopPeer) bool { return t.ahead[id] > 0 })
	return len(others) < len(peers) && stopClaim{Together: asked.Delay > 0}.endsCluster(others)
}

// advance lets some rounds pass, and returns what the peers are told.
func (t *stopTurn) advance(rounds int) *stopNotice {
	t.mu.Lock()
	defer t.mu.Unlock()
	passed := time.Duration(rounds) * roundEvery
	if t.own.left -= passed; t.own.left < 0 {
		t.own, t.ahead = stopClaim{}, nil
	}
	for id := range t.ahead {
		t.ahead[id] -= passed
	}
	return &stopNotice{stopClaim: t.own, Confirmed: maps.Clone(t.confirmed)}
}

// hear wakes the callers that wait, and reports whether the peer has a new ticket to confirm.
func (t *stopTurn) hear(peer int32, reported *stopNotice) (isNew bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.news != nil {
		close(t.news)
		t.news = nil
	}
	t.noteAhead(peer, reported)
	if reported == nil || reported.Ticket == 0 {
		delete(t.confirmed, peer)
		return false
	}
	if t.confirmed == nil {
		t.confirmed = map[int32]int64{}
	}
	isNew = t.confirmed[peer] != reported.Ticket
	t.confirmed[peer], t.highest = reported.Ticket, max(t.highest, reported.Ticket)
	return isNew
}

func (t *stopTurn) noteAhead(peer int32, reported *stopNotice) {
	switch {
	case reported != nil && reported.Held && reported.Together && t.own.Together:
		if t.ahead == nil {
			t.ahead = map[int32]time.Duration{}
		}
		t.ahead[peer] = lateTime
	case reported == nil || !reported.NotServing: // The peer has not stopped after all.
		delete(t.ahead, peer)
	}
}

// noteRestart ends the agreement of a peer's earlier process, also while the new one is still starting.
func (t *stopTurn) noteRestart(peer int32) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.ahead, peer)
}

// nextNews returns a channel that the next notice of a peer closes.
func (t *stopTurn) nextNews() <-chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.news == nil {
		t.news = make(chan struct{})
	}
	return t.news
}
