package report

import (
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/raftactor/link"
)

// callerTime is how long another cluster counts as calling this node. Its links dial about once a second.
const callerTime = 15 * time.Second

// NoteRefusal gets the hello of a peer that has dialled this node and was refused. The status names a second
// cluster or a second process that the hello reveals.
func (r *Reporter) NoteRefusal(hello link.Hello) {
	own := r.Peers.Self().Hello()
	running, isLinked := r.Peers.Hello(hello.Node)
	switch {
	case own.Cluster != "" && hello.Cluster != "" && hello.Cluster != own.Cluster:
		r.noteOtherCluster(own.Cluster, hello.Cluster)
	case isLinked && link.Duplicates(running, hello):
		// After a restart at another address the link to the former process is about to go down.
		bothRun := func() bool {
			now, _ := r.Peers.Hello(hello.Node)
			return now.Instance == running.Instance
		}
		r.warnings.add(fmt.Sprintf("two processes have run as node %d: the one at %s has its place, and the one "+
			"at %s was refused", hello.Node, running.Raft, hello.Raft), sighting{r.Now().Add(warningTime), bothRun})
	}
}

// noteOtherCluster handles the call of a cluster that has a member with the id and the address of this node.
// A node that has never had other members has probably lost its disk, and bootstrapped a cluster while its
// own was away. It is not stopped: a forgotten machine must not end a cluster that was set up anew.
func (r *Reporter) noteOtherCluster(own, other string) {
	list := &r.warnings
	if r.hasAlwaysRunAlone() {
		list = &r.otherClusters
	}
	list.add(fmt.Sprintf("cluster %.40s calls node %d as its member, but the node runs cluster %s",
		other, r.Node, own), sighting{until: r.Now().Add(callerTime)})
}

func (r *Reporter) otherClusterAlarms() []admin.Alarm {
	return admin.AlarmOf(events.OtherCluster, r.Node).For(r.otherClusters.list(r.Now())...)
}

// aloneWarning is no problem, because a node whose cluster is about to grow is in the same state.
const aloneWarning = "node %d has never had other members, though its configuration names some: if they " +
	"have joined before, its disk is an old snapshot, and records written now are only there; start them"

// hasAlwaysRunAlone reports whether the metadata knows of no other member, present or former.
func (r *Reporter) hasAlwaysRunAlone() bool {
	i := r.Current.Image()
	return r.Current.CaughtUp() && i.MemberCount() == 1 && !i.HasRetired()
}
