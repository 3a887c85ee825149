package link

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"google.golang.org/grpc"

	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// A node works with the release before its own, and with the one after it. Each handshake has the sender's
// wire.Release, except that releases up to 0.5.0 all send 0. So the dialler probes such a peer for
// ServiceEvents, which came with 0.5.0, and the server relies on what the dialler has found. Until then the
// server accepts the peer, which is harmless: Raft's answers travel on the dialler's connection.

// unnumberedRelease is the wire.Release of 0.5.0.
const unnumberedRelease = 5

// CheckRelease returns an error if a node must not connect because of its release. number is that of its
// Greet or Welcome.
func (p *Peers) CheckRelease(remote *Hello, number uint64) error {
	release := wire.ReleaseOf(number)
	if release == 0 {
		release = unnumberedRelease
		if one := p.peer(remote.Node); one != nil && one.tooOld.Load() == remote.Instance && remote.Instance != 0 {
			release--
		}
	}
	if distance := release - wire.Release; max(distance, -distance) <= 1 {
		return nil
	}
	older, newer := *remote, p.self.Hello()
	if release > wire.Release {
		older, newer = newer, older
	}
	return fmt.Errorf("node %d (build %s) is more than one release older than node %d (build %s): upgrade the "+
		"cluster one release at a time, or stop all nodes and upgrade them together",
		older.Node, older.Build, newer.Node, newer.Build)
}

// probeRelease notes a peer that lacks ServiceEvents. The server refuses calls of unknown services at once
// and in order, so the answer to a second call, for a service that no release has, ends the wait.
func (d *dialer) probeRelease(control grpc.ClientStream, remote *Hello) error {
	const last, noService = math.MaxUint64, math.MaxUint8
	frame := wire.Frame{Items: []wire.Item{
		{Kind: wire.Call, Service: uint8(ServiceEvents)}, {Kind: wire.Call, Service: noService, Number: last},
	}}
	if err := control.SendMsg(&frame); err != nil {
		return plain(err)
	}
	for {
		var answer wire.Frame
		if err := control.RecvMsg(&answer); err != nil {
			return plain(err)
		}
		for _, item := range answer.Items {
			if item.Kind == wire.Refuse {
				return refusal{error: errors.New(item.Text)}
			} else if item.Number == last {
				return nil
			}
			if strings.Contains(item.Text, fmt.Sprintf("service %d", ServiceEvents)) {
				d.peer.tooOld.Store(remote.Instance)
			}
		}
	}
}
