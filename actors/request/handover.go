package request

import (
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

// A cluster that has handed over all topics to its standby, with mirror promote --redirect, sends producers
// and consumers back to their bootstrap address, which by then leads to the other cluster. Otherwise they
// would stay for ever with the brokers that they know.
//
// Metadata is answered with REBOOTSTRAP_REQUIRED (KIP-1102), and then the connection ends. Other requests of
// such clients end it at once, since a client keeps its connections to coordinators when it bootstraps again.
// An older client bootstraps again once no broker answers it (KIP-899).

// Client ids that stay, so that the cluster can be administered and reversed. A command with another id has
// CommandClientID as the name of its software.
const (
	CommandClientID = "chronik"
	MirrorClientID  = "chronik-mirror"
)

// handover remembers the answer for one image.
type handover struct{ last atomic.Pointer[handoverAt] }

type handoverAt struct {
	image        *image.Image
	isHandedOver bool
}

// SendsAway reports whether a request gets no ordinary answer, because its client is to bootstrap again.
func (e *Env) SendsAway(client *Client, key kmsg.Key) bool {
	if e.handover == nil {
		return false
	}
	current := e.Image()
	if current.Format() < image.MirrorFormat {
		return false
	}
	last := e.handover.last.Load()
	if last == nil || last.image != current {
		last = &handoverAt{current, image.IsHandedOver(current)}
		e.handover.last.Store(last)
	}
	if !last.isHandedOver || client.ID == CommandClientID || client.ID == MirrorClientID ||
		client.Software == CommandClientID ||
		client.Listener == image.Inside || client.Listener == image.Embedded ||
		client.Listener == image.NoListener {
		return false
	}
	switch key {
	case kmsg.Metadata, kmsg.Produce, kmsg.Fetch, kmsg.ListOffsets, kmsg.OffsetForLeaderEpoch,
		kmsg.FindCoordinator, kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.OffsetCommit, kmsg.OffsetFetch,
		kmsg.ConsumerGroupHeartbeat, kmsg.StreamsGroupHeartbeat, kmsg.ShareGroupHeartbeat, kmsg.ShareFetch,
		kmsg.ShareAcknowledge, kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn,
		kmsg.TxnOffsetCommit, kmsg.EndTxn:
		return true
	}
	return false
}

// FollowHandover lets SendsAway work for e. Call it before e is shared.
func (e *Env) FollowHandover() { e.handover = new(handover) }
