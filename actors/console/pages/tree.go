package pages

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

func addTreePage() {
	add(page{name: "tree", path: "/tree", title: "Tree", place: 7, every: time.Second, show: showTree})
}

// treeShown is the live supervision tree of a node.
type treeShown struct {
	Node   int32
	Nodes  []nodeTab
	Rows   []treeRow
	Sums   totals
	Order  sortOrder
	Failed []treeRow // the newest failures
}

// nodeTab leads to the tree of a node.
type nodeTab struct {
	ID    int32
	Alive bool
}

// maxFailures is how many failures are listed.
const maxFailures = 8

func showTree(v *pageRequest) (any, error) {
	node, err := v.nodeOf(v.query.Get("node"))
	if err != nil {
		return nil, err
	}
	status, err := v.node(v.host.NodeID).Status(v.ctx)
	if err != nil {
		return nil, err
	}
	shown := &treeShown{Node: node, Order: sortOrderOf(v, "", specsOf(actorColumns()))}
	for _, one := range status.Nodes {
		if one.Registered {
			shown.Nodes = append(shown.Nodes, nodeTab{one.ID, one.Alive})
		}
	}
	if len(shown.Nodes) > 1 {
		v.title = "Tree of node " + joined(node, "")
	}
	tree, err := v.node(node).BinaryTree(v.ctx)
	if err != nil {
		if !slices.ContainsFunc(shown.Nodes, func(one nodeTab) bool { return one.ID == node }) {
			return nil, notFound("There is no node %d.", node)
		}
		v.note(sentence(err)) // the way to the other nodes stays
		return shown, nil
	}
	drawn := drawTree(&tree, time.Now(), shown.Order)
	shown.Rows, shown.Sums = drawn.rows, drawn.sums
	shown.Failed = drawn.fails[:min(len(drawn.fails), maxFailures)]
	return shown, nil
}

// nodeOf reads which node is meant, this one if text is empty.
func (v *pageRequest) nodeOf(text string) (int32, error) {
	if text = strings.TrimSpace(text); text == "" {
		return v.host.NodeID, nil
	}
	id, err := strconv.ParseInt(text, 10, 32)
	if err != nil || id < 0 {
		return 0, notFound("%q is not the id of a node.", text)
	}
	return int32(id), nil
}

// findActor follows a path through a tree. Kinds are those on the way, the parent's path is above.
func findActor(all []admin.Actor, at string) (found *admin.Actor, kinds string) {
	name, rest, more := strings.Cut(at, "/")
	for i := range all {
		one := &all[i]
		switch {
		case one.Name != name:
		case !more:
			return one, one.Kind
		default:
			found, kinds = findActor(one.Children, rest)
			return found, one.Kind + "/" + kinds
		}
	}
	return nil, ""
}
