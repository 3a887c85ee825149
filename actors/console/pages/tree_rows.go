package pages

import (
	"cmp"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/show"
)

// treeRow is a row of the supervision tree: one actor, or many of one kind.
type treeRow struct {
	Branch  string // the lines that lead to it, as in actors/doc.go
	Name    string
	Path    string // broker/raft; "" for many
	Link    string // to its page, or to the list of the many; "" where there is none
	Role    string // what it is for
	Count   int    // how many actors the row is about
	State   string
	Mood    string
	Holding string // the message being handled, if that takes long
	Waiting int
	// PerSecond are messages that it has handled, or all of them together.
	PerSecond float64
	Age       *float64 // seconds
	Restarts  int
	Failure   string // why it failed last
	FailedAt  time.Time
	Fresh     bool // it has failed just now
}

const (
	// maxSiblings is how many siblings of one kind are drawn each. More of them share a row, so that a thousand
	// connections are a number and no thousand rows.
	maxSiblings = 5
	// freshTime is how long a failure stands out.
	freshTime = 15 * time.Second
	// longHold is how long an actor must have been handling one message for the tree to show it.
	longHold = 500 * time.Millisecond
)

// Pace is how fast the dot of an actor beats, from 0 for one that rests to 5.
func (t treeRow) Pace() int {
	pace := 0
	for _, limit := range []float64{0.05, 1, 10, 100, 1000} {
		if t.PerSecond >= limit {
			pace++
		}
	}
	return pace
}

func actorColumns() []column[*treeRow] {
	return []column[*treeRow]{
		textColumn("name", "Actor", func(t *treeRow) string { return t.Name }),
		textColumn("state", "State", func(t *treeRow) string { return t.State }),
		numberColumn("waiting", "Waiting", func(t *treeRow) int { return t.Waiting }),
		numberColumn("messages", "Messages/s", func(t *treeRow) float64 { return t.PerSecond }),
		optionalColumn("age", "Age", func(t *treeRow) *float64 { return t.Age }),
		numberColumn("restarts", "Restarts", func(t *treeRow) int { return t.Restarts }),
		plainColumn[*treeRow]("Purpose"),
	}
}

// drawing makes the rows of a tree.
type drawing struct {
	node  int32
	now   time.Time
	order sortOrder // It sorts siblings.
	rows  []treeRow
	sums  totals
	fails []treeRow // that have a failure behind them
}

// totals are about all actors of a node.
type totals struct {
	Actors, Waiting, Restarts int
	PerSecond                 float64
}

// drawTree returns the rows of a tree, top down.
func drawTree(tree *admin.Tree, now time.Time, order sortOrder) *drawing {
	d := &drawing{node: tree.NodeID, now: now, order: order}
	for i := range tree.Actors {
		d.draw(&actorGroup{actors: []*admin.Actor{&tree.Actors[i]}}, "", "")
		d.sum(&tree.Actors[i], tree.Actors[i].Name)
	}
	slices.SortStableFunc(d.fails, func(a, b treeRow) int { return b.FailedAt.Compare(a.FailedAt) })
	return d
}

// actorGroup holds the actors that share a row.
type actorGroup struct {
	actors []*admin.Actor // of one kind
	above  string         // path of the parent, "" if they have several
	kinds  string         // on the way to the parent
}

// draw adds the row of a group and the rows below it. The prefix own is for the group's line, and others for
// the lines below.
func (d *drawing) draw(l *actorGroup, own, others string) {
	one := d.row(l)
	one.Branch = own
	d.rows = append(d.rows, one)
	below := l.children(one.Path)
	if d.order.sorted {
		key := actorColumns()[d.order.by].sortKey
		slices.SortStableFunc(below, func(a, b *actorGroup) int {
			return d.order.compare(key(new(d.row(a))), key(new(d.row(b))))
		})
	}
	for i, child := range below {
		if i == len(below)-1 {
			d.draw(child, others+"└─ ", others+"   ")
		} else {
			d.draw(child, others+"├─ ", others+"│  ")
		}
	}
}

// children groups the children of l: a few actors of a kind get a row each, and many share one.
func (l *actorGroup) children(at string) (below []*actorGroup) {
	kinds := path.Join(l.kinds, l.actors[0].Kind)
	var order []string
	found := map[string][]*admin.Actor{}
	for _, parent := range l.actors {
		for i := range parent.Children {
			child := &parent.Children[i]
			if found[child.Kind] == nil {
				order = append(order, child.Kind)
			}
			found[child.Kind] = append(found[child.Kind], child)
		}
	}
	for _, kind := range order {
		same := found[kind]
		if at == "" || len(same) > maxSiblings {
			below = append(below, &actorGroup{actors: same, above: at, kinds: kinds})
			continue
		}
		for _, one := range same {
			below = append(below, &actorGroup{actors: []*admin.Actor{one}, above: at, kinds: kinds})
		}
	}
	return below
}

// row sums up the actors of a group. An actor below many that share a row is counted, even if it is the only
// one.
func (d *drawing) row(l *actorGroup) treeRow {
	first := l.actors[0]
	if len(l.actors) == 1 && (l.above != "" || l.kinds == "") {
		return d.single(first, l.above, l.kinds)
	}
	t := treeRow{Name: first.Kind, Count: len(l.actors), Role: sources().roles[path.Join(l.kinds, first.Kind)]}
	if l.above != "" {
		t.Link = linkTo(d.node, l.above) + "?q=" + url.QueryEscape(first.Kind+"-")
	}
	busy := 0
	for _, one := range l.actors {
		t.Waiting, t.Restarts = t.Waiting+one.Waiting, t.Restarts+one.Restarts
		t.PerSecond += one.PerSecond
		if one.State != "idle" {
			busy++
		}
		if at := failedAt(one); at.After(t.FailedAt) {
			t.FailedAt, t.Failure = at, firstLine(one.Failure)
		}
	}
	t.State, t.Mood = "idle", "rest"
	if busy > 0 {
		t.State, t.Mood = show.Counted(busy, "busy", "busy"), "good"
	}
	t.Fresh = d.now.Sub(t.FailedAt) < freshTime
	return t
}

// single is the row of one actor.
func (d *drawing) single(a *admin.Actor, above, kinds string) treeRow {
	t := treeRow{
		Name: a.Name, Path: path.Join(above, a.Name), Count: 1, State: a.State, Waiting: a.Waiting,
		PerSecond: a.PerSecond, Age: &a.AgeSeconds, Restarts: a.Restarts, Failure: firstLine(a.Failure),
		FailedAt: failedAt(a), Role: sources().roles[path.Join(kinds, a.Kind)],
	}
	t.Link = linkTo(d.node, t.Path)
	t.Mood = cmp.Or(map[string]string{"idle": "rest", "failed": "bad", "stopping": "odd"}[a.State], "good")
	if held := time.Duration(a.HeldMillis) * time.Millisecond; held >= longHold {
		t.Holding, t.Mood = a.Holding+" for "+lengthText(held.Seconds()), "odd"
	}
	t.Fresh = d.now.Sub(t.FailedAt) < freshTime
	return t
}

// sum counts an actor and all below it.
func (d *drawing) sum(a *admin.Actor, at string) {
	d.sums.Actors++
	d.sums.Waiting, d.sums.Restarts = d.sums.Waiting+a.Waiting, d.sums.Restarts+a.Restarts
	d.sums.PerSecond += a.PerSecond
	if a.Failures > 0 {
		d.fails = append(d.fails, treeRow{
			Name: a.Name, Path: at, Link: linkTo(d.node, at), Failure: firstLine(a.Failure), FailedAt: failedAt(a),
			Restarts: a.Restarts, Fresh: d.now.Sub(failedAt(a)) < freshTime,
		})
	}
	for i := range a.Children {
		d.sum(&a.Children[i], at+"/"+a.Children[i].Name)
	}
}

// linkTo returns the address of the page of an actor. Names of groups in it are escaped already, and are to
// arrive like that.
func linkTo(node int32, at string) string {
	parts := strings.Split(at, "/")
	for i, one := range parts {
		parts[i] = url.PathEscape(one)
	}
	return "/tree/" + joined(node, "") + "/" + strings.Join(parts, "/")
}

func failedAt(a *admin.Actor) time.Time {
	at, _ := time.Parse(time.RFC3339, a.FailedAt) // "" if it never has: the zero time
	return at
}

func firstLine(text string) string {
	first, _, _ := strings.Cut(text, "\n")
	return first
}
