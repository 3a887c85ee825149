package raftactor

import (
	"context"
	"fmt"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/catchup"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/wal"
)

// The code in this file runs on the I/O goroutines of the peer server, not in the host's turns.

// route hands Raft messages to the core that they are for, or to the host if there is none.
func (h *host) route(self kit.Address) func(int32, wal.GroupID, []*raftpb.Message) {
	return func(_ int32, id wal.GroupID, messages []*raftpb.Message) {
		if core, found := h.routes.find(id); found {
			core.Tell(group.Step{Messages: messages})
			return
		}
		self.Tell(Deliver{Group: id, Messages: messages})
	}
}

// openSnapshot is the sending side of a snapshot transfer. It asks the group's applier for a snapshot source,
// and blocks the goroutine of the peer's request until the applier responds.
func (h *host) openSnapshot(
	ctx context.Context, to int32, id wal.GroupID, have []byte,
) (applier.SnapshotSource, error) {
	answers := make(chan applier.SnapshotOpened, 1)
	h.requestSnapshot(id, have, kit.AddressFor("share", func(message any) {
		answers <- message.(applier.SnapshotOpened) // there is only one
	}))
	select {
	case m := <-answers:
		if m.Err != nil {
			return nil, m.Err
		}
		return h.throttled(ctx, id, to, catchup.WithHeader(m)), nil
	case <-ctx.Done():
		go func() { (<-answers).Discard() }() // The request is a kit.Call, so its outcome comes.
		return nil, ctx.Err()
	}
}

// throttled applies the replication throttles, if there are any, to an outgoing snapshot.
func (h *host) throttled(
	ctx context.Context, id wal.GroupID, to int32, source applier.SnapshotSource,
) applier.SnapshotSource {
	if limit := h.config.Network.MoveLimit; limit != nil {
		source = h.moving.SlowMove(ctx, source, limit(id, to))
	}
	if h.config.Network.Limit == nil {
		return source
	}
	return h.sending.Slow(ctx, source, h.config.Network.Limit(id, true))
}

// requestSnapshot asks a group for a snapshot source. replyTo gets applier.SnapshotOpened.
func (h *host) requestSnapshot(id wal.GroupID, have []byte, replyTo kit.Address) {
	core, found := h.routes.find(id)
	if !found {
		replyTo.Tell(applier.SnapshotOpened{Err: fmt.Errorf("group %d does not run on this node", id)})
		return
	}
	core.Call(replyTo, 0, func(to kit.Address) kit.Request {
		return applier.OpenSnapshot{Have: have, ReplyTo: to}
	})
}
