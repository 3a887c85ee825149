package admin

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/internal/events"
)

// diagnosis derives alarms from a status. The find methods add the causes. The explain methods then attach
// each symptom to its causes, or make it an alarm of its own if no known cause accounts for it.
type diagnosis struct {
	status   *Status
	findings []Findings // of this node and its peers, by id
	alarms   []*Alarm
	outages  []*Alarm // the alarms about nodes that are missing from quorums
}

// add returns the alarm with the key of one, and appends one if there is none yet.
func (d *diagnosis) add(one Alarm) *Alarm {
	for _, known := range d.alarms {
		if known.Key == one.Key {
			return known
		}
	}
	d.alarms = append(d.alarms, &one)
	return &one
}

// addForNode adds an alarm whose text continues "node N".
func (d *diagnosis) addForNode(kind events.Kind, node int32, text string) *Alarm {
	key := fmt.Sprintf("%s/%d", kind, node)
	return d.add(AlarmOf(kind, node).Saying(key, fmt.Sprintf("node %d %s", node, text)))
}

// naming returns the alarms that name at least one of the nodes.
func naming(alarms []*Alarm, nodes ...int32) []*Alarm {
	return slices.DeleteFunc(slices.Clone(alarms), func(a *Alarm) bool {
		return !slices.ContainsFunc(a.Nodes, func(node int32) bool { return slices.Contains(nodes, node) })
	})
}

// explain makes a symptom a consequence of its causes, or an alarm if there are none.
func (d *diagnosis) explain(causes []*Alarm, symptom Alarm) {
	if len(causes) == 0 {
		d.add(symptom)
	}
	for _, cause := range causes {
		if symptom.Cost.rank() < cause.Cost.rank() {
			cause.Cost = symptom.Cost
		}
		if !slices.Contains(cause.Consequences, symptom.Text) {
			cause.Consequences = append(cause.Consequences, symptom.Text)
		}
	}
}

// findUnreadyNodes adds what each node reports about itself.
func (d *diagnosis) findUnreadyNodes() {
	for _, f := range d.findings {
		if f.DiskFull != "" {
			alarm := d.addForNode(events.DiskFull, f.Node, "takes no records: "+f.DiskFull)
			alarm.Cost = d.costOfStall(f.Node)
		}
		if len(f.FullDisks) > 0 {
			alarm := d.addForNode(events.DiskFull, f.Node, "takes no records for the partitions in "+
				strings.Join(f.FullDisks, ", ")+", for lack of space")
			alarm.Cost = d.costOfStall(f.Node)
		}
		if f.NotServing != "" {
			d.outages = append(d.outages, d.addForNode(events.NotReady, f.Node, "does not serve: "+f.NotServing))
		}
		if disks := d.findOfflineDisks(f); f.Offline > 0 && len(disks) == 0 {
			d.addForNode(events.OfflineReplicas, f.Node,
				"has given up "+counted(f.Offline, "replica", "replicas"))
		}
	}
}

// findReported adds the alarms of components. A node without findings may have such alarms, so that is a
// problem too, unless the node has one already.
func (d *diagnosis) findReported() {
	for _, f := range d.findings {
		if f.Missing && len(naming(d.alarms, f.Node)) == 0 {
			d.add(AlarmOf(events.Silent, f.Node).Saying(fmt.Sprint(ReportedKey, "silent/", f.Node),
				fmt.Sprintf("node %d does not report its own problems", f.Node)))
		}
	}
	for _, f := range d.findings {
		for _, reported := range f.Alarms {
			if reported.Cost.rank() < 0 { // A newer version may know more costs.
				reported.Cost = Degraded
			}
			alarm := d.add(reported)
			alarm.Nodes = slices.Compact(slices.Concat(alarm.Nodes, reported.Nodes))
		}
	}
}

// absence is what the other nodes say about a node that they cannot reach or that has not joined.
type absence struct {
	NodeStatus
	from   []int32 // the nodes that cannot reach it
	reason string  // the most telling link error
	fault  bool    // the reason is a wrong configuration, not a stopped node
	alarm  *Alarm
}

func (d *diagnosis) absences() map[int32]*absence {
	found := map[int32]*absence{}
	for _, f := range d.findings {
		nodes, own := map[int32]NodeStatus{}, f.Node == d.status.NodeID
		for id := range f.BrokenLinks {
			if own { // Before the bootstrap a status has links but no nodes.
				nodes[id] = NodeStatus{ID: id, Registered: true}
			}
		}
		for _, node := range d.status.Nodes {
			nodes[node.ID] = node
		}
		for id, node := range nodes {
			text, isBroken := f.BrokenLinks[id]
			if node.Repaired || !isBroken && (!own || node.Alive && node.Registered) {
				continue
			}
			one := cmp.Or(found[id], &absence{NodeStatus: node})
			found[id], one.from = one, append(one.from, f.Node)
			if reason, fault := classifyLinkError(text); one.reason == "" || fault && !one.fault {
				one.reason, one.fault = reason, fault
			}
		}
	}
	return found
}

func (d *diagnosis) findUnreachableNodes() {
	absent := d.absences()
	// A broken link is reported from both ends. The node that most others miss is taken as the cause, and
	// its alarm also names the other end, whose replicas fall out of the ISR for the same reason.
	ids := slices.SortedFunc(maps.Keys(absent), func(a, b int32) int {
		return cmp.Or(cmp.Compare(len(absent[b].from), len(absent[a].from)), cmp.Compare(a, b))
	})
	covered := map[[2]int32]*absence{} // by the node that is missed and the node that misses it
	for _, id := range ids {
		one := absent[id]
		one.from = slices.DeleteFunc(one.from, func(from int32) bool {
			reverse := covered[[2]int32{from, id}]
			if reverse == nil || one.fault && !reverse.fault {
				return false
			}
			reverse.alarm.Nodes = append(reverse.alarm.Nodes, id)
			return true
		})
		if len(one.from) == 0 {
			continue
		}
		for _, from := range one.from {
			covered[[2]int32{id, from}] = one
		}
		kind, text := events.Unreachable, "cannot be reached from "+nodeList(one.from)
		if !one.Registered {
			kind, text = events.NotJoined, "is expected but has not joined"
		}
		if one.reason != "" {
			text += ": " + one.reason
		}
		one.alarm = d.addForNode(kind, id, text)
		one.alarm.Advice = one.advice()
		d.outages = append(d.outages, one.alarm)
	}
}

func (a *absence) advice() string {
	advice := "start it, or open its Raft port to the other nodes"
	if a.fault {
		advice = "compare the releases, peer settings and certificates of these nodes"
	}
	switch {
	case a.State == NodeMaintenance && !a.Restarting:
		advice += fmt.Sprintf("; it is not repaired before chronik-server cluster maintenance off %d", a.ID)
	case a.State == NodeActive && a.Failed:
		advice += fmt.Sprintf("; if it will not come back, run chronik-server cluster remove-node %d", a.ID)
	}
	return advice
}

func (d *diagnosis) findLearners() {
	for _, node := range d.status.Nodes {
		if node.Learner && node.Alive && node.Registered {
			d.addForNode(events.Learner, node.ID, "has no vote on the metadata yet")
		}
	}
}

func (d *diagnosis) explainController() {
	if slices.ContainsFunc(d.findings, func(f Findings) bool { return f.NoController }) {
		d.explain(d.outages, clusterAlarm(events.NoController,
			"the metadata has no leader; topics and nodes cannot be changed"))
	}
}

func (d *diagnosis) explainPartitions() {
	s := d.status
	if s.OfflineCount > 0 {
		d.explainLeaderless(s)
	}
	if s.UnderReplicated > s.OfflineCount { // A partition without a leader counts as under-replicated too.
		d.explainUnderReplicated(s)
	}
}

// partitionOutages returns the outages that can affect the partitions of a status: those of nodes with
// replicas or witnesses, and that of the reporting node, whose view may be incomplete.
func (d *diagnosis) partitionOutages(s *Status) []*Alarm {
	nodes := []int32{s.NodeID}
	for _, node := range s.Nodes {
		if node.Replicas+node.Witnesses > 0 {
			nodes = append(nodes, node.ID)
		}
	}
	return naming(d.outages, nodes...)
}

// explainLeaderless makes a separate alarm of the partitions without a leader whose nodes have no known
// fault.
func (d *diagnosis) explainLeaderless(s *Status) {
	causes := d.partitionOutages(s)
	for _, f := range d.findings {
		if f.Offline > 0 {
			causes = append(causes, naming(d.alarms, f.Node)...)
		}
	}
	var explained, unexplained []string // the topic of each partition
	for _, p := range s.Unsettled {
		switch {
		case p.Leader >= 0:
		case len(causes) > 0 && s.knowsLeaders() && len(naming(causes, p.Replicas...)) == 0:
			unexplained = append(unexplained, p.Topic)
		default:
			explained = append(explained, p.Topic)
		}
	}
	if len(unexplained) > 0 {
		d.add(leaderless(len(unexplained), unexplained))
	}
	if s.OfflineCount > len(unexplained) {
		d.explain(causes, leaderless(s.OfflineCount-len(unexplained), explained))
	}
}

// maxOfflineTopics bounds the topics that an alarm names.
const maxOfflineTopics = 20

func leaderless(partitions int, topics []string) Alarm {
	text := counted(partitions, "partition has", "partitions have") + " no leader"
	if topics = slices.Compact(topics); len(topics) > 0 {
		text += ", in " + strings.Join(topics[:min(len(topics), maxOfflineTopics)], ", ")
	}
	if more := len(topics) - maxOfflineTopics; more > 0 {
		text += " and " + counted(more, "more topic", "more topics")
	}
	return clusterAlarm(events.NoLeader, text)
}

// clusterAlarm returns the only alarm of its kind.
func clusterAlarm(kind events.Kind, text string) Alarm {
	return AlarmOf(kind).Saying(string(kind), text)
}

// knowsLeaders reports whether the node serves clients, which it does for consumers even with a full disk.
func (s *Status) knowsLeaders() bool { return s.Ready || s.unfit || s.Disk.Full }

// explainUnderReplicated adds an alarm for each node whose replicas lag although nothing else is wrong with
// it.
func (d *diagnosis) explainUnderReplicated(s *Status) {
	causes := d.partitionOutages(s)
	for _, node := range s.Nodes {
		if node.OutOfSync == 0 {
			continue
		}
		if len(naming(d.alarms, node.ID)) == 0 {
			text := "has " + counted(node.OutOfSync, "replica", "replicas") + " outside the ISR"
			d.addForNode(events.OutOfSync, node.ID, text)
		}
		causes = append(causes, naming(d.alarms, node.ID)...)
	}
	d.explain(causes, clusterAlarm(events.UnderReplicated,
		counted(s.UnderReplicated, "partition is", "partitions are")+" under-replicated"))
}

func (d *diagnosis) explainObstacles() {
	for i, obstacle := range d.status.Obstacles {
		if !obstacle.Disk {
			blocked := AlarmOf(events.Blocked).Saying(fmt.Sprintf("blocked/%d/%d", obstacle.Node, i), obstacle.Text)
			blocked.AllowsRestart = obstacle.Growth // Waiting does not bring these replicas.
			d.explain(naming(d.outages, obstacle.Node), blocked)
		}
	}
}

// counted is show.Counted with plain digits, because scripts take the numbers out of alarms.
func counted(number int, singular, plural string) string {
	if number == 1 {
		return "1 " + singular
	}
	return strconv.Itoa(number) + " " + plural
}

// nodeList returns "node 1" or "nodes 1, 2".
func nodeList(ids []int32) string {
	var texts []string
	for _, id := range slices.Sorted(slices.Values(ids)) {
		texts = append(texts, strconv.Itoa(int(id)))
	}
	if len(texts) == 1 {
		return "node " + texts[0]
	}
	return "nodes " + strings.Join(texts, ", ")
}
