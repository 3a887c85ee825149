package metadata

import (
	"fmt"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/link"
)

// remarkAfter is how long a node waits for others before its log says so. Nodes that start together wait for
// some milliseconds.
const remarkAfter = time.Second

// explain publishes what this node waits for, and has the log say it once if that lasts.
func (a *Actor) explain(c *kit.Context) {
	waits := a.waitsFor()
	if waits == a.waits {
		return
	}
	a.waits = waits
	a.options.Current.waits.Store(&waits)
	if waits != "" {
		c.After(remarkAfter, remark{waits})
	}
}

func (a *Actor) onRemark(c *kit.Context, m remark) {
	if m.waits == a.waits && m.waits != a.remarked {
		a.remarked = m.waits
		c.Log().Info().Msg("waiting for other nodes: " + m.waits)
	}
}

// waitsFor says for which nodes this one waits and what operators can do, "" if it does not wait.
func (a *Actor) waitsFor() string {
	if !a.clustered() || a.options.Current.Controller() != NoController {
		return ""
	}
	switch {
	case a.started && !a.opened && a.listens():
		return fmt.Sprintf("it has a port for other nodes and no [[peers]], so it listens for %v whether "+
			"one knows of a newer directory", a.hearing())
	case a.started && !a.opened && a.insists():
		return "its data directory is a copy, and [[peers]] may know of a newer one: start them; if none " +
			"of them has data any more, stop this node and name them to chronik-server recover --without"
	case a.started && !a.opened:
		return fmt.Sprintf("none of [[peers]] has answered; this node goes on without them %v after its start",
			hearFor)
	case a.started:
		return a.leaderless()
	}
	next := a.forming.decide(a.reached())
	switch {
	case next.join && a.membership.why != "":
		return a.membership.why
	case next.join:
		return "its data directory is empty, and it joins as soon as the cluster of the others has a " +
			"leader; if this node had data before, mount its disk and start it again"
	}
	return next.waits
}

// leaderless names the brokers whose absence may keep the metadata from having a leader: those that are
// unavailable, and those that run without their data.
func (a *Actor) leaderless() string {
	var away, empty, other []int32
	for _, broker := range a.image.Brokers() {
		peer, told := a.forming.peers[broker.ID]
		switch id := broker.ID; {
		case id == a.options.NodeID:
		case !a.options.Peers.Alive(id):
			away = append(away, id)
		case !told: // its link is up again, and it has not said yet how it stands
		case peer.state == link.Fresh:
			empty = append(empty, id)
		case peer.directory != image.TopicID(broker.Directory).String():
			other = append(other, id)
		}
	}
	var parts []string
	if len(away) > 0 {
		parts = append(parts, fmt.Sprintf("%s not be reached: start what is missing", numbered(away, "can", "can")))
	}
	if len(empty) > 0 {
		parts = append(parts, fmt.Sprintf("%s an empty data directory: mount the disk and start again",
			numbered(empty, "has", "have")))
	}
	if len(other) > 0 {
		parts = append(parts, fmt.Sprintf("%s using another data directory than the cluster "+
			"knows: mount the right one and start again", numbered(other, "is", "are")))
	}
	if len(parts) == 0 {
		return "the cluster has no leader, though its nodes can be reached; see their status"
	}
	return "the cluster has no leader; " + strings.Join(parts, "; ")
}

// listed writes nodes as commands take them: "1,3".
func listed(nodes []int32) string {
	texts := make([]string, len(nodes))
	for n, node := range nodes {
		texts[n] = fmt.Sprint(node)
	}
	return strings.Join(texts, ",")
}

// numbered writes nodes in a sentence, with the verb that fits how many they are: "nodes 1, 2 and 3 have".
func numbered(nodes []int32, one, more string) string {
	if len(nodes) == 1 {
		return strings.TrimSpace(fmt.Sprintf("node %d %s", nodes[0], one))
	}
	last := len(nodes) - 1
	names := strings.ReplaceAll(listed(nodes[:last]), ",", ", ")
	return strings.TrimSpace(fmt.Sprintf("nodes %s and %d %s", names, nodes[last], more))
}
