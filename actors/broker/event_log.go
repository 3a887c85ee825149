package broker

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/events"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/discovery"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/eventlog"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/link"
)

// This file connects the node to its event log, and records the events of the node as a whole.

// collectEvents begins to record what the actors of the node publish.
func (r *resources) collectEvents(c *kit.Context) {
	log, node := r.child(nameEvents), r.report.Node
	recorder := &events.Recorder{Node: node, Now: r.system.Now, Wake: func() { log.Tell(eventlog.Wake{}) }}
	r.report.Events, r.process = recorder, &eventlog.Process{Began: r.report.Begun}
	c.OnPublished(func(published any) {
		switch e := published.(type) {
		case events.Event:
			if len(e.Nodes) == 0 {
				e.Nodes = []int32{node}
			}
			if rest, is := strings.CutPrefix(e.Text, events.ThisNode); is {
				e.Text = fmt.Sprint("node ", node, rest)
			}
			recorder.Record(e)
		case kit.Failure: // Its path and its reason may name a topic or a group, so they are left to the log.
			verb := "crashed"
			if e.Hung {
				verb = "hung"
			}
			failed := events.OfNode(events.ActorFailed, node, "has stopped an actor that %s, of the kind %s",
				verb, e.Kind)
			failed.Count = 1
			recorder.Record(failed.Because("its supervisor replaces it if it is still needed, and the log says why"))
		}
	})
}

func (r *resources) eventLogSpec() kit.Spec {
	return eventlog.Spec(eventlog.Options{
		Node: r.report.Node, Recorder: r.report.Events, Process: r.process, Peers: r.peers, Log: r.options.Log,
		FS: r.options.FS, Dir: r.storage.Dir.Path("events"), LacksSpace: r.storage.Space.Low,
	})
}

func (r *resources) eventReader() eventlog.Reader {
	return eventlog.Reader{Node: r.report.Node, Local: r.child(nameEvents), Peers: r.peers}
}

// recordEnd records that the node stops. err is nil if it was told to.
func (r *resources) recordEnd(err error) {
	switch node := r.report.Node; {
	case r.process == nil || r.process.IsStopping.Load() && err == nil:
	case err == nil:
		r.process.IsStopping.Store(true)
		r.report.Events.Record(events.OfNode(events.NodeStops, node, "stops in order").Because("it was told to"))
	case isRemoval(err):
		r.process.IsStopping.Store(true)
		r.report.Events.Record(events.OfNode(events.NodeStops, node, "stops").Because("it was removed"))
	default:
		r.process.IsStopping.Store(false)
		r.report.Events.Record(events.OfNode(events.NodeFailed, node, "stops after an error").Because(err.Error()))
	}
}

// isRemoval reports whether a node stops because an operator has removed it from the cluster.
func isRemoval(err error) bool {
	reason, is := errors.AsType[*protocol.Error](err)
	return is && reason.Message == discovery.RemovedReason
}

func (r *resources) onLinkDown(m link.Down) {
	if r.process.IsStopping.Load() || r.current.Image().Retired(m.Node) {
		return
	}
	r.lostLinks = append(r.lostLinks, m.Node)
	if r.peers.Leaving(m.Node) { // That node has recorded its stop.
		return
	}
	down := events.OfNode(events.LinkDown, m.Node, "has become unreachable")
	down.Key = fmt.Sprint(m.Node)
	r.report.Events.Record(down.Because(admin.ExplainLinkError(cmp.Or(m.Err, link.ErrDown).Error())))
}

func (r *resources) onLinkUp(m link.Up) {
	if slices.Contains(r.lostLinks, m.Node) {
		r.lostLinks = slices.DeleteFunc(r.lostLinks, func(node int32) bool { return node == m.Node })
		r.report.Events.Record(events.OfNode(events.LinkUp, m.Node, "is reachable again"))
	}
}

// recordPause records that the process has not run for a while. The event has the time at which that began.
func (r *resources) recordPause(length time.Duration) {
	paused := events.OfNode(events.NodePaused, r.report.Node, "was frozen or had no CPU for %v",
		length.Round(100*time.Millisecond))
	paused.Time = r.system.Now().Add(-length)
	r.report.Events.Record(paused)
}
