package pages

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/internal/spelling"
)

func addNodesPage() {
	add(page{
		name: "nodes", path: "/nodes", title: "Nodes", place: 5, every: 2 * time.Second, show: showNodes,
		does: map[string]action{
			"add":     {change: ofNode(addNode)},
			"remove":  {change: ofNode(removeNode), then: afterRemoval},
			"balance": {change: balance},
			"raise":   {change: always(admin.AddReplicas{})},

			"acknowledge": {change: acknowledgeLosses, direct: true, then: goTo("/")}, // The overview has its button.
		},
	})
}

// nodesShown are the nodes, how they are connected, and what is being moved between them.
type nodesShown struct {
	Nodes    []nodeShown
	Links    []linksFrom
	Moves    moves
	Few      int    // partitions with fewer replicas than they should have
	Versions string // a sentence, if there are several
	Join     string // for the configuration of a node that is expected
}

// nodeShown is one node, and what it lacks.
type nodeShown struct {
	nodeRow
	Lacks []string
}

// linksFrom are the links of a node to all others, in the order of the nodes.
type linksFrom struct {
	Node  int32
	Cells []linkCell
}

// linkCell is the link to one node, nil for the node itself and where it is unknown.
type linkCell struct {
	*admin.LinkStatus
	Own      bool
	Expected bool // the other node has not joined yet
}

// Up reports whether the link works.
func (l linkCell) Up() bool { return l.State == admin.LinkUp }

// Reason says why the link is not up.
func (l linkCell) Reason() string { return admin.ExplainLinkError(l.Error) }

// RTT is the time of a round trip in seconds.
func (l linkCell) RTT() float64 { return l.RTTMillis / 1000 }

func showNodes(v *pageRequest) (any, error) {
	own, err := v.node(v.host.NodeID).Status(v.ctx)
	if err != nil {
		return nil, err
	}
	statuses := v.statuses(own)
	shown := &nodesShown{Moves: v.moves(&own), Few: own.FewReplicas}
	versions := map[string][]string{}
	for _, row := range nodeRows(own, statuses) {
		shown.Nodes = append(shown.Nodes, nodeShown{nodeRow: row, Lacks: lacks(&own, &row)})
		if row.Status != nil {
			build := versionOf(row.Status.Build)
			versions[build] = append(versions[build], joined(row.ID, ""))
		}
		if row.Registered && row.Raft != "" {
			shown.Join = strings.TrimPrefix(shown.Join+","+row.Raft, ",")
		}
	}
	shown.Links = linksBetween(shown.Nodes)
	shown.Versions = differing(versions)
	return shown, nil
}

// linksBetween puts the links of all nodes that answer into a table.
func linksBetween(nodes []nodeShown) (table []linksFrom) {
	for _, from := range nodes {
		if from.Status == nil {
			continue
		}
		row := linksFrom{Node: from.ID}
		for _, to := range nodes {
			cell := linkCell{Own: to.ID == from.ID, Expected: !to.Registered}
			for i := range from.Status.Links {
				if from.Status.Links[i].Node == to.ID {
					cell.LinkStatus = &from.Status.Links[i]
				}
			}
			row.Cells = append(row.Cells, cell)
		}
		table = append(table, row)
	}
	return table
}

func versionOf(build admin.Build) string {
	if (build.Version == "(devel)" || strings.HasSuffix(build.Version, "-dev")) && len(build.Revision) >= 8 {
		return build.Revision[:8]
	}
	return build.Version
}

// differing says which nodes run which version if they are not all the same, as during an upgrade.
func differing(versions map[string][]string) string {
	if len(versions) < 2 {
		return ""
	}
	var parts []string
	for version, nodes := range versions {
		slices.Sort(nodes)
		parts = append(parts, version+" on "+strings.Join(nodes, ", "))
	}
	slices.Sort(parts)
	return "Nodes run different versions: " + strings.Join(parts, "; ") + "."
}

// maxNamed is how many partitions a sentence names.
const maxNamed = 5

// lacks returns a sentence for each thing that a node does not have and should.
func lacks(own *admin.Status, node *nodeRow) (found []string) {
	var behind []string
	for _, one := range own.Unsettled {
		if slices.Contains(one.Replicas, node.ID) && !slices.Contains(one.InSync, node.ID) &&
			!slices.Contains(one.Adding, node.ID) {
			behind = append(behind, fmt.Sprintf("%s-%d", one.Topic, one.Partition))
		}
	}
	if len(behind) > 0 {
		found = append(found, "Not in the ISR of "+spelling.List(behind, ", ", maxNamed))
	}
	for _, obstacle := range own.Obstacles {
		if obstacle.Node == node.ID && !obstacle.Disk {
			found = append(found, sentence(errorText(obstacle.Text)))
		}
	}
	status := node.Status
	if status == nil {
		return found
	}
	if status.NotReady != "" {
		found = append(found, sentence(errorText(status.NotReady)))
	}
	if status.Offline > 0 {
		offline := show.Counted(status.Offline, "replica is offline", "replicas are offline")
		found = append(found, offline+"; its log says why")
	}
	if status.BucketProblem != "" {
		found = append(found, "It cannot upload records, or find them in the bucket: "+status.BucketProblem)
	}
	if status.Strays > 0 {
		strays := show.Counted(status.Strays, "directory on its disk is", "directories on its disk are")
		found = append(found, strays+" of partitions that nobody knows")
	}
	return found
}
