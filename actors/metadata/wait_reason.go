package metadata

import (
	"fmt"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/discovery"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/datadir"
)

// logWaitAfter is how long a node waits for others before it logs the reason. Nodes that start together
// wait only for milliseconds.
const logWaitAfter = time.Second

// publishWaitReason publishes why this node waits, and logs the reason once if it persists.
func (a *Actor) publishWaitReason(c *kit.Context) {
	waits := a.waitsFor()
	if dir, ok := a.options.Identity.(*datadir.Dir); ok && waits != "" && !a.started() && dir.Replaced() != "" {
		waits = "its write-ahead log is damaged, and it waits to copy its data from the others; if they are " +
			"damaged too, stop it and run chronik-server storage salvage, and keep all data directories"
		if why := a.membership.why; why != "" {
			waits += "; " + why
		}
	}
	if waits == a.options.Current.WaitReason() {
		return
	}
	c.Guard(func() { a.options.Current.waits.Store(&waits) })
	if waits != "" {
		c.After(logWaitAfter, logWaitReason{waits})
	}
}

func (a *Actor) onLogWaitReason(c *kit.Context, m logWaitReason) {
	if m.waits == a.options.Current.WaitReason() && m.waits != a.loggedWait {
		a.loggedWait = m.waits
		c.Log().Info().Msg("waiting for other nodes: " + m.waits)
	}
}

// waitsFor says for which nodes this one waits and what operators can do, "" if it does not wait.
func (a *Actor) waitsFor() string {
	if !a.links.clustered() || a.options.Current.Controller() != NoController {
		return ""
	}
	switch {
	case a.phase == awaitingPeers && a.data.listens():
		return fmt.Sprintf("it has a port for other nodes and no [[peers]], so it listens for %v whether "+
			"one knows of a newer directory", a.data.peerTimeout())
	case a.phase == awaitingPeers && a.data.requiresPeers():
		return "its data directory is a copy, and [[peers]] may know of a newer one: start them; if none " +
			"of them has data any more, stop this node and name them to chronik-server recover --without" +
			a.search.moveAdvice(a.image)
	case a.phase == awaitingPeers:
		return fmt.Sprintf("none of [[peers]] has answered; this node goes on without them %v after its start",
			peerWait)
	case a.started() && a.search.outcome == discovery.OtherCluster:
		return a.statuses.leaderless(a.image) + "; " + a.search.joinFailures()
	case a.started():
		return a.statuses.leaderless(a.image) + a.search.moveAdvice(a.image)
	}
	next := a.statuses.decide(a.links.reached())
	switch {
	case next.join && a.membership.why != "":
		return a.membership.why
	case next.join:
		return "its data directory is empty, and it joins as soon as the cluster of the others has a " +
			"leader; if this node had data before, mount its disk and start it again"
	case a.search.joins():
		return a.search.joinWaitReason()
	}
	return next.waits
}

// leaderless names the brokers whose absence may keep the metadata from having a leader: those that are
// unavailable, and those that run without their data.
func (e *statusExchange) leaderless(i *image.Image) string {
	var away, empty, other []int32
	for _, broker := range i.Brokers() {
		peer, told := e.peers[broker.ID]
		switch id := broker.ID; {
		case id == e.node:
		case !e.links.Alive(id):
			away = append(away, id)
		case !told: // its link is up again, but its status has not arrived yet
		case peer.state == link.Fresh:
			empty = append(empty, id)
		case peer.directory != image.TopicID(broker.Directory).String():
			other = append(other, id)
		}
	}
	var parts []string
	blame := func(nodes []int32, singular, plural, rest string) {
		if len(nodes) > 0 {
			parts = append(parts, nodePhrase(nodes, singular, plural)+" "+rest)
		}
	}
	blame(away, "can", "can", "not be reached: start what is missing")
	blame(empty, "has", "have", "an empty data directory: mount the disk and start again")
	blame(other, "is", "are",
		"using another data directory than the cluster knows: mount the right one and start again")
	if len(parts) == 0 {
		return "the cluster has no leader, though its nodes can be reached; see their status"
	}
	return "the cluster has no leader; " + strings.Join(parts, "; ")
}

// nodeList formats node ids as the command line takes them: "1,3".
func nodeList(nodes []int32) string {
	texts := make([]string, len(nodes))
	for n, node := range nodes {
		texts[n] = fmt.Sprint(node)
	}
	return strings.Join(texts, ",")
}

// nodePhrase formats node ids for a sentence, with the singular or plural verb: "nodes 1, 2 and 3 have".
func nodePhrase(nodes []int32, singular, plural string) string {
	if len(nodes) == 1 {
		return strings.TrimSpace(fmt.Sprintf("node %d %s", nodes[0], singular))
	}
	last := len(nodes) - 1
	names := strings.ReplaceAll(nodeList(nodes[:last]), ",", ", ")
	return strings.TrimSpace(fmt.Sprintf("nodes %s and %d %s", names, nodes[last], plural))
}
