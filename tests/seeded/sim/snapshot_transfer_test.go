package sim

import (
	"errors"
	"io"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/catchup"
	"github.com/chronik-go/chronik/raftactor/link"
	frames "github.com/chronik-go/chronik/raftactor/link/wire"
)

// snapshotTransfer streams a replica's snapshot from one node to another, in chunks.
type snapshotTransfer struct {
	wire    *wire
	process *process // the receiver
	other   *process
	source  applier.SnapshotSource
	credits int
	moving  bool // a piece is on its way
	over    bool
	arrived func([]byte)
	ended   func(error)
}

func (p *snapshotTransfer) begin(at string, request frames.Item) {
	d := p.wire.endpoints[at]
	if p.over || p.process.dead {
		return
	}
	if d == nil || !p.reaches(d.process) {
		p.end(link.ErrDown)
		return
	}
	p.other = d.process
	err := d.acceptor.Share(request, kit.AddressFor("pull", func(message any) { p.shared(message.(applier.SnapshotOpened)) }))
	if err != nil {
		p.end(link.RemoteError{Text: err.Error()})
	}
}

// shared hears what there is. It comes in a turn of the other node.
func (p *snapshotTransfer) shared(m applier.SnapshotOpened) {
	switch {
	case m.Err != nil:
		p.wire.later(func() { p.end(link.RemoteError{Text: m.Err.Error()}) })
	case p.over:
		m.Source.Close()
	default:
		p.source = catchup.WithHeader(m)
		p.move()
	}
}

// reaches reports whether both nodes are there for each other.
func (p *snapshotTransfer) reaches(other *process) bool {
	a, b := p.process.node.id, other.node.id
	return !other.dead && !other.frozen && p.wire.open(a, b) && p.wire.open(b, a) &&
		!p.wire.undialable[[2]int32{p.process.node.id, other.node.id}]
}

// More implements applier.Stream.
func (p *snapshotTransfer) More() {
	p.credits++
	p.move()
}

// move sends the next piece, if it is asked for.
func (p *snapshotTransfer) move() {
	if p.moving || p.over || p.source == nil || p.credits == 0 {
		return
	}
	p.moving = true
	p.credits--
	p.wire.world.scheduler.after(p.wire.delay()+p.wire.chunkTime, func() {
		p.moving = false
		p.next()
	})
}

func (p *snapshotTransfer) next() {
	if p.over || p.process.dead {
		return
	}
	if !p.reaches(p.other) {
		p.end(link.ErrDown)
		return
	}
	piece, err := p.source.Next()
	switch {
	case errors.Is(err, io.EOF):
		p.end(nil)
	case err != nil:
		p.end(link.RemoteError{Text: err.Error()})
	default:
		p.wire.copied += len(piece)
		p.arrived(piece)
		p.move()
	}
}

func (p *snapshotTransfer) end(err error) {
	if p.over || p.process.dead {
		return
	}
	p.Close()
	p.ended(err)
}

// Close implements applier.Stream.
func (p *snapshotTransfer) Close() {
	p.over = true
	if p.source != nil {
		p.source.Close()
		p.source = nil
	}
}
