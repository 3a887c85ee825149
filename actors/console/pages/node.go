package pages

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/console/history"
	"github.com/chronik-go/chronik/actors/ops/admin"
)

func addNodePages() {
	add(page{name: "node", path: "/nodes/{node}", title: "Node", every: 3 * time.Second, show: showNode})
	add(page{name: "node_config", path: "/nodes/{node}/config", title: "Node", show: showNodeConfig})
}

// nodeDetails is the page of one node.
type nodeDetails struct {
	nodeLoad
	Lacks []string
}

func showNode(v *pageRequest) (any, error) {
	own, node, err := v.requestedNode()
	if err != nil {
		return nil, err
	}
	own.Nodes = []admin.NodeStatus{node} // Only this node is asked for its status.
	var rows []nodeRow
	var summary history.Summary
	v.concurrently(
		func() { rows = nodeRows(own, v.statuses(own)) },
		func() { summary = v.host.History(v.who).Summary(v.ctx) },
	)
	return &nodeDetails{loadsOf(rows, summary.Nodes)[0], lacks(&own, &rows[0])}, nil
}

// requestedNode returns the status of the console's node and the node in the URL. It sets the title and tabs.
func (v *pageRequest) requestedNode() (own admin.Status, node admin.NodeStatus, err error) {
	if own, err = v.node(v.host.NodeID).Status(v.ctx); err != nil {
		return own, node, err
	}
	id := v.value("node")
	at := slices.IndexFunc(own.Nodes, func(n admin.NodeStatus) bool { return fmt.Sprint(n.ID) == id })
	if at < 0 {
		return own, node, notFound("The cluster has no node %s.", id)
	}
	v.title = "Node " + id
	v.tabs = []entry{v.tab("Overview", "/nodes/"+id), v.tab("Configuration", "/nodes/"+id+"/config")}
	return own, own.Nodes[at], nil
}

func (v *pageRequest) tab(title, path string) entry { return entry{title, path, path == v.path} }

func showNodeConfig(v *pageRequest) (any, error) {
	own, node, err := v.requestedNode()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(v.ctx, statusTime)
	defer cancel()
	silent := fmt.Errorf("node %d does not answer, and no other node knows its configuration", node.ID)
	if !isReachable(&own, node) {
		return nil, silent
	}
	found, err := v.node(node.ID).Config(ctx)
	switch {
	case isForbidden(err):
		return nil, err
	case err != nil:
		return nil, silent
	}
	return listOf(v, found.Settings, func(s admin.Setting) string { return s.Key + " " + s.Help },
		textColumn("name", "Setting", func(s admin.Setting) string { return s.Key }),
		textColumn("value", "Value", func(s admin.Setting) string { return s.Value }),
		textColumn("default", "Default", func(s admin.Setting) string { return s.Default }),
		textColumn("changed", "Changed", func(s admin.Setting) string {
			if s.Changed {
				return "yes"
			}
			return ""
		}).byDefault(),
	), nil
}
