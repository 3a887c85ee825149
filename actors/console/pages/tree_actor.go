package pages

import (
	"cmp"
	"net/http"
	"path"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

func addActorPage() {
	add(page{
		name: "tree_actor", path: "/tree/{node}/{actor...}", every: time.Second, show: showActor,
		does: map[string]action{
			"fail":   {change: makeFail},
			"disarm": {do: disarm},
		},
	})
}

// actorShown is one actor, as it lives and as its source describes it.
type actorShown struct {
	treeRow
	Node     int32
	Above    []treeRow // the way to it
	Gone     bool      // it has ended; if it has failed, its parent is about to build it again
	Card     *card
	Children list[*treeRow]
	Tests    bool // it can be made to fail, on this node or on its own
	Here     bool // it is on the node that shows the page
	Armed    []admin.ArmedFault
}

// Healed reports whether an actor was built again after it had failed.
func (a *actorShown) Healed() bool {
	return a.Restarts > 0 && a.State != "failed" && a.State != "stopping"
}

func showActor(v *pageRequest) (any, error) {
	shown, err := v.actor()
	if err != nil {
		return nil, err
	}
	shown.Tests, shown.Here = v.host.Tests, shown.Node == v.host.NodeID
	if shown.Tests && shown.Here {
		var all []admin.ArmedFault
		if err := v.node(shown.Node).Read(v.ctx, faultsPath, &all); err != nil {
			return nil, err
		}
		for _, one := range all {
			if one.Path == shown.Path && one.Strikes < max(one.Times, 1) {
				shown.Armed = append(shown.Armed, one)
			}
		}
	}
	return shown, nil
}

// actor finds the actor that the address names, with what is below it.
func (v *pageRequest) actor() (*actorShown, error) {
	node, err := v.nodeOf(v.value("node"))
	if err != nil {
		return nil, err
	}
	at := strings.Trim(v.value("actor"), "/")
	tree, err := v.node(node).BinaryTree(v.ctx)
	if err != nil {
		return nil, err
	}
	found, kinds := findActor(tree.Actors, at)
	gone := found == nil
	if gone {
		above, aboveKinds := findActor(tree.Actors, path.Dir(at))
		found, kinds = &admin.Actor{Name: path.Base(at)}, path.Join(aboveKinds, kindOf(path.Base(at)))
		if above == nil || sources().roles[kinds] == "" {
			return nil, notFound("Node %d has no actor %s.", node, at)
		}
	}
	v.title = found.Name
	d := &drawing{node: node, now: time.Now()}
	shown := &actorShown{
		treeRow: d.single(found, strings.TrimSuffix(path.Dir(at), "."), strings.TrimSuffix(path.Dir(kinds), ".")),
		Node:    node, Gone: gone, Card: sources().cardOf(kinds),
	}
	for above := path.Dir(at); above != "."; above = path.Dir(above) {
		shown.Above = append([]treeRow{{Name: path.Base(above), Link: linkTo(node, above)}}, shown.Above...)
	}
	children := make([]*treeRow, len(found.Children))
	for i := range found.Children {
		children[i] = new(d.single(&found.Children[i], at, kinds))
	}
	shown.Children = listOf(v, children, func(t *treeRow) string { return t.Name }, actorColumns()...)
	role := ""
	for _, one := range shown.Children.Rows {
		if one.Role == role {
			one.Role = "" // the row above has it
		} else {
			role = one.Role
		}
	}
	return shown, nil
}

const (
	faultsPath = "/admin/faults"
	// stallTime is how long an actor stands still that is told to.
	stallTime = 5 * time.Second
)

// failures are what a person can have an actor do, by the field "how".
var failures = map[string]struct {
	admin.Fault
	flash string
}{
	"once":  {admin.Fault{Times: 1}, "It fails at its next message."},
	"often": {admin.Fault{Times: 3}, "It fails at each of its next three messages."},
	"stall": {
		admin.Fault{Do: "stall", ForMillis: stallTime.Milliseconds()}, "It stands still at its next message.",
	},
}

func makeFail(v *pageRequest) (ops.Change, error) {
	return ops.ChangeFunc(func(*ops.Session) (*ops.Plan, error) { return v.planFailure() }), nil
}

func (v *pageRequest) planFailure() (*ops.Plan, error) {
	shown, err := v.actor()
	how, known := failures[v.form.Get("how")]
	switch {
	case err != nil:
		return nil, err
	case !known:
		return nil, misuse("%q is no way to fail", v.form.Get("how"))
	case !v.host.Tests:
		return nil, misuse("actors fail on purpose only where admin.faults is true, which is for tests")
	case shown.Node != v.host.NodeID:
		return nil, misuse("open the console of node %d: a node makes only its own actors fail", shown.Node)
	}
	p := &ops.Plan{
		Question: "Make " + shown.Name + " fail?", Verb: "Make it fail", Facts: []string{how.flash},
		Done: how.flash,
	}
	p.Send = func() error {
		fault := how.Fault
		fault.Path = shown.Path
		_, err := v.node(shown.Node).Do(v.ctx, http.MethodPost, faultsPath, fault)
		return err
	}
	if v.form.Get("how") == "stall" {
		p.Question, p.Verb = "Have "+shown.Name+" stand still?", "Have it stand still"
		p.Facts = append(p.Facts, "For "+lengthText(stallTime.Seconds())+", with all that waits for it.")
		return p, nil
	}
	for _, key := range []string{"On panic", "Loses"} {
		if text := shown.Card.Line(key); text != "" {
			p.Facts = append(p.Facts, key+": "+text+".")
		}
	}
	if strings.Contains(shown.Card.Line("On panic"), "the node stops") {
		p.Word = shown.Name
	}
	return p, nil
}

func disarm(v *pageRequest) (flash, to string, err error) {
	changed, err := v.node(v.host.NodeID).Do(v.ctx, http.MethodDelete, faultsPath, nil)
	return cmp.Or(changed.Message, "No fault is armed") + ".", "", err
}
