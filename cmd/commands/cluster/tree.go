package cluster

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/show"
)

// Tree draws the live supervision tree of a node.
type Tree struct {
	session.Flags

	Watch bool          `name:"watch" short:"w" help:"Redraw the tree until interrupted."`
	Every time.Duration `name:"every" placeholder:"TIME" default:"2s" help:"Time between two redraws (default 2s)."`
	Node  *int32        `name:"node" placeholder:"ID" help:"Show another node of the same cluster."`
	All   bool          `name:"all" help:"Show every actor instead of summing up many of one kind."`
}

// clearScreen puts the cursor at the top and forgets what stood there (ECMA-48).
const clearScreen = "\x1b[H\x1b[2J\x1b[3J"

// Run draws the tree once, or repeatedly with --watch.
func (t *Tree) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	if t.Node != nil {
		node = node.Of(*t.Node)
	}
	for {
		tree, err := node.Tree(ctx)
		switch {
		case err != nil && (!t.Watch || out.JSON), nodeapi.IsDenied(err):
			return err
		case err != nil: // it may be restarted meanwhile
			fmt.Fprint(out, clearScreen, show.Lines(err.Error()), "\n")
		case out.JSON:
			if err := out.Value(tree); err != nil {
				return err
			}
		default:
			if t.Watch {
				fmt.Fprint(out, clearScreen)
			}
			if err := drawTree(out, &tree, t.All); err != nil {
				return err
			}
		}
		if !t.Watch || backoff.Sleep(ctx, t.Every) != nil {
			return nil
		}
	}
}

// maxSiblings is how many actors of one kind are drawn side by side before the rest is summed up.
const maxSiblings = 5

// drawing writes a tree line by line.
type drawing struct {
	table *show.Table
	all   bool
}

func drawTree(out *show.Printer, tree *admin.Tree, all bool) error {
	d := drawing{table: out.Table("ACTOR", "STATE", "WAITING", "MSG/S", "AGE", "RESTARTS", "NOTE"), all: all}
	for i := range tree.Actors {
		d.actor(&tree.Actors[i], "", "")
	}
	return d.table.End()
}

// actor draws an actor and its children. The first prefix is for its own line, the second for the others.
func (d drawing) actor(a *admin.Actor, own, others string) {
	d.table.Row(own+a.Name, a.State, a.Waiting, show.Right(rate(a.PerSecond)), show.Right(age(a.AgeSeconds)),
		show.Right(number(a.Restarts)), note(a))
	shown, rest := d.choose(a.Children)
	for i, child := range shown {
		if i == len(shown)-1 && len(rest) == 0 {
			d.actor(child, others+"└─ ", others+"   ")
		} else {
			d.actor(child, others+"├─ ", others+"│  ")
		}
	}
	for i, one := range rest {
		branch := "├─ "
		if i == len(rest)-1 {
			branch = "└─ "
		}
		d.table.Row(fmt.Sprintf("%s%s%d more %s", others, branch, one.count, one.kind), one.states(), one.waiting,
			show.Right(rate(one.perSecond)), "", show.Right(number(one.restarts)), "")
	}
}

// others is the sum of the actors of a kind that are not drawn.
type others struct {
	kind                           string
	count, waiting, busy, restarts int
	perSecond                      float64
}

func (o *others) states() string {
	if o.busy == 0 {
		return "idle"
	}
	return fmt.Sprintf("%d busy", o.busy)
}

// choose returns the actors to draw, in their order, and sums up the rest. Of a kind with many actors, those
// that are busy or have failed come first.
func (d drawing) choose(children []admin.Actor) (shown []*admin.Actor, rest []*others) {
	drawn, left := map[string]int{}, map[string]int{}
	for i := range children {
		if isActive(&children[i]) {
			left[children[i].Kind]++
		}
	}
	sums := map[string]*others{}
	for i := range children {
		a := &children[i]
		free := maxSiblings - drawn[a.Kind]
		if isActive(a) {
			left[a.Kind]--
		} else {
			free -= left[a.Kind]
		}
		if d.all || free > 0 {
			drawn[a.Kind]++
			shown = append(shown, a)
			continue
		}
		sum := sums[a.Kind]
		if sum == nil {
			sum = &others{kind: a.Kind}
			sums[a.Kind] = sum
			rest = append(rest, sum)
		}
		sum.count++
		sum.waiting += a.Waiting
		sum.restarts += a.Restarts
		sum.perSecond += a.PerSecond
		if a.State != "idle" {
			sum.busy++
		}
	}
	return shown, rest
}

// isActive reports whether an actor is busy or has failed.
func isActive(a *admin.Actor) bool { return a.State != "idle" || a.Waiting > 0 || a.Failures > 0 }

func rate(perSecond float64) string {
	switch {
	case perSecond == 0:
		return "0"
	case perSecond < 10:
		return fmt.Sprintf("%.1f", perSecond)
	}
	return fmt.Sprintf("%.0f", perSecond)
}

func age(seconds float64) string {
	d := time.Duration(seconds * float64(time.Second))
	if d < time.Minute {
		return d.Round(100 * time.Millisecond).String()
	}
	return strings.TrimSuffix(d.Round(time.Minute).String(), "0s")
}

func number(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprint(n)
}

// note says what an actor holds, or why it failed last.
func note(a *admin.Actor) string {
	if a.HeldMillis >= 1000 {
		return fmt.Sprintf("holds %s for %s", a.Holding, age(float64(a.HeldMillis)/1000))
	}
	first, _, _ := strings.Cut(a.Failure, "\n")
	return first
}
