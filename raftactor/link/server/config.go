package server

import (
	"context"
	"crypto/tls"
	"net"

	"github.com/rs/zerolog"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/wal"
)

// Defaults of Config.
const (
	DefaultRate     = 512 << 20
	DefaultCatchUps = 4
)

// Config says how to serve the peers of this node.
type Config struct {
	// Listen opens the address; nil: TCP.
	Listen func(ctx context.Context, network, address string) (net.Listener, error)
	// Transport, if not nil, replaces gRPC.
	Transport Transport

	Address string // host:port to listen at; port 0 takes a free one
	Self    *link.Self
	Peers   *link.Peers // the outgoing links, which piggyback pongs; nil: each ping is answered at once
	TLS     *tls.Config // nil: no TLS; see link.Options
	Log     zerolog.Logger

	// Known reports whether a node may connect; nil allows all nodes. It is called on any goroutine.
	Known func(node int32) bool
	// Screen returns an error if a peer may not connect although it may be Known. It sees the authenticated
	// hellos that pass link.Check. It may be nil, and is called on any goroutine.
	Screen func(link.Hello) error
	// Postpone reports whether to close a peer's connection without a refusal, so that the peer dials again and
	// logs no error. It may be nil, and is called on any goroutine.
	Postpone func(link.Hello) bool
	// OnRefusal gets each refused hello that was meant for this node. With TLS, the certificate names the Raft
	// address in that hello. It may be nil, must not block, and is called on any goroutine.
	OnRefusal func(link.Hello)
	// Discover returns the response to a discovery request. It must not block, and is called on any goroutine.
	Discover func(Discovery) ([]byte, error)
	// JoinHosts are patterns of path.Match. A certificate for such a host is Proven in a discovery request.
	JoinHosts []string
	// Addresses returns the addresses of a node according to the configuration and the metadata. With TLS, the
	// certificate of the node has to name one of their hosts; nil: none is known. Called on any goroutine.
	Addresses func(node int32) []string
	// TrustsPosition reports whether to believe a node of this cluster that is not Known about the WAL
	// position that it last saw of this node. Nil means never. It is called on any goroutine.
	TrustsPosition func(node int32) bool
	// Events gets Bound, link.Greeted and link.Refused.
	Events kit.Address
	// Services get link.Incoming and link.Noticed.
	Services map[link.Service]kit.Address
	// Deliver receives Raft messages in stream order, on the stream's goroutine, and takes ownership of them.
	// It must not block.
	Deliver func(from int32, group wal.GroupID, messages []*raftpb.Message)
	// CatchUp opens a snapshot for a replica on the node from, which holds the state have. It runs on its own
	// goroutine and may block until ctx ends. If it is nil, this node serves no snapshots.
	CatchUp func(ctx context.Context, from int32, group wal.GroupID, have []byte) (applier.SnapshotSource, error)
	// OpenSnapshot is the non-blocking form of CatchUp, for a Transport. replyTo gets applier.SnapshotOpened.
	OpenSnapshot func(group wal.GroupID, have []byte, replyTo kit.Address)
	// Tunnel returns the socket for a peer's link.Peers.Tunnel. It runs on its own goroutine and may block
	// until ctx ends. If it is nil, this node refuses tunnels.
	Tunnel func(ctx context.Context, header []byte) (link.Socket, error)
	// Rate limits all outgoing snapshot transfers together, in bytes per second; 0 for DefaultRate.
	Rate int
	// CatchUps limits the concurrent outgoing snapshot transfers; 0 for DefaultCatchUps.
	CatchUps int
	// Throttled reports whether a group's snapshot transfers are throttled; it may be nil. Throttled
	// transfers have CatchUps slots of their own, or they would block the others for hours.
	Throttled func(group wal.GroupID) bool
	// Moves is like Throttled for the transfers to one node.
	Moves func(group wal.GroupID, to int32) bool
}
