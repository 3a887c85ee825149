package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/reconciler"
	"github.com/chronik-go/chronik/internal/adminclient/statustext"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/raftactor/health"
)

// printStatus prints the state of a cluster in readable form.
func printStatus(out *show.Printer, s *admin.Status) {
	cluster := cmp.Or(s.ClusterID, "not formed yet")
	up := time.Duration(s.UptimeSeconds * float64(time.Second)).Round(time.Second)
	printLine(out, "cluster %s, controller %s, as node %d sees it (up %s)\n",
		cluster, nodeName(s.Controller), s.NodeID, up)
	printNodes(out, s)
	printLinks(out, s)
	printDisks(out, s)
	printCounts(out, s)
	printPartitions(out, s.Unsettled)
	if s.Strays > 0 {
		printLine(out, "node %d keeps %s in its topics directory, as *-stray\n", s.NodeID,
			show.Counted(s.Strays, "directory of an unknown partition", "directories of unknown partitions"))
	}
	printFewReplicas(out, s)
	if s.AutomaticMoves == reconciler.MovesOff {
		printLine(out, "automatic moves are off")
	}
	printBackup(out, s.Backup)
	for _, warning := range s.Warnings {
		printLine(out, "warning: %s", show.Text(warning))
	}
	if s.Healthy() {
		printLine(out, "healthy")
		return
	}
	for _, alarm := range s.Alarms {
		_ = out.Line("%s", out.Bad("! "+show.Text(alarm.Text))) // See printLine.
		if len(alarm.Nodes) > 0 && !strings.Contains(alarm.Text, "node ") {
			printLine(out, "    on node %s", show.IDs(alarm.Nodes, ", "))
		}
		for _, consequence := range alarm.Consequences {
			printLine(out, "    %s", show.Text(consequence))
		}
		if alarm.Advice != "" {
			printLine(out, "    %s", show.Text(alarm.Advice))
		}
	}
}

func printCounts(out *show.Printer, s *admin.Status) {
	internal := ""
	if s.InternalTopics > 0 {
		internal = fmt.Sprintf(" (and %s with %s)",
			show.Counted(s.InternalTopics, "internal topic", "internal topics"),
			show.Counted(s.InternalPartitions, "partition", "partitions"))
	}
	if s.Clients > 0 {
		printLine(out, "node %d has %s with %s", s.NodeID, show.Counted(s.Clients, "client", "clients"),
			show.Counted(s.Connections, "connection", "connections"))
	}
	printLine(out, "%s, %s%s: %d without a leader, %d under-replicated, %d being moved\n",
		show.Counted(s.UserTopics(), "topic", "topics"),
		show.Counted(s.UserPartitions(), "partition", "partitions"), internal,
		s.OfflineCount, s.UnderReplicated, s.Reassigning)
}

// printFewReplicas reports partitions below the configured replication factor. That is not a problem, since a
// topic may be created with fewer replicas.
func printFewReplicas(out *show.Printer, s *admin.Status) {
	if s.FewReplicas > 0 {
		printLine(out, "%s fewer replicas than replication_factor says; "+
			"chronik-server cluster add-replicas adds what is missing",
			show.Counted(s.FewReplicas, "partition has", "partitions have"))
	}
}

// printBackup says what a restore would bring back. A topic that is not covered is no error.
func printBackup(out *show.Printer, b *admin.BackupStatus) {
	switch {
	case b == nil:
		return
	case b.CoverageUnknown:
		printLine(out, "the last backup and its topics are unknown until this node can read the bucket")
		return
	case b.Name == "":
		printLine(out, "no backup is known yet")
	default:
		printLine(out, "the last backup is %s, of %s", show.Text(b.Name), show.Ago(b.Time))
	}
	if !b.Verified.IsZero() {
		printLine(out, "the last verification was %s, of backup %s", show.Ago(b.Verified),
			show.Text(b.VerifiedBackup))
	}
	for _, line := range show.Coverage(b.NewestRecord, show.Topics{Names: b.Uncovered, Count: b.UncoveredCount},
		show.Topics{Names: b.TieredOnly, Count: b.TieredOnlyCount}) {
		printLine(out, "%s", line)
	}
}

func printNodes(out *show.Printer, s *admin.Status) {
	if len(s.Nodes) == 0 {
		return
	}
	columns := []string{"NODE", "STATE", "KAFKA", "RAFT", "RACK", "LEADERS", "REPLICAS"}
	witnesses := slices.ContainsFunc(s.Nodes, func(node admin.NodeStatus) bool { return node.Witnesses > 0 })
	if witnesses {
		columns = append(columns, "WITNESSES")
	}
	graded := slices.ContainsFunc(s.Nodes, func(node admin.NodeStatus) bool { return node.Health != "" })
	if graded {
		columns = append(columns, "HEALTH")
	}
	scrubs := slices.ContainsFunc(s.Nodes, func(node admin.NodeStatus) bool { return node.Scrub != nil })
	if scrubs {
		columns = append(columns, "SCRUBBED")
	}
	table := out.Table(columns...)
	for _, node := range s.Nodes {
		state, mark := "alive", func(text string) string { return text }
		switch {
		case !node.Registered:
			state, mark = "expected", out.Odd
		case !node.Alive:
			state, mark = "down", out.Bad
		}
		if node.ID == s.Controller {
			state += ", controller"
		}
		if more := statustext.NodeState(node); more != "" {
			state += ", " + more
		}
		row := []any{
			fmt.Sprint(node.ID), show.Marked(state, mark), orDash(node.Kafka), orDash(node.Raft), orDash(node.Rack),
			node.Leaders, node.Replicas,
		}
		if witnesses {
			row = append(row, node.Witnesses)
		}
		if node.Health == health.Healthy.String() {
			row = append(row, "ok") // Scripts look for the word "healthy", which describes the whole cluster.
		} else if graded {
			row = append(row, show.Marked(orDash(node.Health), out.Odd))
		}
		if scrubs {
			row = append(row, statustext.Scrubbed(node.Scrub))
		}
		table.Row(row...)
	}
	end(out, table)
}

func printLinks(out *show.Printer, s *admin.Status) {
	if len(s.Links) == 0 {
		return
	}
	table := out.Table("LINK TO", "STATE", "ADDRESS", "ROUND TRIP", "QUEUED", "DROPPED", "RECONNECTS", "BUILD")
	for _, link := range s.Links {
		trip, state := "-", show.Marked(link.State, out.Bad)
		if link.State == admin.LinkUp {
			trip, state = fmt.Sprintf("%.2f ms", link.RTTMillis), show.Marked(link.State, nil)
		}
		table.Row(fmt.Sprint(link.Node), state, orDash(link.Address), show.Right(trip),
			show.Right(show.Bytes(link.QueueBytes)), link.Drops, link.Reconnects, orDash(link.Build))
	}
	end(out, table)
}

// printDisks lists the directories of the node that was asked, if it has several.
func printDisks(out *show.Printer, s *admin.Status) {
	if len(s.Disks) < 2 {
		return
	}
	table := out.Table(fmt.Sprintf("DISK OF NODE %d", s.NodeID), "STATE", "REPLICAS", "SIZE", "FREE")
	for _, dir := range s.Disks {
		size, free := "-", "-"
		if dir.TotalBytes > 0 {
			size, free = show.Bytes(dir.TotalBytes), show.Bytes(dir.FreeBytes)
		}
		table.Row(dir.Path, statustext.DirState(out, dir.State), dir.Replicas, show.Right(size), show.Right(free))
	}
	end(out, table)
}

// printPartitions has one line for all partitions of an internal topic that are in the same state.
func printPartitions(out *show.Printer, unsettled []admin.PartitionStatus) {
	var listed []admin.PartitionStatus
	internal, atLeast := map[string]int{}, ""
	for _, p := range unsettled {
		if image.IsInternal(p.Topic) {
			internal[p.Topic+": "+partitionState(p)]++
		} else {
			listed = append(listed, p)
		}
	}
	if len(listed) > 0 {
		table := out.Table("PARTITION", "STATE", "LEADER", "REPLICAS", "IN SYNC", "ADDING", "REMOVING")
		for _, p := range listed {
			table.Row(fmt.Sprintf("%s-%d", p.Topic, p.Partition), partitionState(p), nodeName(p.Leader),
				list(p.Replicas), list(p.InSync), list(p.Adding), list(p.Removing))
		}
		end(out, table)
	}
	if len(unsettled) >= admin.MaxUnsettled {
		atLeast = "at least "
	}
	for _, state := range slices.Sorted(maps.Keys(internal)) {
		printLine(out, "%s%s of %s", atLeast, show.Counted(internal[state], "partition", "partitions"), state)
	}
	if atLeast != "" {
		printLine(out, "only the first %d are shown\n", admin.MaxUnsettled)
	}
}

func partitionState(p admin.PartitionStatus) string {
	switch {
	case p.Leader < 0:
		return "no leader"
	case slices.ContainsFunc(p.Replicas, func(id int32) bool {
		return !slices.Contains(p.InSync, id) && !slices.Contains(p.Adding, id)
	}):
		return "under-replicated"
	}
	return "being moved"
}

func nodeName(id int32) string {
	if id < 0 {
		return "none"
	}
	return fmt.Sprint(id)
}

func list(ids []int32) string { return orDash(show.IDs(ids, ",")) }

// end writes a table with an empty line behind it.
func end(out *show.Printer, table *show.Table) {
	_ = table.End() // see printLine
	printLine(out, "")
}

// orDash shows that there is nothing in a column, for people and for programs that count words.
func orDash(text string) string { return cmp.Or(text, "-") }
