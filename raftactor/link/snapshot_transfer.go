package link

import (
	"context"
	"errors"
	"fmt"
	"io"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/link/wire"
	"github.com/chronik-go/chronik/storage/wal"
)

// CatchUp starts a snapshot transfer from a node, on a dedicated connection. have describes the state that
// the local replica holds. CatchUp blocks until the first chunk arrives, and the source's Next blocks for
// each further one, so actors must not call them. Both return early if ctx ends or the link to the node goes
// down.
//
// The error is ErrDown, ErrBusy (the node serves too many transfers; retry later), a RemoteError, or a
// connection error.
func (p *Peers) CatchUp(ctx context.Context, node int32, group wal.GroupID, have []byte) (
	applier.SnapshotSource, error,
) {
	one := p.peer(node)
	if one == nil {
		return nil, ErrDown
	}
	s := one.session.Load()
	if s == nil {
		return nil, ErrDown
	}
	address, _ := one.address.Load().(string)
	conn, err := p.connect(address, wire.Window)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	r := &remoteSnapshot{ctx: ctx, cancel: cancel, conn: conn, counts: one.byteCounts}
	go r.follow(s)
	if err := r.open(p.self.Hello(), group, have); err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

// remoteSnapshot is an applier.SnapshotSource that reads from another node.
type remoteSnapshot struct {
	ctx    context.Context
	cancel context.CancelCauseFunc
	conn   *connection
	counts *byteCounts
	stream grpc.ClientStream
	frame  wire.Frame
	first  bool // frame holds the first chunk
	ended  error
}

// open sends the request and waits for the first chunk, so that a rejection is known before local state is
// discarded.
func (r *remoteSnapshot) open(hello Hello, group wal.GroupID, have []byte) error {
	stream, err := r.conn.NewStream(r.ctx, &wire.CatchUpStream, wire.CatchUpMethod)
	if err != nil {
		return r.explain(err)
	}
	r.stream = stream
	request := wire.Frame{Items: r.conn.seal(
		wire.Item{Kind: wire.Request, Hello: &hello, Group: group, Body: have},
	)}
	if err := stream.SendMsg(&request); err != nil && !errors.Is(err, io.EOF) {
		return r.explain(err)
	}
	r.counts.snapshotBytes.Add(uint64(request.Size))
	_ = stream.CloseSend() // RecvMsg returns the cause of any failure
	err = r.receive()
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	r.first, r.ended = err == nil, err
	return nil
}

// Next implements applier.SnapshotSource.
func (r *remoteSnapshot) Next() ([]byte, error) {
	if r.ended != nil {
		return nil, r.ended
	}
	if !r.first {
		if r.ended = r.receive(); r.ended != nil {
			return nil, r.ended
		}
	}
	r.first = false
	return r.frame.Items[0].Body, nil
}

func (r *remoteSnapshot) receive() error {
	if err := r.stream.RecvMsg(&r.frame); err != nil {
		return r.explain(err)
	}
	r.counts.snapshotBytes.Add(uint64(r.frame.Size))
	switch items := r.frame.Items; {
	case len(items) == 1 && items[0].Kind == wire.Chunk:
		return nil
	case len(items) == 1 && items[0].Kind == wire.Refuse:
		return RemoteError{Text: items[0].Text}
	default:
		return errors.New("unexpected answer from the peer to a request for data")
	}
}

// explain finds the reason behind an error of the stream. The end of a stream that was not cut is io.EOF.
func (r *remoteSnapshot) explain(err error) error {
	switch cause := context.Cause(r.ctx); {
	case errors.Is(err, io.EOF):
		return io.EOF
	case cause != nil:
		return cause
	case status.Code(err) == codes.ResourceExhausted:
		return fmt.Errorf("%w: %w", ErrBusy, plain(err))
	}
	return plain(err)
}

// Close implements applier.SnapshotSource.
func (r *remoteSnapshot) Close() {
	r.cancel(context.Canceled)
	_ = r.conn.Close() // it fails only if it is closed already
}
