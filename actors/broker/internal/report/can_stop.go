package report

import (
	"context"
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/raftactor/health"
)

// Needed names a Raft group that would have no quorum while this node restarts, or returns "".
func (r *Reporter) Needed(stalled bool) string {
	i, leaving := r.Current.Image(), rivals{}
	for _, broker := range i.Brokers() {
		if r.Peers != nil && r.Peers.Leaving(broker.ID) {
			leaving[broker.ID] = aboutToStop
		}
	}
	for q := range r.quorums(i, stalled) {
		if q.isNeeded(stalled, leaving) {
			return fmt.Sprintf("%s would have no quorum during a restart", q)
		}
	}
	return ""
}

// CanStop returns an error while this node serves and should wait for another one. For a caller that waits,
// it also takes the turn to stop, and waits for that until ctx ends. The error is public, so it names no
// topic.
func (r *Reporter) CanStop(ctx context.Context, asked admin.StopQuery) error {
	e := &r.exchange
	serves := r.state.Load().NotReady == nil && r.Health.View().Own().Grade != health.Stalled
	switch {
	case asked.Wait == 0 && !serves:
		return nil
	case asked.Wait == 0:
		return r.checkStop(released(r.stopPeers()))
	}
	defer r.ShareSoon()
	// A node that does not serve takes the turn too, because it may begin to serve before it is stopped.
	if !serves || e.turn.endsClusterLate(r.stopPeers(), asked) {
		e.turn.hold(e.turn.claim(r.Now(), asked).Ticket, asked)
		return nil
	}
	if err := r.checkStop(nil); err != nil {
		e.turn.withdraw(asked) // The node that this one waits for may need a restart.
		return err
	}
	return r.awaitTurn(ctx, asked)
}

func (r *Reporter) awaitTurn(ctx context.Context, asked admin.StopQuery) error {
	turn := &r.exchange.turn
	own := turn.claim(r.Now(), asked)
	r.ShareSoon()
	for {
		news := turn.nextNews()
		err := r.checkStop(own.rivals(r.Node, r.stopPeers()))
		if err == nil {
			if !turn.hold(own.Ticket, asked) {
				return errors.New("its turn to stop has passed")
			}
			return nil
		}
		select {
		case <-news:
		case <-ctx.Done():
			return err
		}
	}
}

func (r *Reporter) checkStop(stopping rivals) error {
	i := r.Current.Image()
	for q := range r.quorums(i, false) {
		if err := q.obstacle(); err != nil {
			return err
		}
		if err := q.rival(stopping); err != nil {
			return err
		}
	}
	return r.checkDamagedPeers(i)
}

// stopPeers returns what each other member has last reported about stopping.
func (r *Reporter) stopPeers() map[int32]stopPeer {
	if r.Peers == nil {
		return nil
	}
	i, peers := r.Current.Image(), map[int32]stopPeer{}
	for _, broker := range i.Brokers() {
		if broker.ID != r.Node {
			peers[broker.ID] = stopPeer{failed: broker.Failed}
		}
	}
	for _, contact := range r.linked() {
		if i.Broker(contact.Node) != nil {
			last, _ := r.exchange.noticeOf(contact)
			peers[contact.Node] = stopPeer{reported: last.Stop, leaving: r.Peers.Leaving(contact.Node)}
		}
	}
	return peers
}
