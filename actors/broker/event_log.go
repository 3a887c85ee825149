package broker

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/discovery"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/eventlog"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/link"
)

// nodeEvents records the events of the node as a whole. A stop in order is recorded once, and a link is
// recorded as up only after it has gone down.
type nodeEvents struct {
	recorder  *events.Recorder
	process   *eventlog.Process // nil until the root actor has started
	lostLinks []int32           // the nodes whose links have gone down, and are not up again
}

// onPublished records what an actor of the node publishes. It runs on the goroutine of that actor.
func (n *nodeEvents) onPublished(published any) {
	switch e := published.(type) {
	case events.Event:
		if len(e.Nodes) == 0 {
			e.Nodes = []int32{n.recorder.Node}
		}
		if rest, is := strings.CutPrefix(e.Text, events.ThisNode); is {
			e.Text = fmt.Sprint("node ", n.recorder.Node, rest)
		}
		n.recorder.Record(e)
	case kit.Failure: // Its path and its reason may name a topic or a group, so they are left to the log.
		verb := "crashed"
		if e.Hung {
			verb = "hung"
		}
		failed := events.OfNode(events.ActorFailed, n.recorder.Node,
			"has stopped an actor that %s, of the kind %s", verb, e.Kind)
		failed.Count = 1
		n.recorder.Record(failed.Because("its supervisor replaces it if it is still needed, and the log says why"))
	}
}

// recordEnd records that the node stops. err is nil if it was told to.
func (n *nodeEvents) recordEnd(err error) {
	if n.process == nil || n.process.IsStopping.Load() && err == nil {
		return
	}
	switch node := n.recorder.Node; {
	case err == nil:
		n.process.IsStopping.Store(true)
		n.recorder.Record(events.OfNode(events.NodeStops, node, "stops in order").Because("it was told to"))
	case isRemoval(err):
		n.process.IsStopping.Store(true)
		n.recorder.Record(events.OfNode(events.NodeStops, node, "stops").Because("it was removed"))
	default:
		n.process.IsStopping.Store(false)
		n.recorder.Record(events.OfNode(events.NodeFailed, node, "stops after an error").Because(err.Error()))
	}
}

// isRemoval reports whether a node stops because an operator has removed it from the cluster.
func isRemoval(err error) bool {
	reason, is := errors.AsType[*protocol.Error](err)
	return is && reason.Message == discovery.RemovedReason
}

func (n *nodeEvents) onLinkDown(m link.Down, isRetired, isLeaving bool) {
	if n.process.IsStopping.Load() || isRetired {
		return
	}
	n.lostLinks = append(n.lostLinks, m.Node)
	if isLeaving { // That node has recorded its stop.
		return
	}
	down := events.OfNode(events.LinkDown, m.Node, "has become unreachable")
	down.Key = fmt.Sprint(m.Node)
	n.recorder.Record(down.Because(admin.ExplainLinkError(cmp.Or(m.Err, link.ErrDown).Error())))
}

func (n *nodeEvents) onLinkUp(m link.Up) {
	if slices.Contains(n.lostLinks, m.Node) {
		n.lostLinks = slices.DeleteFunc(n.lostLinks, func(node int32) bool { return node == m.Node })
		n.recorder.Record(events.OfNode(events.LinkUp, m.Node, "is reachable again"))
	}
}

// recordPause records that the process has not run for a while. The event has the time at which that began.
func (n *nodeEvents) recordPause(length time.Duration) {
	paused := events.OfNode(events.NodePaused, n.recorder.Node, "was frozen or had no CPU for %v",
		length.Round(100*time.Millisecond))
	paused.Time = n.recorder.Now().Add(-length)
	n.recorder.Record(paused)
}
